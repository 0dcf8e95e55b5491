/**
 * A directed link carries all bytes from one process to another, whichever opened the connection.
 *
 * Dropping bytes would corrupt the stream, so a cut link buffers them and delivers them in order when it
 * heals, like TCP under packet loss. `reset` breaks the connections instead. New connections over a cut link
 * are accepted but stay silent, as if a firewall dropped their packets.
 */
import type { Socket } from 'node:net';

export interface LinkQuality {
  /** Nothing passes until it is false again. */
  readonly held: boolean;
  /** Added to each chunk; order is kept. */
  readonly delayMs: number;
  /** Maximum extra delay per chunk. */
  readonly jitterMs: number;
  readonly bytesPerSec: number;
}

export const CLEAR: LinkQuality = {
  held: false,
  delayMs: 0,
  jitterMs: 0,
  bytesPerSec: Number.POSITIVE_INFINITY,
};

/** Per connection and direction. Beyond this, reading pauses so that the sender sees backpressure. */
const MAX_QUEUED_BYTES = 1 << 20;

export class Link {
  readonly from: string;
  readonly to: string;
  readonly #pumps = new Set<Pump>();
  #quality = CLEAR;
  /** Bytes forwarded, and bytes held back by a cut. Tests use them to confirm that a fault had an effect. */
  passedBytes = 0;
  heldBytes = 0;

  constructor(from: string, to: string) {
    this.from = from;
    this.to = to;
  }

  get quality(): LinkQuality {
    return this.#quality;
  }

  /** Sets the given properties and resets the others to a healthy link. */
  set(quality: Partial<LinkQuality>): void {
    const { bytesPerSec } = this.#quality;
    this.#quality = { ...CLEAR, ...quality };
    for (const pump of this.#pumps) {
      if (this.#quality.bytesPerSec !== bytesPerSec) pump.reschedule();
      pump.drain();
    }
  }

  /** Breaks every connection that sends over this link. */
  reset(): void {
    for (const pump of [...this.#pumps]) pump.reset();
  }

  /** Forwards data from `source` to `sink` until either closes. */
  carry(source: Socket, sink: Socket): void {
    const pump = new Pump(this, source, sink, () => this.#pumps.delete(pump));
    this.#pumps.add(pump);
  }
}

class Pump {
  readonly #link: Link;
  readonly #source: Socket;
  readonly #sink: Socket;
  #queue: { chunk: Buffer | null; dueMs: number }[] = [];
  #queuedBytes = 0;
  #timer: NodeJS.Timeout | null = null;
  #freeAtMs = 0;
  /** A cut link also delays the close, until the link heals. */
  #sourceGone = false;

  constructor(link: Link, source: Socket, sink: Socket, closed: () => void) {
    this.#link = link;
    this.#source = source;
    this.#sink = sink;
    source.on('data', (chunk: Buffer) => this.#take(chunk));
    source.on('end', () => this.#take(null));
    sink.on('drain', () => this.drain());
    source.once('close', () => {
      this.#sourceGone = true;
      this.drain();
    });
    sink.once('close', () => {
      if (this.#timer !== null) clearTimeout(this.#timer);
      closed();
    });
  }

  reset(): void {
    this.#source.resetAndDestroy();
    this.#sink.resetAndDestroy();
  }

  /** What waits leaves at the link's present rate. At a former one, a full queue could take minutes. */
  reschedule(): void {
    this.#freeAtMs = 0;
    for (const queued of this.#queue) queued.dueMs = this.#schedule(queued.chunk?.length ?? 0);
  }

  /** @returns when so many further bytes arrive */
  #schedule(length: number): number {
    const { delayMs, jitterMs, bytesPerSec } = this.#link.quality;
    this.#freeAtMs = Math.max(this.#freeAtMs, performance.now()) + (length / bytesPerSec) * 1000;
    return this.#freeAtMs + delayMs + Math.random() * jitterMs;
  }

  #take(chunk: Buffer | null): void {
    const length = chunk?.length ?? 0;
    if (this.#link.quality.held) this.#link.heldBytes += length;
    this.#queue.push({ chunk, dueMs: this.#schedule(length) });
    this.#queuedBytes += length;
    if (this.#queuedBytes > MAX_QUEUED_BYTES) this.#source.pause();
    this.drain();
  }

  /** Forwards the chunks whose delay has elapsed. */
  drain(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    while (this.#queue.length > 0) {
      if (this.#link.quality.held || this.#sink.destroyed) return;
      if (this.#sink.writableNeedDrain && !this.#sourceGone) return;
      const [{ chunk, dueMs }] = this.#queue as [{ chunk: Buffer | null; dueMs: number }];
      const now = performance.now();
      if (dueMs > now) {
        this.#timer = setTimeout(() => this.drain(), dueMs - now);
        return;
      }
      this.#queue.shift();
      if (chunk === null) {
        this.#sink.end();
        continue;
      }
      this.#queuedBytes -= chunk.length;
      this.#link.passedBytes += chunk.length;
      this.#sink.write(chunk);
    }
    if (this.#sourceGone && !this.#link.quality.held) this.#sink.destroySoon();
    else if (this.#source.isPaused()) this.#source.resume();
  }
}

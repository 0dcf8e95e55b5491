/**
 * Sends one snapshot over its own connection, so that it delays no other messages.
 *
 *     sender                               receiver
 *     message, chunk, chunk, ...  ──────▶
 *                                 ◀──────  taken N        (bytes so far; repeated while it waits)
 *     end                         ──────▶
 *                                 ◀──────  alive, ...     (it installs)
 *                                 ◀──────  success | failure
 *
 * Chunks are read only as fast as the window and the rate limit allow. The transfer fails after
 * `snapshotStallMs` without progress, which means an acknowledgement or, after the last chunk, a keep-alive.
 */
import type { Timer } from '../env.ts';
import type { Done } from '../errors.ts';
import { errorOf, PeerError } from './errors.ts';
import { encodeFrames, type Frame, FrameKind, frame, readNumber, readTexts } from './frames.ts';
import type { SnapshotContent } from './network.ts';
import type { PeerContext, Route } from './options.ts';
import { OutgoingStream } from './outgoing-stream.ts';
import type { PeerTraffic } from './traffic.ts';

export class SnapshotSender {
  /** Whether the handshake has succeeded. */
  wasOpen = false;
  readonly #context: PeerContext;
  readonly #content: SnapshotContent;
  readonly #done: Done;
  readonly #recordOutcome: ReturnType<PeerTraffic['snapshotsSent']['begin']>;
  readonly #stream: OutgoingStream;
  #sentBytes = 0;
  #takenBytes = 0;
  #pulling = false;
  #endSent = false;
  #ended = false;
  /** The earliest time at which the rate limit allows the next chunk. */
  #notBeforeMs = 0;
  #rateTimer: Timer | null = null;
  #progressMs: number;
  #stallTimer: Timer | null = null;

  /** @param done called once, after `content` has been closed */
  constructor(context: PeerContext, route: Route, message: Uint8Array, content: SnapshotContent, done: Done) {
    this.#context = context;
    this.#content = content;
    this.#done = done;
    const { env, traffic } = context;
    this.#progressMs = env.monotonicMs();
    this.#recordOutcome = traffic.snapshotsSent.begin(this.#progressMs);
    this.#stream = new OutgoingStream(context, route, 'snapshot', {
      onOpen: () => {
        this.wasOpen = true;
        this.#stream.write(encodeFrames([frame(FrameKind.message, message)]));
        this.#progressMs = env.monotonicMs();
        this.#pull();
      },
      onFrame: (received) => this.#receive(received),
      onRoom: () => this.#pull(),
      onEnd: (error) => this.#end(error),
    });
    this.#armStallTimer();
  }

  cancel(error: PeerError): void {
    this.#stream.end(error);
  }

  recheck(): void {
    this.#stream.recheck();
  }

  #pull(): void {
    const { env, limits } = this.#context;
    if (this.#pulling || this.#endSent || this.#ended || !this.#stream.isOpen || !this.#stream.hasRoom)
      return;
    if (this.#sentBytes - this.#takenBytes >= limits.snapshotWindowBytes) return;
    const waitMs = this.#notBeforeMs - env.monotonicMs();
    if (waitMs > 0) {
      this.#rateTimer ??= env.setTimer(waitMs, () => {
        this.#rateTimer = null;
        this.#pull();
      });
      return;
    }
    this.#pulling = true;
    this.#content.next((error, chunk) => {
      this.#pulling = false;
      if (this.#ended) return;
      if (error !== null) {
        this.#stream.end(new PeerError('PEER_FAILED', error.message, { cause: error }));
        return;
      }
      this.#write(chunk);
      // Deferred, or a synchronous source would grow the stack with each chunk.
      queueMicrotask(() => this.#pull());
    });
  }

  #write(chunk: Uint8Array | null): void {
    const { env, snapshotBytesPerSec: bytesPerSec } = this.#context;
    if (chunk === null) {
      this.#endSent = true;
      this.#stream.write(encodeFrames([frame(FrameKind.end)]));
      return;
    }
    this.#sentBytes += chunk.length;
    this.#stream.write(encodeFrames([frame(FrameKind.chunk, chunk)]));
    if (bytesPerSec === Number.POSITIVE_INFINITY) return;
    this.#notBeforeMs = Math.max(this.#notBeforeMs, env.monotonicMs()) + (chunk.length / bytesPerSec) * 1_000;
    // Time spent waiting for the rate limit is not a stall.
    this.#progressMs = Math.max(this.#progressMs, this.#notBeforeMs);
  }

  #receive(received: Frame): void {
    switch (received.kind) {
      case FrameKind.taken: {
        const taken = readNumber(received);
        if (!(taken >= this.#takenBytes && taken <= this.#sentBytes)) {
          throw new PeerError('PEER_PROTOCOL', 'the peer took what was not sent');
        }
        // A repeated one counts if a chunk is under way. The receiver hangs up if no byte of it arrives.
        if (this.#sentBytes > this.#takenBytes || this.#endSent)
          this.#progressMs = this.#context.env.monotonicMs();
        this.#takenBytes = taken;
        this.#pull();
        return;
      }
      case FrameKind.alive:
        if (this.#endSent) this.#progressMs = this.#context.env.monotonicMs();
        return;
      case FrameKind.success:
        this.#finish(null);
        return;
      case FrameKind.failure:
        this.#finish(errorOf(readTexts(received, 'code', 'message')));
        return;
      default:
        throw new PeerError('PEER_PROTOCOL', 'a frame that does not belong in a snapshot');
    }
  }

  #armStallTimer(): void {
    const { env, limits } = this.#context;
    this.#stallTimer = env.setTimer(limits.snapshotStallMs / 4, () => {
      env.afterPoll(() => {
        if (this.#ended) return;
        if (env.monotonicMs() - this.#progressMs >= limits.snapshotStallMs) {
          this.#stream.end(new PeerError('PEER_TIMEOUT', 'the snapshot does not get on'));
          return;
        }
        this.#armStallTimer();
      });
    });
  }

  #finish(error: Error | null): void {
    this.#end(error);
    this.#stream.end(new PeerError('PEER_CLOSED', 'the snapshot is done'));
  }

  #end(error: Error | null): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#rateTimer?.cancel();
    this.#stallTimer?.cancel();
    const { env, traffic } = this.#context;
    if (error !== null) traffic.sentFailures++;
    this.#recordOutcome(error === null, env.monotonicMs());
    this.#content.close();
    this.#done(error);
  }
}

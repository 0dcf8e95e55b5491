/** Moves snapshots between the machine and the storage, and knows which is the newest (thesis §5). */
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import type { Snapshot, SnapshotMeta } from '@quorate/raft';
import { type Clock, ELECTION_TICKS } from './clock.ts';
import { messageOf, RaftNodeError } from './errors.ts';
import { Frozen, type Position, type SnapshotContent } from './machine.ts';
import type { Settings } from './options.ts';
import { Problem } from './problem.ts';
import type { Recovered } from './storage.ts';
import type { SystemState } from './system-state.ts';

/** Storage and transport get a machine's content in chunks of at most this size. */
const CHUNK_BYTES = 256 * 1024;
/** The pause before a failed snapshot is tried again doubles from an election timeout up to this. */
const MAX_RETRY_TICKS = 60 * ELECTION_TICKS;

export interface SnapshotsHost {
  readonly settings: Settings;
  readonly clock: Clock;
  /** Aborted once the node stops. */
  readonly signal: AbortSignal;
  warn(description: string): void;
}

export class Snapshots {
  /** The snapshot that is in force, or is about to be. Followers that are far behind get this one. */
  newest: Snapshot | null;
  /** The size of the entries that were applied since the last snapshot. */
  appliedBytes = 0;
  isTaking = false;
  /** Why the last snapshot has failed, if it has. */
  failure: RaftNodeError | null = null;
  readonly problem: Problem;
  readonly #host: SnapshotsHost;
  #storedAtMs: number;
  /** The size of the content that the machine gave or got last. */
  #contentBytes = 0;
  /** The tick from which a snapshot is due whatever the size of the log, or null. */
  #dueAt: number | null = null;
  #retryTicks = ELECTION_TICKS;

  constructor(host: SnapshotsHost, { snapshot, snapshotAgeMs = 0 }: Recovered) {
    this.#host = host;
    this.newest = snapshot;
    this.#storedAtMs = host.settings.env.monotonicMs() - snapshotAgeMs;
    this.problem = new Problem((description: string) => host.warn(description));
  }

  get ageMs(): number | null {
    return this.newest === null ? null : Math.round(this.#host.settings.env.monotonicMs() - this.#storedAtMs);
  }

  get isDue(): boolean {
    if (this.isTaking) return false;
    if (this.#dueAt !== null) return this.#dueAt <= this.#host.clock.now;
    // A large state is written less often, so that snapshots never cost more than the log does.
    return this.appliedBytes >= Math.max(this.#host.settings.snapshotAfterBytes, this.#contentBytes);
  }

  request(): void {
    this.#dueAt = 0;
  }

  /** Notes a snapshot that has been written, by this node or from its leader. */
  onWritten(snapshot: Snapshot): void {
    this.newest = snapshot;
    this.#storedAtMs = this.#host.settings.env.monotonicMs();
  }

  /**
   * Stores the machine's state, and cuts the log behind the previous snapshot. The entries between the two
   * stay for followers that are a little behind. It rejects only if the log has failed.
   * @param onRead says that the machine and the system state may change again
   */
  async take(meta: SnapshotMeta, system: SystemState, onRead: () => void): Promise<void> {
    this.isTaking = true;
    this.#dueAt = null;
    this.appliedBytes = 0;
    const snapshot = await this.#write(meta, system, onRead).catch((error: unknown) => this.#onFailed(error));
    if (snapshot !== null) {
      this.failure = null;
      this.problem.set(null);
      this.#retryTicks = ELECTION_TICKS;
      const previous = this.newest?.meta.index ?? 0;
      // A leader's snapshot may have arrived meanwhile.
      if (previous < meta.index) {
        this.onWritten(snapshot);
        await this.#host.settings.storage.keepSnapshot(meta, previous);
      }
    }
    this.isTaking = false;
  }

  restore(meta: SnapshotMeta, position: Position, isStream: boolean): Promise<void> {
    const { storage, machine } = this.#host.settings;
    return storage.readSnapshot(meta.index, async (content) => {
      const chunks = this.#count(content);
      if (!isStream) return void (await machine.restore(await buffer(chunks), position));
      const stream = Readable.from(chunks, { objectMode: false });
      // A machine that ignores the stream's errors must not go on with a part of its state.
      stream.on('error', () => {});
      try {
        await machine.restore(stream, position);
        if (stream.errored !== null && stream.errored.name !== 'AbortError') throw stream.errored;
        if (!stream.readableEnded && !stream.destroyed) {
          throw new Error('`restore` returned before it had read its stream to the end');
        }
      } finally {
        stream.destroy();
      }
    });
  }

  async #write(meta: SnapshotMeta, system: SystemState, onRead: () => void): Promise<Snapshot> {
    const { machine, storage } = this.#host.settings;
    const given = await machine.snapshot(system.position);
    const content = given instanceof Frozen ? given.content : given;
    const isStream = !(content instanceof Uint8Array);
    const snapshot = { meta, data: system.encode(isStream) };
    if (given instanceof Frozen) onRead();
    // A stream may fail before the storage begins to read it, and the storage may fail before that too.
    const stream = content instanceof Readable ? content.on('error', () => {}) : null;
    try {
      await storage.writeSnapshot(snapshot, this.#chunksOf(isStream ? content : [content], onRead));
    } finally {
      stream?.destroy();
    }
    return snapshot;
  }

  #onFailed(cause: unknown): null {
    if (this.#host.signal.aborted) return null;
    const description = `a snapshot has failed, and will be tried again: ${messageOf(cause)}`;
    this.failure = new RaftNodeError('SNAPSHOT_FAILED', description, { cause });
    this.problem.set(description);
    this.#dueAt = this.#host.clock.now + this.#retryTicks;
    this.#retryTicks = Math.min(2 * this.#retryTicks, MAX_RETRY_TICKS);
    return null;
  }

  async *#count(content: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    this.#contentBytes = 0;
    for await (const chunk of content) {
      this.#contentBytes += chunk.length;
      yield chunk;
    }
  }

  /** Copies the content into chunks of one size, because a machine may give tiny parts or reuse a buffer. */
  async *#chunksOf(
    parts: Exclude<SnapshotContent, Uint8Array>,
    onRead: () => void,
  ): AsyncGenerator<Uint8Array> {
    if (typeof parts !== 'object' || parts === null) throw notBytes(parts);
    let chunk = Buffer.allocUnsafe(CHUNK_BYTES);
    let length = 0;
    let total = 0;
    for await (const part of parts) {
      if (!(part instanceof Uint8Array)) throw notBytes(part);
      total += part.length;
      for (let at = 0; at < part.length;) {
        this.#host.signal.throwIfAborted();
        const piece = part.subarray(at, at + CHUNK_BYTES - length);
        chunk.set(piece, length);
        at += piece.length;
        length += piece.length;
        if (length < CHUNK_BYTES) continue;
        yield chunk;
        chunk = Buffer.allocUnsafe(CHUNK_BYTES);
        length = 0;
      }
    }
    this.#contentBytes = total;
    onRead();
    if (length > 0) yield chunk.subarray(0, length);
  }
}

function notBytes(value: unknown): TypeError {
  return new TypeError(`a snapshot must be bytes or a stream of bytes, but the machine gave ${typeof value}`);
}

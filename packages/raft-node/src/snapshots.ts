/** Moves snapshots between the machine and the storage, and knows which is the newest (thesis §5). */
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import type { Snapshot, SnapshotMeta } from '@quorate/raft';
import type { Ledger } from './ledger.ts';
import type { SnapshotContent, StateMachine } from './machine.ts';
import type { NodeStorage } from './storage.ts';

/** Storage and transport get a machine's content in chunks of at most this size. */
const CHUNK_BYTES = 256 * 1024;

export type AnyMachine = StateMachine<unknown, unknown, SnapshotContent>;

export class Snapshots {
  /** The snapshot that is in force, or is about to be. Followers that are far behind get this one. */
  newest: Snapshot | null;
  /** The size of the content that the machine gave or got last. */
  contentBytes = 0;
  readonly #storage: NodeStorage;
  readonly #machine: AnyMachine;
  readonly #signal: AbortSignal;

  constructor(storage: NodeStorage, machine: AnyMachine, newest: Snapshot | null, signal: AbortSignal) {
    this.#storage = storage;
    this.#machine = machine;
    this.newest = newest;
    this.#signal = signal;
  }

  /**
   * Stores the machine's state, and cuts the log behind the previous snapshot. The entries between the two
   * stay for followers that are a little behind.
   * @param onRead says that the machine and the ledger may change again
   */
  async take(meta: SnapshotMeta, ledger: Ledger, onRead: () => void): Promise<void> {
    const content = await this.#machine.snapshot();
    const isStream = !(content instanceof Uint8Array);
    const snapshot = { meta, data: ledger.encode(isStream) };
    await this.#storage.writeSnapshot(snapshot, this.#chunksOf(isStream ? content : [content], onRead));
    const previous = this.newest?.meta.index ?? 0;
    // A leader's snapshot may have arrived meanwhile.
    if (previous >= meta.index) return;
    this.newest = snapshot;
    await this.#storage.keepSnapshot(meta, previous);
  }

  restore(meta: SnapshotMeta, index: number, isStream: boolean): Promise<void> {
    return this.#storage.readSnapshot(meta.index, async (content) => {
      const chunks = this.#count(content);
      if (!isStream) return void (await this.#machine.restore(await buffer(chunks), { index }));
      const stream = Readable.from(chunks, { objectMode: false });
      // A machine that ignores the stream's errors must not go on with a part of its state.
      stream.on('error', () => {});
      try {
        await this.#machine.restore(stream, { index });
        if (stream.errored !== null && stream.errored.name !== 'AbortError') throw stream.errored;
        if (!stream.readableEnded && !stream.destroyed) {
          throw new Error('`restore` returned before it had read its stream to the end');
        }
      } finally {
        stream.destroy();
      }
    });
  }

  async *#count(content: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
    this.contentBytes = 0;
    for await (const chunk of content) {
      this.contentBytes += chunk.length;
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
    this.contentBytes = 0;
    for await (const part of parts) {
      if (!(part instanceof Uint8Array)) throw notBytes(part);
      this.contentBytes += part.length;
      for (let at = 0; at < part.length;) {
        const piece = part.subarray(at, at + CHUNK_BYTES - length);
        chunk.set(piece, length);
        at += piece.length;
        length += piece.length;
        if (length < CHUNK_BYTES) continue;
        this.#signal.throwIfAborted();
        yield chunk;
        chunk = Buffer.allocUnsafe(CHUNK_BYTES);
        length = 0;
      }
    }
    onRead();
    if (length > 0) yield chunk.subarray(0, length);
  }
}

function notBytes(value: unknown): TypeError {
  return new TypeError(`a snapshot must be bytes or a stream of bytes, but the machine gave ${typeof value}`);
}

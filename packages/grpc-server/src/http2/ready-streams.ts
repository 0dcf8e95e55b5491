/**
 * The order in which streams with queued data and an open window send: round-robin, except that a stream
 * which had nothing queued before a small message goes first, like a sparse flow in RFC 8290. Otherwise a
 * put's response would wait for a frame of each of a thousand lists.
 *
 * Invariant: a stream is in one of the lists exactly when `isReady` is set.
 */
import type { Stream } from './stream.ts';

/** After this much from sparse streams, another one has a turn. */
const MAX_SPARSE_BYTES = 64 * 1024;

export class ReadyStreams {
  readonly #sparse = new StreamList();
  readonly #others = new StreamList();
  #sparseBytes = 0;

  get isEmpty(): boolean {
    return this.#sparse.isEmpty && this.#others.isEmpty;
  }

  /** A stream that is ready already keeps its place. */
  add(stream: Stream, isSparse = false): void {
    if (!stream.isReady) (isSparse ? this.#sparse : this.#others).push(stream);
  }

  take(): Stream | undefined {
    const sparse = this.#sparseBytes < MAX_SPARSE_BYTES ? this.#sparse.shift() : undefined;
    this.#sparseBytes = sparse === undefined ? 0 : this.#sparseBytes + sparse.queuedBytes;
    return sparse ?? this.#others.shift() ?? this.#sparse.shift();
  }
}

/** A queue that is linked through its streams. */
class StreamList {
  #first: Stream | undefined;
  #last: Stream | undefined;

  get isEmpty(): boolean {
    return this.#first === undefined;
  }

  push(stream: Stream): void {
    stream.isReady = true;
    if (this.#last === undefined) this.#first = stream;
    else this.#last.nextReady = stream;
    this.#last = stream;
  }

  shift(): Stream | undefined {
    const stream = this.#first;
    if (stream === undefined) return undefined;
    this.#first = stream.nextReady;
    if (this.#first === undefined) this.#last = undefined;
    stream.nextReady = undefined;
    stream.isReady = false;
    return stream;
  }
}

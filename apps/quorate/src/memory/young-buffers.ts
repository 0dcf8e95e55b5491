/**
 * Scavenges before short-lived buffers cause a full collection.
 *
 * Large responses make many bytes and few objects, so the young generation does not fill. V8 itself waits for
 * 64 MiB of buffers, and then often collects the whole heap. It has no setting for that, and no event, so we
 * look: often while buffers come and go, and hardly ever otherwise.
 */

const MIN_PAUSE_MS = 2;
const MAX_PAUSE_MS = 1_000;

export interface BufferHeap {
  /** Size of the thread's buffers, dead ones included. */
  bufferBytes(): number;
  scavenge(): void;
}

export class YoungBuffers {
  readonly #heap: BufferHeap;
  #lastBytes: number;
  /** The least since our last scavenge. What that frees shows only later, once another thread has swept. */
  #leastBytes: number;
  #pauseMs = MAX_PAUSE_MS;

  constructor(heap: BufferHeap) {
    this.#heap = heap;
    this.#lastBytes = heap.bufferBytes();
    this.#leastBytes = this.#lastBytes;
  }

  /** Scavenges if there are `limitBytes` of new buffers. @returns the milliseconds until the next check */
  check(limitBytes: number): number {
    const bytes = this.#heap.bufferBytes();
    const isDue = bytes - this.#leastBytes >= limitBytes;
    if (isDue) this.#heap.scavenge();
    if (isDue || bytes < this.#leastBytes) this.#leastBytes = bytes;

    const isChanging = Math.abs(bytes - this.#lastBytes) > limitBytes / 2;
    this.#lastBytes = bytes;
    const pauseMs = isChanging ? this.#pauseMs / 4 : this.#pauseMs * 1.25;
    this.#pauseMs = Math.max(MIN_PAUSE_MS, Math.min(pauseMs, MAX_PAUSE_MS));
    return Math.round(this.#pauseMs);
  }
}

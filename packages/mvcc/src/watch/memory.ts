/** Bounds what all watches take together: a client that leaks them must not end the member. */
import type { Watch } from './watch.ts';

/** A watch and its place in the matcher, without its keys. */
const WATCH_OVERHEAD_BYTES = 512;
/** About a hundred watches. */
const SMALL_STREAM_BYTES = 64 * 1024;
/** The rest is kept for small streams, so that other clients can still watch beside one that leaks. */
const LARGE_STREAMS_SHARE = 0.75;

export function bytesOfWatch({ low, high }: Pick<Watch, 'low' | 'high'>): number {
  return WATCH_OVERHEAD_BYTES + low.length + (high?.length ?? 0);
}

export class WatchMemory {
  readonly #maxBytes: number;
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /**
   * Counts `bytes` more for a stream that holds `streamBytes`, if there is room. Returns whether there is.
   */
  admit(bytes: number, streamBytes: number): boolean {
    const share = streamBytes + bytes > SMALL_STREAM_BYTES ? LARGE_STREAMS_SHARE : 1;
    if (this.#bytes + bytes > share * this.#maxBytes) return false;
    this.#bytes += bytes;
    return true;
  }

  release(bytes: number): void {
    this.#bytes -= bytes;
  }
}

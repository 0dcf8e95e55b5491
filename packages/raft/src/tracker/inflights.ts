/**
 * The pipelining window of one follower: its unacknowledged appends, limited by count and by bytes (thesis
 * §10.2.1). An acknowledgement frees every append up to its index.
 */
import { assert } from '../errors.ts';

export class Inflights {
  readonly #maxCount: number;
  readonly #maxBytes: number;
  /** Oldest first. */
  readonly #appends: { readonly lastIndex: number; readonly bytes: number }[] = [];
  #bytes = 0;

  constructor(limits: { maxCount: number; maxBytes: number }) {
    this.#maxCount = limits.maxCount;
    this.#maxBytes = limits.maxBytes;
  }

  get count(): number {
    return this.#appends.length;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The last append may exceed the byte limit, so that one of any size can be sent. */
  get full(): boolean {
    return this.count >= this.#maxCount || this.#bytes >= this.#maxBytes;
  }

  /** Notes an append whose last entry is `lastIndex`. */
  add(lastIndex: number, bytes: number): void {
    assert(!this.full, 'inflights: an append is sent only while the window is open');
    assert(
      this.count === 0 || this.#appends.at(-1)!.lastIndex < lastIndex,
      'inflights: indexes rise',
      lastIndex,
    );
    this.#appends.push({ lastIndex, bytes });
    this.#bytes += bytes;
  }

  /** Frees every append whose last entry is at or below `index`. */
  freeTo(index: number): void {
    while (this.count > 0 && this.#appends[0]!.lastIndex <= index)
      this.#bytes -= this.#appends.shift()!.bytes;
  }

  reset(): void {
    this.#appends.length = 0;
    this.#bytes = 0;
  }
}

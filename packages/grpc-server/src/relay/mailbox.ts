/**
 * Shared memory in which one thread's bytes collect until another takes them all. It needs no lock.
 *
 * One word holds their length. Only the sender raises it, after it has written the bytes, and only the
 * receiver resets it, after it has copied them. Whoever finds that the other came in between tries again.
 */

/** Leaves the length a cache line of its own. */
const CONTENT_AT = 64;
const CAPACITY_BYTES = 256 * 1024;
/** A larger copy has a buffer of its own, which the receiver may free. */
const MAX_POOLED_BYTES = 4 * 1024;

export class Mailbox {
  readonly memory: SharedArrayBuffer;
  readonly #length: Int32Array;
  readonly #content: Buffer;
  #isSealed = false;

  /** @param memory that of the sender's mailbox, for the receiver */
  constructor(memory = new SharedArrayBuffer(CONTENT_AT + CAPACITY_BYTES)) {
    this.memory = memory;
    this.#length = new Int32Array(memory, 0, 1);
    this.#content = Buffer.from(memory, CONTENT_AT);
  }

  /**
   * Appends `source[start, end)`, which is not empty.
   * @returns `first` if the receiver has to be told; `refused` if the mailbox is full or sealed
   */
  add(source: Buffer, start: number, end: number): 'first' | 'joined' | 'refused' {
    const bytes = end - start;
    for (;;) {
      const length = Atomics.load(this.#length, 0);
      if (length === 0) this.#isSealed = false;
      if (this.#isSealed || length + bytes > this.#content.length) return 'refused';
      // `set` would copy shared memory byte by byte.
      source.copy(this.#content, length, start, end);
      if (this.#exchange(length, length + bytes)) return length === 0 ? 'first' : 'joined';
    }
  }

  /** Lets nothing join the bytes that are waiting, because it would overtake what is sent in another way. */
  seal(): void {
    this.#isSealed = true;
  }

  /** Empties the mailbox. Call it once for each `first`. @returns copies, each of whole additions */
  take(): Buffer[] {
    const parts: Buffer[] = [];
    let taken = 0;
    do {
      const bytes = Atomics.load(this.#length, 0) - taken;
      const part = bytes > MAX_POOLED_BYTES ? Buffer.allocUnsafeSlow(bytes) : Buffer.allocUnsafe(bytes);
      taken += this.#content.copy(part, 0, taken);
      parts.push(part);
    } while (!this.#exchange(taken, 0));
    return parts;
  }

  #exchange(expected: number, length: number): boolean {
    return Atomics.compareExchange(this.#length, 0, expected, length) === expected;
  }
}

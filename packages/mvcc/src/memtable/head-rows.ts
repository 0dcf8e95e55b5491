/**
 * Heads by entry number, as rows of one buffer, so that reading a head takes one or two cache misses. The
 * buffer has a typed array for each kind of field, because V8 left a `DataView`'s setters here as calls.
 */
import { freeBuffer, regrown } from '../bytes.ts';
import type { HeadEntry } from '../format/head-entry.ts';

// Positions in a row, in units of eight bytes.
const MAIN = 0;
const CREATE = 1;
const VERSION = 2;
const JUMP_MAIN = 3;
const LEASE = 4;
const ROW = 7;
// In units of four bytes.
const SUB = 10;
const JUMP_SUB = 11;
const DEPTH = 12;

export class HeadRows {
  #numbers: Float64Array;
  #words: Uint32Array;
  #leases: BigInt64Array;

  constructor(capacity: number) {
    this.#numbers = new Float64Array(capacity * ROW);
    this.#words = new Uint32Array(this.#numbers.buffer);
    this.#leases = new BigInt64Array(this.#numbers.buffer);
  }

  grow(capacity: number): void {
    this.#words = regrown(this.#words, 2 * capacity * ROW);
    this.#numbers = new Float64Array(this.#words.buffer);
    this.#leases = new BigInt64Array(this.#words.buffer);
  }

  /** The rows must not be used afterwards. */
  free(): void {
    freeBuffer(this.#words.buffer);
  }

  /** The two flags are not part of a row. */
  read(entry: number, tombstone: boolean, recreated: boolean): HeadEntry {
    const numbers = this.#numbers;
    const words = this.#words;
    const at = entry * ROW;
    // Without `Math.trunc`, V8 would box these fields as doubles in every object that they reach.
    return {
      main: Math.trunc(numbers[at + MAIN]!),
      sub: words[2 * at + SUB]!,
      createRevision: Math.trunc(numbers[at + CREATE]!),
      version: Math.trunc(numbers[at + VERSION]!),
      lease: this.lease(entry),
      tombstone,
      recreated,
      depth: words[2 * at + DEPTH]!,
      jumpMain: Math.trunc(numbers[at + JUMP_MAIN]!),
      jumpSub: words[2 * at + JUMP_SUB]!,
    };
  }

  lease(entry: number): bigint {
    const at = entry * ROW + LEASE;
    // Reading a bigint allocates, and most keys have no lease.
    return (this.#words[2 * at]! | this.#words[2 * at + 1]!) === 0 ? 0n : this.#leases[at]!;
  }

  write(entry: number, head: HeadEntry): void {
    const numbers = this.#numbers;
    const words = this.#words;
    const at = entry * ROW;
    numbers[at + MAIN] = head.main;
    numbers[at + CREATE] = head.createRevision;
    numbers[at + VERSION] = head.version;
    numbers[at + JUMP_MAIN] = head.jumpMain;
    this.#leases[at + LEASE] = head.lease;
    words[2 * at + SUB] = head.sub;
    words[2 * at + JUMP_SUB] = head.jumpSub;
    words[2 * at + DEPTH] = head.depth;
  }
}

/**
 * The root node of `SortedEntries`: maps a key to its leaf, using the first key of each leaf after the first.
 *
 *   separators  /pods/web-0042  /pods/web-0188  /pods/web-0307    common prefix `/pods/web-0`
 *   words                "042"           "188"           "307"    the next five bytes (`keyWord`)
 *
 * A search checks the common prefix, bisects the compact array of words, and compares full keys only on ties.
 */
import { grown } from '../bytes.ts';
import type { KeyArena } from './key-arena.ts';
import { keyWord } from './key-arena.ts';

export class Separators {
  readonly #keys: KeyArena;
  #entries = new Int32Array(64);
  #words = new Float64Array(64);
  #count = 0;
  #common = 0;

  constructor(keys: KeyArena) {
    this.#keys = keys;
  }

  /** Inserts `entry` as separator number `at`. */
  insert(at: number, entry: number): void {
    if (this.#count === this.#entries.length) {
      // In this order, a failed allocation is repeated by the next insertion.
      this.#words = grown(this.#words, this.#count * 2);
      this.#entries = grown(this.#entries, this.#count * 2);
    }
    this.#entries.copyWithin(at + 1, at, this.#count);
    this.#words.copyWithin(at + 1, at, this.#count);
    this.#entries[at] = entry;
    this.#count++;
    const key = this.#keys.key(entry);
    const common =
      this.#count === 1
        ? key.length
        : this.#keys.commonPrefix(this.#entries[at === 0 ? 1 : 0]!, key, 0, this.#common);
    if (common === this.#common) {
      this.#words[at] = this.#keys.word(entry, common);
      return;
    }
    this.#common = common;
    for (let i = 0; i < this.#count; i++) this.#words[i] = this.#keys.word(this.#entries[i]!, common);
  }

  /** The only leaf that can hold `key`: the number of separators at or below it. */
  leafOf(key: Uint8Array): number {
    const count = this.#count;
    if (count === 0) return 0;
    const common = this.#common;
    const keys = this.#keys;
    if (keys.commonPrefix(this.#entries[0]!, key, 0, common) < common) {
      return keys.compare(this.#entries[0]!, key) < 0 ? count : 0;
    }
    const word = keyWord(key, 0, key.length, common);
    const words = this.#words;
    let low = 0;
    let high = count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const order = words[middle]! - word || keys.compareFrom(this.#entries[middle]!, key, common);
      if (order <= 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** A lower bound on the common prefix length of all keys in leaf `at`. */
  commonBetween(at: number): number {
    if (at === 0 || at === this.#count) return 0;
    const key = this.#keys.key(this.#entries[at]!);
    return this.#keys.commonPrefix(this.#entries[at - 1]!, key, this.#common, key.length);
  }
}

/**
 * Sorts any number of a layer's keys: all of them at startup, or those of a lease.
 *
 * This is an LSD radix sort on the six bytes after the common prefix, skipping digits that all keys share.
 * Groups that tie are sorted by their next bytes in the same way, or by `sortKeys` if they are small.
 */
import type { KeyArena } from './key-arena.ts';
import { commonPrefix, MAX_SORTED, sortKeys } from './sort-keys.ts';

/** Key bytes per `KeyArena.digits` number. */
const NUMBER_BYTES = 3;
const BOTH_BYTES = 2 * NUMBER_BYTES;
const DIGIT_BITS = 9;
const DIGIT_MASK = (1 << DIGIT_BITS) - 1;

/** Sorts `entries` by key. Keys must be distinct. */
export function radixSort(keys: KeyArena, entries: Int32Array): void {
  let work: RadixPasses | undefined;
  const groups = entries.length > 1 ? [{ start: 0, end: entries.length, from: 0 }] : [];
  for (let group = groups.pop(); group !== undefined; group = groups.pop()) {
    const slice = entries.subarray(group.start, group.end);
    if (slice.length <= MAX_SORTED) {
      sortKeys(keys, slice, slice.length, group.from);
      continue;
    }
    const from = commonPrefix(keys, slice, 0, slice.length, group.from);
    work ??= new RadixPasses(entries.length);
    work.sort(keys, slice, from);
    const { start } = group;
    work.ties(slice.length, (first, end) => {
      groups.push({ start: start + first, end: start + end, from: from + BOTH_BYTES });
    });
  }
}

/** The radix passes and their scratch memory. */
class RadixPasses {
  readonly #high: Uint32Array;
  readonly #low: Uint32Array;
  readonly #counts = new Uint32Array(DIGIT_MASK + 1);
  #order: Int32Array;
  #scratch: Int32Array;

  constructor(max: number) {
    this.#high = new Uint32Array(max);
    this.#low = new Uint32Array(max);
    this.#order = new Int32Array(max);
    this.#scratch = new Int32Array(max);
  }

  /** Sorts by the six bytes starting at `from`. */
  sort(keys: KeyArena, entries: Int32Array, from: number): void {
    const count = entries.length;
    for (let i = 0; i < count; i++) {
      const entry = entries[i]!;
      this.#high[i] = keys.digits(entry, from);
      this.#low[i] = keys.digits(entry, from + NUMBER_BYTES);
      this.#order[i] = i;
    }
    for (const numbers of [this.#low, this.#high]) {
      for (let digit = 0; digit < NUMBER_BYTES; digit++) this.#pass(numbers, count, digit * DIGIT_BITS);
    }
    const order = this.#order;
    const sorted = this.#scratch;
    for (let i = 0; i < count; i++) sorted[i] = entries[order[i]!]!;
    entries.set(sorted.subarray(0, count));
  }

  #pass(numbers: Uint32Array, count: number, shift: number): void {
    const counts = this.#counts.fill(0);
    for (let i = 0; i < count; i++) counts[(numbers[i]! >>> shift) & DIGIT_MASK]!++;
    if (counts[(numbers[0]! >>> shift) & DIGIT_MASK] === count) return;
    for (let digit = 0, before = 0; digit <= DIGIT_MASK; digit++) {
      const here = counts[digit]!;
      counts[digit] = before;
      before += here;
    }
    const order = this.#order;
    const scratch = this.#scratch;
    for (let i = 0; i < count; i++) {
      const place = order[i]!;
      scratch[counts[(numbers[place]! >>> shift) & DIGIT_MASK]!++] = place;
    }
    this.#order = scratch;
    this.#scratch = order;
  }

  /** Visits each group of two or more entries that tied in the last sort. */
  ties(count: number, visit: (start: number, end: number) => void): void {
    const order = this.#order;
    const differs = (a: number, b: number): boolean =>
      this.#low[a] !== this.#low[b] || this.#high[a] !== this.#high[b];
    for (let i = 1, start = 0; i <= count; i++) {
      if (i < count && !differs(order[i]!, order[i - 1]!)) continue;
      if (i - start > 1) visit(start, i);
      start = i;
    }
  }
}

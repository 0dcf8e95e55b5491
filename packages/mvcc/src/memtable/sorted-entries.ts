/**
 * Entry numbers in key order: a two-level B-tree whose leaves are sorted lazily.
 *
 * A new entry is appended to the unsorted tail of its leaf. The leaf is sorted only when it is read or split,
 * so a write-only load sorts in batches, and a read sorts only the leaves it touches.
 *
 * Each entry changes the number of live keys by a delta of -1, 0 or 1. Leaves store the sum of their deltas,
 * so the delta of a range takes time linear in the number of its leaves.
 */

import { EMPTY } from '../bytes.ts';
import { lastIndexWhere } from '../collections/bisect.ts';
import type { KeyArena } from './key-arena.ts';
import { Separators } from './separators.ts';
import { MAX_SORTED, sortKeys } from './sort-keys.ts';

const LEAF_ENTRIES = MAX_SORTED;
/** Tails up to this length use insertion sort. Longer ones cause a full sort of the leaf. */
const SHORT_TAIL = 32;
/** Size and alignment of the part of a leaf that `around` returns. */
const NEIGHBOURS = 128;

interface Leaf {
  readonly entries: Int32Array;
  count: number;
  /** Length of the sorted prefix. Except in the first leaf, entry 0 is always the smallest. */
  sorted: number;
  delta: number;
}

export class SortedEntries {
  readonly #leaves: Leaf[] = [emptyLeaf()];
  readonly #keys: KeyArena;
  readonly #separators: Separators;
  readonly #deltaOf: (entry: number) => number;
  /** Caches the leaf of the last inserted entry, whose delta usually changes next. -1 if unset. */
  #lastEntry = -1;
  #lastLeaf = 0;

  constructor(keys: KeyArena, deltaOf: (entry: number) => number) {
    this.#keys = keys;
    this.#separators = new Separators(keys);
    this.#deltaOf = deltaOf;
  }

  /** Adds `entry` with key `key`, which is not here yet. Unless its delta is 0, `recount` must follow. */
  insert(entry: number, key: Uint8Array): void {
    const leafIndex = this.#separators.leafOf(key);
    const leaf = this.#leaves[leafIndex]!;
    const { entries, count, sorted } = leaf;
    // Keys that come in order, as those of a deleted range do, need no sorting.
    if (sorted === count && (count === 0 || this.#keys.compare(entries[count - 1]!, key) < 0)) leaf.sorted++;
    entries[leaf.count++] = entry;
    this.#lastEntry = entry;
    this.#lastLeaf = leafIndex;
    if (leaf.count === LEAF_ENTRIES) this.#split(leafIndex);
  }

  /** Records that the delta of `entry` changed by `change`. */
  changeDelta(entry: number, change: number): void {
    const leafIndex =
      entry === this.#lastEntry ? this.#lastLeaf : this.#separators.leafOf(this.#keys.key(entry));
    this.#leaves[leafIndex]!.delta += change;
  }

  /** Sums the deltas anew, after many have changed. */
  recount(): void {
    for (const leaf of this.#leaves) leaf.delta = this.#sumOf(leaf, 0, leaf.count);
  }

  /** @returns the entry with key `key`, or -1 */
  find(key: Uint8Array): number {
    const leaf = this.#ordered(this.#separators.leafOf(key));
    const at = this.#lowerBound(leaf, key);
    if (at === leaf.count) return -1;
    const entry = leaf.entries[at]!;
    return this.#keys.compare(entry, key) === 0 ? entry : -1;
  }

  /** The entries from `low` on, in order, as views of the leaves. They are valid until the next `insert`. */
  *from(low: Uint8Array): Generator<Int32Array, undefined> {
    let leafIndex = this.#separators.leafOf(low);
    let at = this.#lowerBound(this.#ordered(leafIndex), low);
    for (; leafIndex < this.#leaves.length; leafIndex++, at = 0) {
      const { entries, count } = this.#ordered(leafIndex);
      if (at < count) yield entries.subarray(at, count);
    }
  }

  /** The first `max` entries from `low` on whose `flags` have `bit`. */
  select(low: Uint8Array, max: number, flags: Uint8Array, bit: number): Int32Array {
    const selected = new Int32Array(max);
    const shift = 31 - Math.clz32(bit);
    let found = 0;
    let leafIndex = this.#separators.leafOf(low);
    let at = this.#lowerBound(this.#ordered(leafIndex), low);
    for (; leafIndex < this.#leaves.length && found < max; leafIndex++, at = 0) {
      const { entries, count } = this.#ordered(leafIndex);
      // Without a branch on the flag, which the processor could not predict.
      for (; at < count && found < max; at++) {
        selected[found] = entries[at]!;
        found += (flags[entries[at]!]! >> shift) & 1;
      }
    }
    return selected.subarray(0, found);
  }

  /** Entries that bracket `key`, about `NEIGHBOURS` apart, or a whole leaf if wide. Null means unbounded. */
  around(key: Uint8Array, isWide = false): { low: number | null; high: number | null } {
    const width = isWide ? LEAF_ENTRIES : NEIGHBOURS;
    const leafIndex = this.#separators.leafOf(key);
    const leaf = this.#ordered(leafIndex);
    const at = this.#lowerBound(leaf, key);
    const here = at < leaf.count && this.#keys.compare(leaf.entries[at]!, key) === 0;
    const below = here ? at : at - 1;
    const from = below - (below % width);
    const next = from + width;
    const high = next < leaf.count ? leaf.entries[next] : this.#leaves[leafIndex + 1]?.entries[0];
    return { low: below < 0 ? null : leaf.entries[from]!, high: high ?? null };
  }

  /** Like `Run.lastFence`. A leaf's fence is its first key, and that of the first leaf is empty. */
  lastFence(holds: (key: Uint8Array) => boolean): Uint8Array {
    const fence = (at: number) => (at === 0 ? EMPTY : this.#keys.key(this.#leaves[at]!.entries[0]!));
    return fence(lastIndexWhere(this.#leaves.length, (at) => holds(fence(at))));
  }

  /** Sum of deltas in `[low, high)`, which must not be inverted; null: no bound. */
  deltaBetween(low: Uint8Array, high: Uint8Array | null): number {
    const leaves = this.#leaves;
    const first = this.#separators.leafOf(low);
    const start = this.#lowerBound(this.#ordered(first), low);
    const last = high === null ? leaves.length - 1 : this.#separators.leafOf(high);
    const end = high === null ? leaves[last]!.count : this.#lowerBound(this.#ordered(last), high);
    if (first === last) return this.#deltaIn(leaves[first]!, start, end);
    let sum = this.#deltaIn(leaves[first]!, start, leaves[first]!.count);
    for (let i = first + 1; i < last; i++) sum += leaves[i]!.delta;
    return sum + this.#deltaIn(leaves[last]!, 0, end);
  }

  /** Sums that part of the leaf or the rest, whichever is shorter. */
  #deltaIn(leaf: Leaf, from: number, to: number): number {
    if (2 * (to - from) <= leaf.count) return this.#sumOf(leaf, from, to);
    return leaf.delta - this.#sumOf(leaf, 0, from) - this.#sumOf(leaf, to, leaf.count);
  }

  #sumOf(leaf: Leaf, from: number, to: number): number {
    let sum = 0;
    for (let i = from; i < to; i++) sum += this.#deltaOf(leaf.entries[i]!);
    return sum;
  }

  /** Returns the leaf, sorting it first if necessary. */
  #ordered(leafIndex: number): Leaf {
    const leaf = this.#leaves[leafIndex]!;
    if (leaf.sorted < leaf.count) this.#order(leaf, leafIndex);
    return leaf;
  }

  #order(leaf: Leaf, leafIndex: number): void {
    const { entries, count } = leaf;
    if (count - leaf.sorted > SHORT_TAIL) {
      sortKeys(this.#keys, entries, count, this.#separators.commonBetween(leafIndex));
      leaf.sorted = count;
      return;
    }
    while (leaf.sorted < count) {
      const entry = entries[leaf.sorted]!;
      const at = this.#lowerBound(leaf, this.#keys.key(entry));
      entries.copyWithin(at + 1, at, leaf.sorted);
      entries[at] = entry;
      leaf.sorted++;
    }
  }

  /** Binary search in the sorted prefix. Skips the bytes that `key` shares with both current bounds. */
  #lowerBound(leaf: Leaf, key: Uint8Array): number {
    let low = 0;
    let high = leaf.sorted;
    let below = 0;
    let above = 0;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const from = Math.min(below, above);
      if (this.#keys.compareFrom(leaf.entries[middle]!, key, from) < 0) {
        low = middle + 1;
        below = this.#keys.common;
      } else {
        high = middle;
        above = this.#keys.common;
      }
    }
    return low;
  }

  #split(leafIndex: number): void {
    const leaf = this.#ordered(leafIndex);
    const half = LEAF_ENTRIES / 2;
    const right = emptyLeaf();
    right.entries.set(leaf.entries.subarray(half, leaf.count));
    right.count = right.sorted = leaf.count - half;
    leaf.count = leaf.sorted = half;
    right.delta = this.#sumOf(right, 0, right.count);
    leaf.delta -= right.delta;
    this.#leaves.splice(leafIndex + 1, 0, right);
    this.#separators.insert(leafIndex, right.entries[0]!);
    this.#lastEntry = -1;
  }
}

function emptyLeaf(): Leaf {
  return { entries: new Int32Array(LEAF_ENTRIES), count: 0, sorted: 0, delta: 0 };
}

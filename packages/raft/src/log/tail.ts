/**
 * The newest entries, `[firstIndex, nextIndex)`, in memory. Prefix sums of their sizes give the size of any
 * range in constant time. `raft-log.ts` decides what may be evicted.
 *
 * They lie in a ring buffer, which a steady load never replaces. A discarded array in V8's old generation
 * would keep the entries that it last held, and their data, until a full collection.
 */
import { assert } from '../errors.ts';
import { type Entry, EntryType } from '../types.ts';

/** Fills the slots that are not in use. */
const NO_ENTRY: Entry = { index: 0, term: 0, type: EntryType.normal, data: new Uint8Array(0) };
/** Capacities are powers of two. */
const MIN_CAPACITY = 16;
/** The ring shrinks no further, so that it stays in place while the usual batches come and go. */
const KEPT_CAPACITY = 8_192;

export class Tail {
  #entries: Entry[] = [];
  /** The running sum up to and including the entry in the same slot. */
  #sums: number[] = [];
  #firstIndex: number;
  #nextIndex: number;
  /** Running sum at the entry before `firstIndex`. */
  #baseSum = 0;
  #confChangeBound: number;

  constructor(firstIndex: number) {
    this.#firstIndex = this.#nextIndex = firstIndex;
    this.#confChangeBound = firstIndex - 1;
  }

  /** No entry after this index is a configuration change, whether it is still in memory or not. */
  get confChangeBound(): number {
    return this.#confChangeBound;
  }

  get firstIndex(): number {
    return this.#firstIndex;
  }

  /** Index after the last entry; equal to `firstIndex` when empty. */
  get nextIndex(): number {
    return this.#nextIndex;
  }

  get bytes(): number {
    return this.bytesAfter(this.#firstIndex - 1);
  }

  has(index: number): boolean {
    return index >= this.#firstIndex && index < this.#nextIndex;
  }

  at(index: number): Entry {
    assert(this.has(index), 'tail: the entry is in memory', index);
    return this.#entries[this.#slotOf(index)]!;
  }

  /** Bytes of all entries after `index`; entries no longer in memory count nothing. */
  bytesAfter(index: number): number {
    return index < this.#nextIndex ? this.#sumAt(this.#nextIndex - 1) - this.#sumAt(index) : 0;
  }

  /** Adds an entry at `nextIndex`. */
  push(entry: Entry): void {
    const { index } = entry;
    assert(index === this.#nextIndex, 'tail: entries follow each other', index, this.#nextIndex);
    const capacity = this.#entries.length;
    if (index - this.#firstIndex === capacity) this.#resize(Math.max(MIN_CAPACITY, 2 * capacity));
    if (entry.type === EntryType.confChange) this.#confChangeBound = index;
    this.#entries[this.#slotOf(index)] = entry;
    this.#sums[this.#slotOf(index)] = this.#sumAt(index - 1) + entry.data.byteLength;
    this.#nextIndex += 1;
  }

  /** Drops `index` and everything after it. */
  truncateFrom(index: number): void {
    assert(index >= this.#firstIndex, 'tail: what is truncated is in memory', index, this.#firstIndex);
    while (this.#nextIndex > index) {
      this.#nextIndex -= 1;
      this.#entries[this.#slotOf(this.#nextIndex)] = NO_ENTRY;
    }
  }

  /** Drops entries from the front, up to and including `limitIndex`, until at most `maxBytes` remain. */
  dropFront(limitIndex: number, maxBytes: number): void {
    const lastSum = this.#sumAt(this.#nextIndex - 1);
    const endIndex = Math.min(limitIndex + 1, this.#nextIndex);
    for (; this.#firstIndex < endIndex && lastSum - this.#baseSum > maxBytes; this.#firstIndex += 1) {
      const slot = this.#slotOf(this.#firstIndex);
      this.#baseSum = this.#sums[slot]!;
      this.#entries[slot] = NO_ENTRY;
    }
    let capacity = this.#entries.length;
    while (capacity > KEPT_CAPACITY && 4 * (this.#nextIndex - this.#firstIndex) < capacity) capacity /= 2;
    if (capacity < this.#entries.length) this.#resize(capacity);
  }

  /** Empties it; the next entry is `firstIndex`. */
  restartAt(firstIndex: number): void {
    this.#entries = [];
    this.#sums = [];
    this.#firstIndex = this.#nextIndex = firstIndex;
    this.#baseSum = 0;
  }

  /** Entries in `[low, high)`, up to `maxBytes`, but at least one if there is any. */
  slice(low: number, high: number, maxBytes: number): readonly Entry[] {
    assert(low >= this.#firstIndex, 'tail: what is read is in memory', low, this.#firstIndex);
    const end = Math.min(high, this.#nextIndex);
    if (low >= end) return [];
    const maxSum = this.#sumAt(low - 1) + maxBytes;
    let stop = this.#sumAt(end - 1) <= maxSum ? end : low + 1;
    while (stop < end && this.#sumAt(stop) <= maxSum) stop += 1;
    const first = this.#slotOf(low);
    const entries = this.#entries.slice(first, first + stop - low);
    const wrapped = stop - low - entries.length;
    return wrapped === 0 ? entries : entries.concat(this.#entries.slice(0, wrapped));
  }

  /** The mask also works for indexes beyond 32 bits, since it only needs their lowest. */
  #slotOf(index: number, capacity = this.#entries.length): number {
    return index & (capacity - 1);
  }

  /** @param index below `nextIndex` */
  #sumAt(index: number): number {
    return index < this.#firstIndex ? this.#baseSum : this.#sums[this.#slotOf(index)]!;
  }

  #resize(capacity: number): void {
    const entries = new Array<Entry>(capacity).fill(NO_ENTRY);
    const sums = new Array<number>(capacity).fill(0);
    for (let index = this.#firstIndex; index < this.#nextIndex; index += 1) {
      entries[this.#slotOf(index, capacity)] = this.at(index);
      sums[this.#slotOf(index, capacity)] = this.#sumAt(index);
    }
    this.#entries = entries;
    this.#sums = sums;
  }
}

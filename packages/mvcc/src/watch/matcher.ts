/**
 * Finds the watches for a key, using a hash map for single keys and an interval tree for ranges. Watches on
 * the same range share an entry, so a lookup does not depend on the number of watches.
 */

import { assert } from '../assert.ts';
import { fromLatin1 } from '../bytes.ts';
import { KeyMap } from '../collections/key-map.ts';
import type { KeyRange } from '../types.ts';
import { type Interval, IntervalTree } from './interval-tree.ts';
import type { Watch, WatchEntry } from './watch.ts';

export class Matcher {
  readonly #singles = new KeyMap<WatchEntry>();
  readonly #ranges = new KeyMap<WatchEntry>();
  readonly #tree: IntervalTree<WatchEntry>;
  #size = 0;

  constructor(randomInt: (bound: number) => number) {
    this.#tree = new IntervalTree(randomInt);
  }

  /** Number of watches. */
  get size(): number {
    return this.#size;
  }

  add(watch: Watch): void {
    assert(watch.entry === null, 'a watch is in one matcher at a time');
    const entries = watch.single ? this.#singles : this.#ranges;
    const name = watch.single ? watch.low : rangeName(watch);
    let entry = entries.get(name);
    if (entry === undefined) {
      // Most ranges have one watch, and pushing onto an empty array would reserve room for 17.
      entry = { low: watch.low, high: watch.high, watches: [watch] };
      entries.set(name, entry);
      if (!watch.single) this.#tree.add(entry);
    } else {
      entry.watches.push(watch);
    }
    watch.entry = entry;
    watch.slot = entry.watches.length - 1;
    this.#size += 1;
  }

  delete(watch: Watch): void {
    const { entry, slot } = watch;
    assert(entry !== null && entry.watches[slot] === watch, 'a watch to remove is in its slot');
    const last = entry.watches.pop()!;
    if (last !== watch) {
      entry.watches[slot] = last;
      last.slot = slot;
    }
    watch.entry = null;
    this.#size -= 1;
    if (entry.watches.length > 0) return;
    if (watch.single) {
      this.#singles.delete(entry.low);
    } else {
      this.#ranges.delete(rangeName(entry));
      this.#tree.delete(entry);
    }
  }

  /** Appends the entries whose range holds `key` (latin1 text) to `hits`. */
  match(key: string, hits: WatchEntry[]): void {
    const single = this.#singles.get(key);
    if (single !== undefined) hits.push(single);
    this.#tree.stab(key, hits);
  }

  /** The distinct keys and ranges that are watched. */
  *ranges(): Iterable<KeyRange> {
    for (const { low } of this.#singles.values()) yield { key: fromLatin1(low), end: null };
    for (const { low, high } of this.#ranges.values())
      yield { key: fromLatin1(low), end: fromLatin1(high ?? '\0') };
  }

  /** Visits every watch; `visit` must not change the matcher. */
  forEach(visit: (watch: Watch) => void): void {
    for (const entry of this.#singles.values()) entry.watches.forEach(visit);
    for (const entry of this.#ranges.values()) entry.watches.forEach(visit);
  }
}

/** A unique map key. The length prefix keeps the two bounds apart. */
function rangeName(range: Interval): string {
  return range.high === null ? `*${range.low}` : `${range.low.length}:${range.low}${range.high}`;
}

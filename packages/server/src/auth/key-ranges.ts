/** A set of keys, kept as sorted disjoint intervals so that a question about it is one binary search. */
import { successor } from '@quorate/mvcc';
import type { WireRange } from '../operation/access.ts';

/** `[start, end)`; a null end is beyond every key. */
interface Interval {
  readonly start: Uint8Array;
  end: Uint8Array | null;
}

export class KeyRanges {
  readonly #intervals: Interval[] = [];
  /** Those of its intervals that touch one of `#intervals` are also part of that one. */
  readonly #shared: KeyRanges | null;
  /** The results of `#missing`, which each stream of a user, and each user of a role, asks for. */
  readonly #knownMissing = new WeakMap<KeyRanges, Interval | null>();

  /**
   * The union of `ranges` and `shared`: those that overlap or touch are merged (sem-141).
   * @param shared is not copied, so its size costs neither time nor memory
   */
  constructor(ranges: readonly WireRange[], shared: KeyRanges | null = null) {
    this.#shared = shared;
    const sorted = ranges.filter(holdsKeys).sort((a, b) => compareKeys(a.key, b.key));
    for (const { key, rangeEnd } of sorted) {
      const own = { start: key, end: rangeEnd.length === 0 ? successor(key) : endOf(rangeEnd) };
      const next = shared === null ? own : shared.#widen(own);
      const last = this.#intervals.at(-1);
      if (last === undefined || !reaches(last.end, next.start)) this.#intervals.push(next);
      else if (!reaches(last.end, next.end)) last.end = next.end;
    }
  }

  /** Whether every key of the range is in the set. A range without keys is judged by its first bound. */
  covers({ key, rangeEnd }: WireRange): boolean {
    const interval = this.intervalOf(key);
    return interval !== null && (rangeEnd.length === 0 || reaches(interval.end, endOf(rangeEnd)));
  }

  /** Whether any key of a range that has an end is in the set. */
  overlaps(range: WireRange): boolean {
    const [next, end] = [this.#intervals[this.#countUpTo(range.key)], endOf(range.rangeEnd)];
    if (next !== undefined && (end === null || compareKeys(next.start, end) < 0)) return true;
    return this.intervalOf(range.key) !== null || (this.#shared?.overlaps(range) ?? false);
  }

  /** Whether every key of `other` is in this set. */
  includes(other: KeyRanges): boolean {
    return this.#missing(other) === null;
  }

  /** The widest interval of the set around `key`, or null if the key is not in the set. */
  intervalOf(key: Uint8Array): Readonly<Interval> | null {
    const own = this.#floor(key);
    if (own !== null && (own.end === null || compareKeys(key, own.end) < 0)) return own;
    return this.#shared?.intervalOf(key) ?? null;
  }

  /** An interval of `other` that is not wholly in this set, or null. */
  #missing(other: KeyRanges): Interval | null {
    const known = this.#knownMissing.get(other);
    if (known !== undefined) return known;
    const missing = other.#intervals.find((one) => this.#lacks(one)) ?? this.#missingShared(other.#shared);
    this.#knownMissing.set(other, missing);
    return missing;
  }

  /** The shared sets are compared once for all users. Only one who fills their gap needs a search. */
  #missingShared(shared: KeyRanges | null): Interval | null {
    if (shared === null) return null;
    const gap = (this.#shared ?? this).#missing(shared);
    return gap === null || this.#lacks(gap) ? gap : this.#missing(shared);
  }

  #lacks({ start, end }: Interval): boolean {
    const interval = this.intervalOf(start);
    return interval === null || !reaches(interval.end, end);
  }

  /** Adds the intervals of this set that overlap or touch either end. */
  #widen({ start, end }: Interval): Interval {
    const after = end === null ? null : this.#touching(end);
    return { start: this.#touching(start)?.start ?? start, end: after === null ? end : after.end };
  }

  /** The interval that holds `key`, or ends at it. */
  #touching(key: Uint8Array): Interval | null {
    const own = this.#floor(key);
    if (own !== null && reaches(own.end, key)) return own;
    return this.#shared === null ? null : this.#shared.#touching(key);
  }

  /** The last of `#intervals` that starts at `key` or before. */
  #floor(key: Uint8Array): Interval | null {
    return this.#intervals[this.#countUpTo(key) - 1] ?? null;
  }

  #countUpTo(key: Uint8Array): number {
    let low = 0;
    let high = this.#intervals.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareKeys(this.#intervals[middle]!.start, key) <= 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/**
 * False for a range that ends where it begins, or before. Also for an empty key, which old releases of etcd
 * stored in permissions: etcd sorts it after every other.
 */
export function holdsKeys({ key, rangeEnd }: WireRange): boolean {
  if (key.length === 0) return false;
  return rangeEnd.length === 0 || endOf(rangeEnd) === null || compareKeys(key, rangeEnd) < 0;
}

function endOf(rangeEnd: Uint8Array): Uint8Array | null {
  return rangeEnd.length === 1 && rangeEnd[0] === 0 ? null : rangeEnd;
}

function reaches(end: Uint8Array | null, bound: Uint8Array | null): boolean {
  return end === null || (bound !== null && compareKeys(end, bound) >= 0);
}

/** Bounds of permissions are short, so a loop is cheaper than the call into native code. */
function compareKeys(a: Uint8Array, b: Uint8Array): number {
  const shared = Math.min(a.length, b.length);
  for (let at = 0; at < shared; at++) if (a[at] !== b[at]) return a[at]! - b[at]!;
  return a.length - b.length;
}

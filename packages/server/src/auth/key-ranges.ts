/** A set of keys, kept as sorted disjoint intervals so that a question about it is one binary search. */
import { successor } from '@quorate/mvcc';

/** As on the wire: an empty `rangeEnd` means the one key, a single zero byte means "from `key` on". */
export interface WireRange {
  readonly key: Uint8Array;
  readonly rangeEnd: Uint8Array;
}

/** `[start, end)`; a null end is beyond every key. */
interface Interval {
  readonly start: Uint8Array;
  end: Uint8Array | null;
}

export class KeyRanges {
  readonly #intervals: Interval[] = [];
  /** The results of `includes`, which each stream of a user asks for. */
  readonly #included = new WeakMap<KeyRanges, boolean>();

  /** The union of `ranges`: those that overlap or touch are merged (sem-141). */
  constructor(ranges: readonly WireRange[]) {
    const sorted = ranges.filter(holdsKeys).sort((a, b) => compareKeys(a.key, b.key));
    for (const { key, rangeEnd } of sorted) {
      const end = rangeEnd.length === 0 ? successor(key) : endOf(rangeEnd);
      const last = this.#intervals.at(-1);
      if (last === undefined || !reaches(last.end, key)) this.#intervals.push({ start: key, end });
      else if (!reaches(last.end, end)) last.end = end;
    }
  }

  /** Whether every key of the range is in the set. A range without keys is judged by its first bound. */
  covers({ key, rangeEnd }: WireRange): boolean {
    const interval = this.intervalOf(key);
    return interval !== null && (rangeEnd.length === 0 || reaches(interval.end, endOf(rangeEnd)));
  }

  /** Whether every key of `other` is in this set. */
  includes(other: KeyRanges): boolean {
    const isIncluded =
      this.#included.get(other) ??
      other.#intervals.every(({ start, end }) => {
        const interval = this.intervalOf(start);
        return interval !== null && reaches(interval.end, end);
      });
    this.#included.set(other, isIncluded);
    return isIncluded;
  }

  /** The widest interval of the set around `key`, or null if the key is not in the set. */
  intervalOf(key: Uint8Array): Readonly<Interval> | null {
    let low = 0;
    let high = this.#intervals.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (compareKeys(this.#intervals[middle]!.start, key) <= 0) low = middle + 1;
      else high = middle;
    }
    if (low === 0) return null;
    const interval = this.#intervals[low - 1]!;
    return interval.end === null || compareKeys(key, interval.end) < 0 ? interval : null;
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

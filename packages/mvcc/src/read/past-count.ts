/** Two ways to count a range at a past revision without visiting all of its keys. */

import type { RecordVisitor } from '../backend/backend.ts';
import { type ByteRange, compareBytes } from '../bytes.ts';
import { KeyValueParts, readKeyValue } from '../format/key-value.ts';
import { LogCursor } from '../records/log-cursor.ts';
import type { Steps } from '../steps.ts';
import type { Remainder } from './page-counts.ts';
import type { ReadView } from './view.ts';

/** Yields between batches, and ends with the count, or with -1 if visiting the keys is cheaper. */
export type PastCount = Steps<number>;

const BATCH_KEYS = 256;
/** Reading a record costs as much as visiting two keys, and one more for every so many bytes. */
const RECORD_COST = 2;
const BYTES_PER_COST = 2 << 10;

const parts = new KeyValueParts();

/**
 * The revision must stay pinned until the count ends.
 * @param earlier what a previous page of the same list has counted
 */
export function countPast(
  view: ReadView,
  range: ByteRange,
  revision: number,
  earlier: Remainder | null,
): PastCount {
  const between = earlier === null ? Number.POSITIVE_INFINITY : view.heads.count(earlier.low, range.low);
  const current = between === 0 ? 0 : view.heads.count(range.low, range.high);
  if (earlier !== null && between <= current) return fromEarlierPage(view, range.low, revision, earlier);
  return fromLog(view, range, revision, view.revision, current);
}

/** Subtracts the keys between the end of that page and `low`. */
function* fromEarlierPage(view: ReadView, low: Uint8Array, revision: number, earlier: Remainder): PastCount {
  let { left } = earlier;
  for (let at: Uint8Array | null = earlier.low; at !== null;) {
    let visited = 0;
    at = view.heads.walk(at, low, view.deletedAfter(revision), (head) => {
      if (++visited > BATCH_KEYS) return false;
      if (view.existsAt(head, revision)) left--;
      return true;
    });
    if (at !== null) yield;
  }
  return left;
}

/**
 * Takes back what was created and deleted since `revision`.
 * @param keys the count at `last`, which is also the cost of visiting the keys instead
 */
function* fromLog(
  view: ReadView,
  { low, high }: ByteRange,
  revision: number,
  last: number,
  keys: number,
): PastCount {
  if (RECORD_COST * (last - revision) > keys) return -1;
  let cost = 0;
  let count = keys;
  const log = new LogCursor(view.records, revision + 1, last);
  const tally: RecordVisitor = (_main, _sub, { bytes, start, end }) => {
    const { tombstone, keyValueStart } = log.header;
    readKeyValue(bytes, keyValueStart, end, parts);
    if (tombstone || parts.version === 1) {
      const key = bytes.subarray(parts.keyStart, parts.keyEnd);
      if (compareBytes(low, key) <= 0 && (high === null || compareBytes(key, high) < 0))
        count += tombstone ? 1 : -1;
    }
    cost += RECORD_COST + (end - start) / BYTES_PER_COST;
    return cost <= keys;
  };
  while (!log.scan(() => true, tally)) {
    if (cost > keys) return -1;
    yield;
  }
  return count;
}

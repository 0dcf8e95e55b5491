/** Two ways to count a range at a past revision without visiting all of its keys. */

import type { RecordVisitor } from '../backend/backend.ts';
import { type ByteRange, compareBytes } from '../bytes.ts';
import { KeyValueParts, readKeyValue } from '../format/key-value.ts';
import type { Steps } from '../steps.ts';
import { LogCursor } from './log-cursor.ts';
import type { Remainder } from './page-counts.ts';
import type { ReadView } from './view.ts';

/** Yields between batches, and ends with the count, or with -1 if visiting the keys is cheaper. */
export type PastCount = Steps<number>;

const BATCH_KEYS = 256;
/** Reading a record costs as much as visiting two keys, and one more for every so many bytes. */
const RECORD_COST = 2;
const BYTES_PER_COST = 2 << 10;
/** This share of the budget is spent before the log's whole cost is judged by its beginning. */
const SAMPLE_SHARE = 1 / 8;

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
  // Updates change no count.
  const last = Math.min(view.revision, Math.max(view.createRevision, view.deleteRevision));
  const between = earlier === null ? Number.POSITIVE_INFINITY : view.heads.count(earlier.low, range.low);
  const current = between === 0 ? 0 : view.heads.count(range.low, range.high);
  if (earlier !== null && between <= current) return fromEarlierPage(view, range.low, revision, earlier);
  return fromLog(view, range, revision, last, current);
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

/** Starts from the count at revision `last`, and takes back what was created and deleted after `revision`. */
function* fromLog(
  view: ReadView,
  { low, high }: ByteRange,
  revision: number,
  last: number,
  current: number,
): PastCount {
  const budget = current;
  if (RECORD_COST * (last - revision) > budget) return -1;
  let cost = 0;
  let isWorthIt = true;
  let count = current;
  const log = new LogCursor(view.records, revision + 1, last);
  const takeBack: RecordVisitor = (main, _sub, { bytes, start, end }) => {
    const { tombstone, keyValueStart } = log.header;
    readKeyValue(bytes, keyValueStart, end, parts);
    if (tombstone || parts.version === 1) {
      const key = bytes.subarray(parts.keyStart, parts.keyEnd);
      if (compareBytes(low, key) <= 0 && (high === null || compareBytes(key, high) < 0))
        count += tombstone ? 1 : -1;
    }
    cost += RECORD_COST + (end - start) / BYTES_PER_COST;
    const expectedCost = (cost * (last - revision)) / (main - revision);
    isWorthIt = cost <= SAMPLE_SHARE * budget || expectedCost <= budget;
    return isWorthIt;
  };
  while (!log.scan(() => true, takeBack)) {
    if (!isWorthIt) return -1;
    yield;
  }
  return count;
}

/** Two ways to count a range at a past revision without visiting all of its keys. */

import type { RecordVisitor } from '../backend/backend.ts';
import { type ByteRange, compareBytes } from '../bytes.ts';
import { KeyValueParts, readKeyValue } from '../format/key-value.ts';
import { LogCursor } from '../records/log-cursor.ts';
import type { Steps } from '../steps.ts';
import type { KnownCount, Remainder } from './page-counts.ts';
import type { ReadView } from './view.ts';

/** Yields between batches, and ends with the count, or with -1 if visiting the keys is cheaper. */
export type PastCount = Steps<number>;

const BATCH_KEYS = 256;
/** Reading a record costs as much as visiting two keys, and one more for every so many bytes. */
const RECORD_COST = 2;
const BYTES_PER_COST = 2 << 10;
/** This share of the budget is spent before the log's whole cost is judged by its beginning. */
const SAMPLE_SHARE = 1 / 8;
/** Looking a record up costs as much as visiting this many keys. */
const LOOKUP_COST = 6;
/** The lookups of all keys are judged by this share of them, which is visited in small batches. */
const KEY_SAMPLE_SHARE = 1 / 16;
const SAMPLE_BATCH_KEYS = 32;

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
  // The log is whole only from the compact revision on.
  const known = view.pages.nearest(revision, range, view.compactRevision);
  const isNearer = known !== null && Math.abs(known.revision - revision) < last - revision;
  const start = isNearer ? known : { revision: Math.max(last, revision), left: current };
  return fromLogIfCheaper(view, range, revision, start, Math.max(current, start.left));
}

/** A key that was created again since `revision` costs lookups, which justify a longer stretch of the log. */
function* fromLogIfCheaper(
  view: ReadView,
  range: ByteRange,
  revision: number,
  known: KnownCount,
  keys: number,
): PastCount {
  const count = yield* fromLog(view, range, revision, known, keys);
  if (count !== -1 || keys <= BATCH_KEYS) return count;
  const lookups = yield* expectedLookups(view, range, revision, keys);
  return lookups === 0 ? -1 : yield* fromLog(view, range, revision, known, keys + LOOKUP_COST * lookups);
}

/** Estimates how many records a visit of all `keys` would look up, from a share of them at the start. */
function* expectedLookups(view: ReadView, range: ByteRange, revision: number, keys: number): Steps<number> {
  let lookups = 0;
  let sampled = 0;
  for (let at: Uint8Array | null = range.low; at !== null && sampled < KEY_SAMPLE_SHARE * keys;) {
    const before = view.records.peekedCount;
    const end = sampled + SAMPLE_BATCH_KEYS;
    at = view.heads.walk(at, range.high, view.deletedAfter(revision), (head) => {
      if (sampled === end) return false;
      sampled++;
      view.existsAt(head, revision);
      return true;
    });
    lookups += view.records.peekedCount - before;
    if (lookups === 0) return 0;
    yield;
  }
  return (lookups * keys) / Math.max(1, sampled);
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
 * Starts from the count at another revision, and corrects it by what was created and deleted in between.
 * @param budget the cost of visiting the keys instead
 */
function* fromLog(
  view: ReadView,
  { low, high }: ByteRange,
  revision: number,
  known: KnownCount,
  budget: number,
): PastCount {
  const first = Math.min(revision, known.revision);
  const last = Math.max(revision, known.revision);
  if (RECORD_COST * (last - first) > budget) return -1;
  let cost = 0;
  let isWorthIt = true;
  let growth = 0;
  const log = new LogCursor(view.records, first + 1, last);
  const tally: RecordVisitor = (main, _sub, { bytes, start, end }) => {
    const { tombstone, keyValueStart } = log.header;
    readKeyValue(bytes, keyValueStart, end, parts);
    if (tombstone || parts.version === 1) {
      const key = bytes.subarray(parts.keyStart, parts.keyEnd);
      if (compareBytes(low, key) <= 0 && (high === null || compareBytes(key, high) < 0))
        growth += tombstone ? -1 : 1;
    }
    cost += RECORD_COST + (end - start) / BYTES_PER_COST;
    const expectedCost = (cost * (last - first)) / (main - first);
    isWorthIt = cost <= SAMPLE_SHARE * budget || expectedCost <= budget;
    return isWorthIt;
  };
  // Only `revision` is pinned, so a compaction may remove the records before it at any yield.
  while (first === revision || first >= view.compactRevision) {
    if (log.scan(() => true, tally)) return first === revision ? known.left - growth : known.left + growth;
    if (!isWorthIt) break;
    yield;
  }
  return -1;
}

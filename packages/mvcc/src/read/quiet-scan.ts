/**
 * Implements `Store.skipQuiet`: passes other keys' history without making an event of each record. That helps
 * where a range has too many keys for `range-events.ts`.
 */
import type { RecordVisitor } from '../backend/backend.ts';
import { type ByteRange, compareBytes } from '../bytes.ts';
import { RecordHeader, readRecordHeader } from '../format/log-record.ts';
import { readVarint, varintEnd } from '../format/varint.ts';
import { CompactedError, type KeyRange } from '../types.ts';
import { upperBound } from './range-scan.ts';
import type { ReadView } from './view.ts';

/** Between two looks at the clock, in bytes of records. Visiting one counts as bytes too. */
const BATCH_COST = 128 << 10;
const RECORD_COST = 1 << 10;

const header = new RecordHeader();

export function skipQuiet(
  view: ReadView,
  ranges: readonly KeyRange[],
  from: number,
  outOfTime: () => boolean,
): number {
  if (from < view.compactRevision) throw new CompactedError('the revision was compacted');
  const bounds = ranges.map((range): ByteRange => ({ low: range.key, high: upperBound(range) }));
  let next = Math.max(from, view.revision + 1);
  let cost = 0;
  const visit: RecordVisitor = (main, _sub, { bytes, start, end }) => {
    readRecordHeader(bytes, start, header);
    // No key is empty, so it is the first field.
    const keyLength = readVarint(bytes, header.keyValueStart + 1);
    const key = bytes.subarray(varintEnd, Math.min(end, varintEnd + keyLength));
    cost += RECORD_COST + end - start;
    const isChecked = cost >= BATCH_COST;
    if (isChecked) cost = 0;
    if (!isWithin(bounds, key) && !(isChecked && outOfTime())) return true;
    next = main;
    return false;
  };
  view.records.walk(from, 0, view.revision, visit, false);
  return next;
}

function isWithin(ranges: readonly ByteRange[], key: Uint8Array): boolean {
  for (const { low, high } of ranges)
    if (compareBytes(key, low) >= 0 && (high === null || compareBytes(key, high) < 0)) return true;
  return false;
}

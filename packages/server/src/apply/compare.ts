/**
 * Evaluates a txn's compares against the state before the txn (sem-066).
 *
 * A compare on a range must hold for every key; an empty range acts like a missing key (sem-063). A missing
 * key has zero in every number, and any compare of its value is false (sem-062).
 */
import type { KeyRecord, RangeOptions, RangeResult } from '@quorate/mvcc';
import { Compare_CompareResult as Result, Compare_CompareTarget as Target } from '@quorate/proto';
import type { Compare } from './kv-types.ts';
import { keyRange } from './range.ts';

/** Searches for a key that fails, so that a compare over millions of keys holds none of them in memory. */
export function counterexampleOptions(compare: Compare, revision: number): RangeOptions {
  const { key, end } = keyRange(compare.key, compare.rangeEnd);
  return {
    key,
    end,
    revision,
    limit: 1,
    keysOnly: true,
    filter: (record) => !compareRecord(compare, record),
  };
}

/** Judges what a read with `counterexampleOptions` has found. */
export function compareRange(compare: Compare, { records, count }: RangeResult): boolean {
  return count === 0 ? compareRecord(compare, null) : records.length === 0;
}

export function compareRecord(compare: Compare, record: KeyRecord | null): boolean {
  if (record === null && compare.target === Target.VALUE) return false;
  const sign = signOf(compare, record);
  switch (compare.result) {
    case Result.EQUAL:
      return sign === 0;
    case Result.GREATER:
      return sign > 0;
    case Result.LESS:
      return sign < 0;
    case Result.NOT_EQUAL:
      return sign !== 0;
    default:
      return true; // An operator from a newer protocol (sem-064).
  }
}

/** Three-way comparison of the record with the operand. An unknown target is equal (sem-064). */
function signOf(compare: Compare, record: KeyRecord | null): number {
  switch (compare.target) {
    case Target.VERSION:
      return difference(BigInt(record?.version ?? 0), compare.number);
    case Target.CREATE:
      return difference(BigInt(record?.createRevision ?? 0), compare.number);
    case Target.MOD:
      return difference(BigInt(record?.modRevision ?? 0), compare.number);
    case Target.LEASE:
      return difference(record?.lease ?? 0n, compare.number);
    case Target.VALUE:
      return record === null ? 0 : Buffer.compare(record.peekValue?.() ?? record.value, compare.value);
    default:
      return 0;
  }
}

function difference(a: bigint, b: bigint): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

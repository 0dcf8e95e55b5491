import type { RangeResult } from '@quorate/mvcc';
import { expect, test } from 'vitest';
import { RangeBudget } from './range-budget.ts';

const records = (count: number, bytes: number): RangeResult => ({
  records: Array(count).fill({ encoded: new Uint8Array(bytes) }),
  count,
  revision: 1,
});

test('300,000 records of 1 KB leave room for further ranges', () => {
  const budget = new RangeBudget();
  budget.charge(records(300_000, 1_000));
  expect(budget.admit()).toBe(true);
});

test('tiny records use the budget up too, but only a range after that makes the answer too large', () => {
  const budget = new RangeBudget();
  budget.charge(records(1_100_000, 10));
  expect(budget.tooLarge).toBeNull();
  expect(budget.admit()).toBe(false);
  expect(budget.tooLarge).not.toBeNull();
});

test.each([
  { what: 'keys beyond a limit', result: { count: 1_100_000 }, isFree: true },
  { what: 'keys that were sorted out', result: { count: 1_100_000, scannedBytes: 0 }, isFree: false },
  { what: 'records that were sorted out', result: { scannedBytes: 2 ** 30 }, isFree: false },
])('$what are free: $isFree', ({ result, isFree }) => {
  const budget = new RangeBudget();
  budget.charge({ ...records(1, 10), ...result });
  expect(budget.admit()).toBe(isFree);
});

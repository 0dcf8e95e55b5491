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
  budget.charge({}, records(300_000, 1_000));
  expect(budget.admit()).toBe(true);
});

test('tiny records use the budget up too, but only a range after that makes the answer too large', () => {
  const budget = new RangeBudget();
  budget.charge({}, records(1_100_000, 10));
  expect(budget.tooLarge).toBeNull();
  expect(budget.admit()).toBe(false);
  expect(budget.tooLarge).not.toBeNull();
});

test.each([
  { by: 'a limit', options: {}, isFree: true },
  { by: 'a filter', options: { filter: () => false }, isFree: false },
  { by: 'an order', options: { rankBy: () => 0 }, isFree: false },
])('keys that $by leaves out are free: $isFree', ({ options, isFree }) => {
  const budget = new RangeBudget();
  budget.charge(options, { ...records(1, 10), count: 1_100_000 });
  expect(budget.admit()).toBe(isFree);
});

import type { KeyRecord } from '@quorate/mvcc';
import { expect, test } from 'vitest';
import { RangeBudget } from './range-budget.ts';

const records = (count: number, bytes: number): KeyRecord[] =>
  Array(count).fill({ encoded: new Uint8Array(bytes) });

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

import { expect, test } from 'vitest';
import {
  checkBarrier,
  checkJobs,
  checkListings,
  checkLock,
  checkNumbers,
  checkQueue,
  type SeenDelivery,
} from './checkers.ts';

const at = (ms: number) => ({ startMs: ms, endMs: ms + 1 });
const queue = (...deliveries: [number, SeenDelivery['outcome'], number?][]) =>
  checkQueue(
    ['a'],
    deliveries.map(([ms, outcome, hiddenUntilMs]) => ({
      ...at(ms),
      value: 'a',
      token: ms,
      outcome,
      hiddenUntilMs,
    })),
    10,
  );
const numbers = (...values: number[]) =>
  checkNumbers(
    values.map((value, i) => ({ ...at(10 * i), value })),
    2,
  );
const listings = (stableMs: number, ...lists: string[][]) =>
  checkListings(
    lists.map((ids, i) => ({ ...at(10 * i), ids })),
    [{ id: 'a', atMs: 0, limitMs: 15, isLeased: true }],
    [{ startMs: 0, endMs: stableMs }],
  );

// biome-ignore format: one history per row
test.each([
  ['', queue([0, 'abandoned'], [10, 'released'], [12, 'acked'])],
  ['lost: a', queue([0, 'abandoned'])],
  ['held by two: a', queue([0, 'abandoned'], [5, 'acked'])],
  ['delivered after its ack: a', queue([0, 'acked'], [20, 'acked'])],
  ['', queue([0, 'buried', 4], [5, 'released', 7], [8, 'acked'])],
  ['lost: a', queue([0, 'buried'])],
  ['delivered too early: a', queue([0, 'released', 9], [5, 'acked'])],
  ['never handled: a,handled without its transaction: c', checkJobs(['a', 'b'], new Set(['b', 'c']))],
  ['two holders share a token', checkLock([{ token: 1, writes: [] }, { token: 1, writes: [] }])],
  ['1 wrote after 2', checkLock([{ token: 1, writes: [3, 5] }, { token: 2, writes: [4] }])],
  ['drawn twice: 1', numbers(1, 1)],
  ['out of order: 2', numbers(2, 1)],
  ['more than was added: 3', numbers(1, 3)],
  ['passed while held', checkBarrier([{ passedMs: 1, releasedMs: 2 }])],
  ['', listings(10, ['a'], ['a'], ['a'])],
  ['listed too long: a', listings(99, ['a'], ['a'], ['a'])],
  ['listed again: a', listings(0, ['a'], [], ['a'])],
])('history %# is judged "%s"', (expected, violations) => {
  expect(violations.join()).toBe(expected);
});

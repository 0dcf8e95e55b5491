import { expect, test } from 'vitest';
import { checkHolders, checkRate, checkSchedule } from './replica-checkers.ts';

test('holders: too many at once, and one that overtakes', () => {
  const hold = (token: number, ...writes: number[]) => ({ token, writes });
  const three = [hold(1, 10, 40), hold(2, 11, 30), hold(3, 12)];
  expect([checkHolders(three, 3), checkHolders(three, 2)]).toEqual([[], ['3 held before its turn']]);
  expect(checkHolders([hold(1, 20), hold(2, 10)], 1)).toEqual(['2 held before its turn']);
  expect(checkHolders([hold(1, 10), hold(1, 20)], 2)).toEqual(['two holders share a token']);
});

test('a rate: too many in a window that begins anywhere', () => {
  const calls = (...times: number[]) => times.map((startMs) => ({ startMs, endMs: startMs + 1 }));
  expect(checkRate(calls(0, 90, 110), 2, 100)).toEqual([]);
  expect(checkRate(calls(0, 90, 110, 120), 2, 100)).toEqual(['3 were admitted from 90 on']);
});

test('a schedule: a skipped tick, a repeated one, and a runner of the past', () => {
  const check = (...runs: [tick: number, token: number, attempt: number][]) =>
    checkSchedule(
      [1, 2, 3],
      runs.map(([tick, token, attempt], revision) => ({ tick, token, attempt, revision })),
      [{ first: 2, last: 2 }],
    );
  expect(check([1, 5, 1], [1, 6, 2], [3, 6, 1])).toEqual([]);
  expect(check([1, 5, 1])).toEqual(['skipped silently: 3']);
  expect(check([1, 5, 1], [1, 6, 1], [3, 6, 1])).toEqual(['run twice: 1']);
  expect(check([1, 6, 1], [3, 5, 1])).toEqual(['two runners at once: 3']);
});

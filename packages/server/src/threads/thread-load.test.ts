import { expect, test } from 'vitest';
import { CROWD, ThreadLoad } from './thread-load.ts';

/** Asks after each period of `[active, idle]` milliseconds. */
function answersAfter(...periods: [number, number][]): boolean[] {
  const load = new ThreadLoad();
  let [active, idle] = [0, 0];
  return periods.map((period) => {
    active += period[0];
    idle += period[1];
    return load.isHigh(1, { active, idle });
  });
}

test('a crowd of quiet connections is a high load', () => {
  const quiet = { active: 0, idle: 5_000 };
  expect([CROWD - 1, CROWD].map((count) => new ThreadLoad().isHigh(count, quiet))).toEqual([false, true]);
});

test('a burst counts once it has lasted a second', () => {
  expect(answersAfter([400, 0], [400, 0], [400, 0])).toEqual([false, false, true]);
});

test('a quiet day does not hide the load that follows it', () => {
  expect(answersAfter([1_000, 86_400_000], [900, 100])).toEqual([false, true]);
});

test('a load is forgotten after a quiet second', () => {
  expect(answersAfter([60_000, 0], [0, 500], [0, 500])).toEqual([true, true, false]);
});

import { expect, test } from 'vitest';
import { CpuLimitMonitor } from './cpu-limit.ts';

/** @returns when it warned and of what percentage, given the throttled periods of each 100 */
function warnings(throttledOfHundred: readonly number[]): unknown[] {
  const warned: unknown[] = [];
  let periods = { total: 1000, throttled: 1000 };
  let nowMs = 0;
  let fire = (): void => {};
  new CpuLimitMonitor(
    {
      monotonicMs: () => nowMs,
      setTimer(delayMs, callback) {
        fire = () => {
          nowMs += delayMs;
          callback();
        };
        return { cancel() {} };
      },
      log: { log: (_level, _message, fields) => warned.push([nowMs / 1000, fields?.['throttled-percent']]) },
    },
    () => periods,
  );
  for (const throttled of throttledOfHundred) {
    periods = { total: periods.total + 100, throttled: periods.throttled + throttled };
    fire();
  }
  return warned;
}

test('occasional throttling, and that before the start, is not reported', () => {
  expect(warnings([0, 40, 10])).toEqual([]);
});

test('constant throttling is reported once a minute', () => {
  expect(warnings([0, 90, 90, 90, 90, 90, 90, 70])).toEqual([
    [20, 90],
    [80, 70],
  ]);
});

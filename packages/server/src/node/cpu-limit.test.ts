import { expect, test } from 'vitest';
import { CpuLimitMonitor, readPeriods } from './cpu-limit.ts';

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

test.each([
  ['version 2', '0::/system.slice/a.service\n', '/sys/fs/cgroup/system.slice/a.service/cpu.stat'],
  ['version 1', '3:cpuset:/b\n2:cpu,cpuacct:/a\n0::/c\n', '/sys/fs/cgroup/cpu/a/cpu.stat'],
  ['a group that is mounted as the root', '2:cpuacct,cpu:/docker/a\n', '/sys/fs/cgroup/cpu/cpu.stat'],
])('the periods are found with %s', (_name, groups, statPath) => {
  const files = { '/proc/self/cgroup': groups, [statPath]: 'nr_periods 12\nnr_throttled 0\nnr_bursts 3\n' };
  expect(readPeriods((path) => files[path] ?? '')).toEqual({ total: 12, throttled: 0 });
});

test('there are no periods without control groups, or without their CPU controller', () => {
  expect(readPeriods(() => '')).toBeNull();
  expect(readPeriods((path) => (path.startsWith('/proc') ? '0::/\n' : 'usage_usec 5\n'))).toBeNull();
});

import { expect, test } from 'vitest';
import { readMemoryLimitBytes, readPeriods } from './control-groups.ts';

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

const SLICE = '/sys/fs/cgroup/db.slice';

function inSlice(files: Record<string, string>): (path: string) => string {
  return (path) => (path === '/proc/self/cgroup' ? '0::/db.slice/a.service\n' : (files[path] ?? ''));
}

test.each([
  ['no CPU controller', 'usage_usec 5\n'],
  ['no quota', 'nr_periods 0\nnr_throttled 0\n'],
])('the periods are those of the slice if the unit has %s', (_name, own) => {
  const read = inSlice({
    [`${SLICE}/a.service/cpu.stat`]: own,
    [`${SLICE}/cpu.stat`]: 'nr_periods 14\nnr_throttled 12\n',
  });
  expect(readPeriods(read)).toEqual({ total: 14, throttled: 12 });
});

test.each([
  [2 ** 64, '400\n', 'max\n', 400],
  [0, 'max\n', '300\n', 300],
  [200, '400\n', '300\n', 200],
  [0, 'max\n', 'max\n', Number.POSITIVE_INFINITY],
])('the memory limit is the lowest of the unit and its slice (%#)', (own, max, high, lowest) => {
  const read = inSlice({ [`${SLICE}/memory.max`]: max, [`${SLICE}/memory.high`]: high });
  expect(readMemoryLimitBytes(own, read)).toBe(lowest);
});

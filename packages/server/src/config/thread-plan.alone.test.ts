import { expect, test } from 'vitest';
import { planThreads } from './thread-plan.ts';

const MACHINE = { cores: 8, memoryLimitBytes: Number.POSITIVE_INFINITY };

test('the automatic setting starts at four cores', () => {
  const counts = [1, 2, 3, 4, 5, 8, 64].map(
    (cores) => planThreads('auto', { ...MACHINE, cores })?.count ?? 0,
  );
  expect(counts).toEqual([0, 0, 0, 2, 3, 4, 4]);
});

test('a number holds whatever the cores', () => {
  expect(planThreads(0, { ...MACHINE, cores: 8 })).toBeNull();
  expect(planThreads(3, { ...MACHINE, cores: 1 })).toEqual({
    count: 3,
    baseCount: 3,
    isOnDemand: false,
  });
});

test('the automatic setting respects a memory limit', () => {
  const counts = [256e6, 512e6, 2e9].map(
    (memoryLimitBytes) => planThreads('auto', { ...MACHINE, memoryLimitBytes })?.count ?? 0,
  );
  expect(counts).toEqual([0, 2, 4]);
});

import { expect, test } from 'vitest';
import { memoryBudget } from './memory.ts';

const NONE = Number.POSITIVE_INFINITY;

test.each([
  ['512MB', 0, 512e6],
  ['1.5GiB', 2e8, 1.5 * 2 ** 30],
  ['512Mi', 0, 2 ** 29],
  ['200000000', 0, 2e8],
  ['0', 2e8, NONE],
  ['', 2e8, 2e8],
  ['', 0, NONE],
  ['', 2 ** 64, NONE],
])('--memory-limit=%s in a container of %d bytes is %d', (text, containerBytes, limitBytes) => {
  expect(memoryBudget(text, containerBytes, 1).limitBytes).toBe(limitBytes);
});

test.each(['lots', '-1GB', '1iB', '512', '0.1', '127MB'])('--memory-limit=%s is refused', (text) => {
  expect(() => memoryBudget(text, 0, 1)).toThrow('--memory-limit must be');
});

test('the shares leave room within the limit', () => {
  const { limitBytes, ...shares } = memoryBudget('512MB', 0, 1);
  expect(Object.values(shares).reduce((sum, bytes) => sum + bytes)).toBeLessThan(0.7 * limitBytes);
});

test('a tiny container still has a cache, and room for the largest request', () => {
  const budget = memoryBudget('', 50e6, 20e6);
  expect(budget.rangeCacheBytes).toBeGreaterThan(0);
  expect(budget.requestBytes).toBeGreaterThan(20e6);
});

import { expect, test } from 'vitest';
import { accountBytes } from './accounts.ts';
import { memoryConfig } from './memory.ts';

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
  expect(memoryConfig(text, containerBytes).limitBytes).toBe(limitBytes);
});

test.each(['lots', '-1GB', '1iB', '512', '0.1', '127MB'])('--memory-limit=%s is refused', (text) => {
  expect(() => memoryConfig(text, 0)).toThrow('--memory-limit must be');
});

test('a tiny container still has a cache, and room for the largest request', () => {
  const sizes = { memoryBytes: 50e6, maxRequestBytes: 20e6 };
  expect(accountBytes('range_cache', sizes)).toBeGreaterThan(0);
  expect(accountBytes('requests', sizes)).toBeGreaterThan(20e6);
});

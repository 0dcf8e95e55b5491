import { expect, test } from 'vitest';
import { hashKey, KeyArena } from './key-arena.ts';

test.each([
  ['key 376099', 'key 588612'],
  ['k380_IdD', 'k380'],
])('%s is not taken for %s, which has the same hash', (...names) => {
  const keys = names.map((name) => Buffer.from(name));
  expect(new Set(keys.map((key) => hashKey(key, 0, key.length))).size).toBe(1);
  const arena = new KeyArena();
  expect(keys.map((key) => arena.findOrAdd(key, 0, key.length))).toEqual([0, 1]);
  expect(keys.map((key) => arena.find(key))).toEqual([0, 1]);
});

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

test('long keys that differ in one byte are told apart, wherever they lie in their buffers', () => {
  const keys = [0, 127, 128, 600, 1_999].map((at) => Buffer.alloc(2_000, 'k').fill('x', at, at + 1));
  const arena = new KeyArena();
  for (const key of keys) arena.add(key);
  const found = keys.map((key) => arena.findOrAdd(Buffer.concat([Buffer.from('abc'), key, key]), 3, 2_003));
  expect(found).toEqual([0, 1, 2, 3, 4]);
  expect(arena.find(Buffer.alloc(2_000, 'k'))).toBe(-1);
});

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { KeyMap } from './key-map.ts';

test.each([1, 20_000])('keys of %d bytes that differ in the last one stay apart', (length) => {
  const key = (last: string) => last.padStart(length, 'k');
  const map = new KeyMap<string>();
  for (const last of 'ab\xffa') map.set(key(last), last);
  map.delete(key('b'));
  expect([...map.values()]).toEqual(['a', '\xff']);
  expect([map.get(key('a')), map.get(key('b'))]).toEqual(['a', undefined]);
});

test('holds what a Map holds, while keys come and go', async () => {
  const change = fc.tuple(fc.boolean(), fc.array(fc.nat(60), { maxLength: 100, size: 'max' }));
  await fc.assert(
    fc.property(fc.array(change), (changes) => {
      const [map, model] = [new KeyMap<number>(), new Map<string, number>()];
      for (const [isSet, keys] of changes) {
        for (const one of [map, model])
          for (const key of keys) isSet ? one.set(`${key}`, key) : one.delete(`${key}`);
        expect([map.size, ...[...map.values()].sort()]).toEqual([model.size, ...[...model.values()].sort()]);
      }
    }),
  );
});

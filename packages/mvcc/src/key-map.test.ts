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

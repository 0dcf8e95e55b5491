import { expect, test } from 'vitest';
import { Harness } from '../../test/model/harness.ts';
import { put } from '../../test/snapshot/stores.ts';

test('each version of a long history is found, wherever it stands in its revision', () => {
  const { store } = new Harness({});
  const versions = Array.from({ length: 100 }, (_, at) => 1 + at);
  for (const version of versions) {
    const others = [...'abc'.slice(version % 4)].map((other) => [other, '']);
    put(store, { ...Object.fromEntries(others), key: `${version}` });
  }
  const found = versions.map((version) => store.getAt(Buffer.from('key'), 1 + version)!.value);
  expect(found.map((value) => Number(Buffer.from(value)))).toEqual(versions);
});

test('releasing memory uncovers no outdated head in a cache', () => {
  const harness = new Harness({ headCacheEntries: 2 });
  const { store } = harness;
  // The first layer is too large to stay active, and the second is not.
  for (const entries of [{ a: '', b: '', c: '' }, { a: '' }]) {
    put(store, entries);
    store.flushHeads(() => {});
    harness.settle();
  }
  store.releaseMemory();
  expect(store.get(Buffer.from('a'))!.version).toBe(2);
});

test("a search for a range's events that gives up in the last key returns none of them", () => {
  const { store } = new Harness({});
  for (let version = 1; version <= 50; version++) put(store, { key: '' });
  expect(store.readEventsOf([{ key: Buffer.from('k'), end: Buffer.from('l') }], 1, 100)).toBeNull();
});

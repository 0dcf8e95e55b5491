import { expect, onTestFinished, test, vi } from 'vitest';
import { Harness, TINY } from '../../test/model/harness.ts';
import { put } from '../../test/snapshot/stores.ts';
import { Records } from '../records/records.ts';

test('a search of the index gives up at its cost, and on a slow disk', () => {
  const harness = new Harness({ ...TINY, flushBytes: 1 << 20, headLagRecords: 1_000 });
  const { store } = harness;
  for (let version = 0; version < 100; version++) put(store, { key: '' });
  const search = (maxCost: number) =>
    store.readEventsOf([{ key: Buffer.from('key'), end: null }], 2, maxCost);
  expect(search(1_000)).toHaveLength(100);
  expect(store.readEventsOf([{ key: Buffer.from('key'), end: null }], 0, 1_000)).toHaveLength(100);
  expect(search(100)).toBeNull();
  const peek = Records.prototype.peek;
  const slow = vi.spyOn(Records.prototype, 'peek').mockImplementation(function (this: Records, ...at) {
    harness.nowMs += 5;
    return peek.apply(this, at);
  });
  onTestFinished(() => slow.mockRestore());
  expect(search(1_000)).toBeNull();
  expect(slow.mock.calls.length).toBeLessThan(10);
});

test('quiet keys cost a search by their length', () => {
  const { store } = new Harness({ ...TINY, headEntries: 100, headLagRecords: 1_000 });
  for (const name of ['a', 'b'.repeat(10_000)])
    put(store, Object.fromEntries(Array.from({ length: 20 }, (_, key) => [name + key, ''])));
  const search = (key: string, end: string) =>
    store.readEventsOf([{ key: Buffer.from(key), end: Buffer.from(end) }], store.revision + 1, 100);
  expect([search('a', 'b'), search('b', 'c')]).toEqual([[], null]);
});

test('a revision larger than one read is given whole by a later one', () => {
  const { store } = new Harness();
  put(store, { first: '' });
  put(store, { a: '', b: '', c: '' });
  const unfinished = { events: [] };
  const read = (from: number) => {
    const { batches, next } = store.readEvents(from, 1, unfinished);
    return [batches.map(({ events }) => events.map(({ key }) => Buffer.from(key)).join()), next];
  };
  expect(read(3)).toEqual([[], 3]);
  // What was begun does not belong to a read from elsewhere.
  expect(read(2)).toEqual([['first'], 3]);
  expect([read(3), read(3), read(3)]).toEqual([
    [[], 3],
    [[], 3],
    [['a,b,c'], 4],
  ]);
});

import { expect, test } from 'vitest';
import { Harness } from '../../test/model/harness.ts';
import { put } from '../../test/snapshot/stores.ts';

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

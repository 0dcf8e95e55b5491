/** What the model test, which compares the results, does not see. */
import { beforeEach, describe, expect, test, vi } from 'vitest';
import { Harness, TINY } from '../test/model/harness.ts';
import { carry, open, put, settled } from '../test/snapshot/stores.ts';
import { memoryBackend } from './backend/memory.ts';
import { HeadLayer } from './memtable/head-layer.ts';
import { Records } from './read/records.ts';
import type { MvccStore } from './store.ts';
import { type KeyRecord, StoreBusyError, type WriteTransaction } from './types.ts';

const MIN_KEYS = 100;
const KEYS = Array.from({ length: 1_000 }, (_, number) => `k${1_000 + number}`);
const LEASE = 7n;
const rangeOf = (count: number) => ({ key: Buffer.from('k'), end: Buffer.from(`k${1_000 + count}`) });
const deleteAll = (transaction: WriteTransaction): void => void transaction.deleteRange(rangeOf(KEYS.length));

function fill(store: MvccStore): void {
  put(store, Object.fromEntries(KEYS.map((key) => [key, 'value'])), LEASE);
}

function prepare(store: MvccStore, remove = deleteAll): void {
  const transaction = store.begin(store.appliedIndex + 1, 1);
  expect(() => remove(transaction)).toThrow(StoreBusyError);
  transaction.abort();
}

describe('turn by turn', () => {
  let harness: Harness;
  let store: MvccStore;
  const count = () => store.rangeSync({ ...rangeOf(KEYS.length), revision: 0, limit: 1 }).count;

  beforeEach(() => {
    harness = new Harness({ ...TINY, headPartEntries: 500, preparedDeleteKeys: MIN_KEYS });
    store = harness.store;
    fill(store);
    return () => vi.restoreAllMocks();
  });

  test.each([
    ['a range', deleteAll],
    ['a lease', (transaction: WriteTransaction) => transaction.deleteLeased(LEASE)],
  ])('a few keys of %s are deleted in each, and reads see none of it', (_, remove) => {
    const deletions = vi.spyOn(HeadLayer.prototype, 'set');
    prepare(store, remove);
    const transaction = harness.begin(2, () => {
      expect(deletions.mock.calls.length).toBeLessThanOrEqual(MIN_KEYS / 10);
      expect([count(), store.revision]).toEqual([KEYS.length, 2]);
      deletions.mockClear();
    });
    remove(transaction);
    expect(deletions).not.toHaveBeenCalled();
    expect(transaction.commit()!.events.map(({ key }) => Buffer.from(key).toString())).toEqual(KEYS);
    expect([count(), store.revision]).toEqual([0, 3]);
  });

  test('the deleted records are loaded beforehand, a few in each turn and no more than fit', () => {
    const large = 'v'.repeat(4.5 * 1024 * 1024);
    harness.settle();
    put(store, Object.fromEntries(KEYS.slice(0, 6).map((key) => [key, large])));
    harness.settle();
    const loads = vi.spyOn(Records.prototype, 'frame');
    const deleted: KeyRecord[] = [];
    const remove = (transaction: WriteTransaction) =>
      void transaction.deleteRange(rangeOf(KEYS.length), deleted, 5 * large.length);
    prepare(store, remove);
    const totals = new Set([0]);
    remove(harness.begin(3, () => totals.add(loads.mock.calls.length)));
    expect([...totals]).toEqual([0, 2, 4, 5]);
    expect(deleted.map(({ key }) => Buffer.from(key).toString())).toEqual(KEYS);
    expect(loads).toHaveBeenCalledTimes(KEYS.length);
  });

  test('it is prepared again if the deleted records are wanted after all', () => {
    const deleted: KeyRecord[] = [];
    const remove = (transaction: WriteTransaction) => void transaction.deleteRange(rangeOf(500), deleted);
    prepare(store, (transaction) => void transaction.deleteRange(rangeOf(500)));
    harness.settle();
    prepare(store, remove);
    remove(harness.begin(2));
    expect(deleted).toHaveLength(500);
  });

  test('a smaller delete, and one that follows another change, need no second attempt', () => {
    harness.settle();
    const transaction = store.begin(2, 1);
    expect(transaction.deleteRange(rangeOf(MIN_KEYS - 1))).toBe(MIN_KEYS - 1);
    deleteAll(transaction);
    expect(transaction.changeCount).toBe(KEYS.length);
  });

  test('its events, and those of later changes, outlast the memtable', () => {
    prepare(store);
    const transaction = harness.begin(2);
    deleteAll(transaction);
    transaction.put(Buffer.from('large'), Buffer.alloc(300_000), 0n);
    transaction.put(Buffer.from('small'), Buffer.alloc(1), 0n);
    const { events, lastingBytes } = transaction.commit()!;
    harness.settle();
    store.releaseMemory();
    expect(events.map(({ record }) => Buffer.from(record.key).toString())).toEqual([
      ...KEYS,
      'large',
      'small',
    ]);
    expect(events.reduce((sum, { encoded }) => sum + encoded.length, 0)).toBe(lastingBytes);
  });

  test('it is not used for other keys, or after another commit', () => {
    prepare(store);
    harness.settle();
    prepare(store, (transaction) => void transaction.deleteRange(rangeOf(500)));
    harness.settle();
    put(store, { k: 'value' });
    prepare(store, (transaction) => void transaction.deleteRange(rangeOf(500)));
    expect(harness.begin(3).deleteRange(rangeOf(500))).toBe(501);
  });

  test('no outdated head of another key comes back from a cache', () => {
    harness.settle();
    put(store, { k1999: 'newer' });
    prepare(store, (transaction) => void transaction.deleteRange(rangeOf(500)));
    const transaction = harness.begin(3);
    transaction.deleteRange(rangeOf(500));
    expect(transaction.get(Buffer.from('k1999'))!.version).toBe(2);
  });

  test('an error in it stops the store', () => {
    const damage = new Error('damage');
    prepare(store);
    vi.spyOn(HeadLayer.prototype, 'set').mockImplementation(() => {
      throw damage;
    });
    harness.settle();
    expect(harness.fatal).toBe(damage);
    expect(() => store.begin(2, 1)).toThrow(damage);
  });
});

describe('it is given up', () => {
  /** It deletes one key in a turn, which lasts longer than anything else here. */
  function preparing(): MvccStore {
    const store = open({ backend: memoryBackend() }, { limits: { preparedDeleteKeys: 2 } });
    fill(store);
    prepare(store);
    return store;
  }

  test('for a snapshot', async () => {
    const store = preparing();
    const other = open({ backend: memoryBackend() });
    for (const key of ['a', 'b']) put(other, { [key]: 'value' });
    await carry(other, store);
    const transaction = store.begin(3, 1);
    expect(transaction.deleteRange(rangeOf(KEYS.length))).toBe(0);
    transaction.abort();
    await Promise.all([store.close(), other.close()]);
  });

  test('when the store closes', async () => {
    const store = preparing();
    await store.close();
    const deletions = vi.spyOn(HeadLayer.prototype, 'set');
    await settled((done) => setImmediate(done, null));
    expect(deletions).not.toHaveBeenCalled();
    deletions.mockRestore();
  });
});

import { expect, onTestFinished, test, vi } from 'vitest';
import { Harness } from '../../test/model/harness.ts';
import { put, remove } from '../../test/snapshot/stores.ts';
import { HeadLayer } from './head-layer.ts';

const LEASE = 7n;

function withKeys(count: number) {
  const { store } = new Harness({});
  for (let key = 0; key < count; key++) put(store, { [key]: '' }, LEASE);
  return store;
}

test('keys that have left a lease are passed once, and can come back', () => {
  const store = withKeys(100);
  for (let key = 0; key < 100; key++) if (key !== 50) remove(store, `${key}`);
  expect(store.leaseKeys(LEASE)).toHaveLength(1);
  put(store, { 7: '' }, LEASE);
  const visits = vi.spyOn(HeadLayer.prototype, 'lease');
  onTestFinished(() => visits.mockRestore());
  expect(store.leaseKeys(LEASE).map((key) => `${Buffer.from(key)}`)).toEqual(['50', '7']);
  expect(visits).toHaveBeenCalledTimes(2);
});

test.each([3, 100])('all of %i are back when their deletion is aborted after a scan', (count) => {
  const store = withKeys(count);
  const transaction = store.begin(store.appliedIndex + 1, 3);
  transaction.deleteRange({ key: Buffer.of(0), end: Buffer.of(0) });
  expect(store.leaseKeys(LEASE)).toEqual([]);
  transaction.abort();
  expect(store.leaseKeys(LEASE)).toHaveLength(count);
});

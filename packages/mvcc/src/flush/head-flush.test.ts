import { expect, test } from 'vitest';
import { Harness, TINY } from '../../test/model/harness.ts';
import { readManifest } from '../format/state.ts';
import type { WriteTransaction } from '../types.ts';

/** How many of a store's keys have to change before their heads are flushed. */
function changesUntilFlush(keys: number, headCacheEntries: number): number {
  const harness = new Harness({ ...TINY, headEntries: 10, headLagRecords: 1_000, headCacheEntries });
  const put = (...numbers: number[]) => {
    const transaction = harness.begin(harness.store.appliedIndex + 1);
    for (const number of numbers) transaction.put(Buffer.from(`key ${number}`), Buffer.of(), 0n);
    transaction.commit();
    harness.settle();
  };
  const watermark = () => readManifest(harness.backend.openReader()).watermark;
  put(...Array(keys).keys());
  const filled = watermark();
  let changes = 0;
  while (watermark() === filled && changes < keys) put(changes++);
  return changes;
}

test.each([
  { keys: 15, cached: 100, changes: 10 },
  { keys: 90, cached: 100, changes: 30 },
  { keys: 90, cached: 50, changes: 10 },
])('of $keys keys, with a cache for $cached, $changes changes are flushed together', (row) => {
  expect(changesUntilFlush(row.keys, row.cached)).toBe(row.changes);
});

test.each([
  { deleted: 40, headEntries: 10, isPurged: true },
  { deleted: 40, headEntries: 100, isPurged: true },
  { deleted: 20, headEntries: 10, isPurged: false },
])('reads of 50 keys of which $deleted are deleted, flushed by $headEntries: purged $isPurged', (row) => {
  const harness = new Harness({ ...TINY, headEntries: row.headEntries, headLagRecords: 1_000 });
  const { store } = harness;
  const key = (number: number) => Buffer.from(`key ${100 + number}`);
  const write = (count: number, change: (transaction: WriteTransaction, key: Buffer) => void) => {
    const transaction = harness.begin(store.appliedIndex + 1);
    for (let i = 0; i < count; i++) change(transaction, key(i));
    transaction.commit();
    harness.settle();
  };
  const entriesAfterReads = (reads: number) => {
    for (let i = 0; i < reads; i++)
      expect(store.keyBytes({ key: key(0), end: key(50) })).toBe(key(0).length * (50 - row.deleted));
    harness.settle();
    return readManifest(harness.backend.openReader()).trees.live.reduce((sum, run) => sum + run.entries, 0);
  };
  write(200, (transaction, key) => transaction.put(key, Buffer.of(), 0n));
  write(row.deleted, (transaction, key) => transaction.deleteRange({ key, end: null }));
  const before = entriesAfterReads(100);
  expect(before).toBeGreaterThanOrEqual(200);
  expect(entriesAfterReads(200)).toBe(row.isPurged ? 200 - row.deleted : before);
  expect(store.getAt(key(0), store.revision - 1)).not.toBeNull();
});

import { expect, test } from 'vitest';
import { Harness, TINY } from '../../test/model/harness.ts';
import { readManifest } from '../rows/state.ts';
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

/** A store of 200 keys, of which the first 50 are read. */
function sparseStore(headEntries: number) {
  const harness = new Harness({ ...TINY, headEntries, headLagRecords: 1_000 });
  const key = (number: number) => Buffer.from(`key ${100 + number}`);
  const write = (count: number, change: (transaction: WriteTransaction, key: Buffer) => void) => {
    const transaction = harness.begin(harness.store.appliedIndex + 1);
    for (let i = 0; i < count; i++) change(transaction, key(i));
    transaction.commit();
    harness.settle();
  };
  write(200, (transaction, key) => transaction.put(key, Buffer.of(), 0n));
  return {
    harness,
    deleteFirst: (count: number) =>
      write(count, (transaction, key) => transaction.deleteRange({ key, end: null })),
    entriesAfterReads(reads: number): number {
      for (let i = 0; i < reads; i++) harness.store.keyBytes({ key: key(0), end: key(50) });
      harness.settle();
      return readManifest(harness.backend.openReader()).trees.live.reduce((sum, run) => sum + run.entries, 0);
    },
  };
}

test.each([
  ['flushed', 10, 240, 40],
  ['unflushed', 100, 200, 100],
])('reads that keep passing %s deletions have them purged', (_, headEntries, entries, reads) => {
  const { harness, deleteFirst, entriesAfterReads } = sparseStore(headEntries);
  deleteFirst(40);
  expect(entriesAfterReads(reads)).toBe(entries);
  expect(entriesAfterReads(reads)).toBe(160);
  expect(harness.store.getAt(Buffer.from('key 100'), harness.store.revision - 1)).not.toBeNull();
});

test('so do reads that keep searching several runs', () => {
  const { deleteFirst, entriesAfterReads } = sparseStore(10);
  deleteFirst(20);
  expect(entriesAfterReads(50)).toBe(220);
  expect(entriesAfterReads(50)).toBe(180);
});

test('but not those of one run where most keys are live', () => {
  const { deleteFirst, entriesAfterReads } = sparseStore(100);
  deleteFirst(20);
  expect(entriesAfterReads(500)).toBe(200);
});

test('nor twice in a minute', () => {
  const { harness, deleteFirst, entriesAfterReads } = sparseStore(10);
  deleteFirst(40);
  entriesAfterReads(200);
  deleteFirst(50);
  expect(entriesAfterReads(500)).toBe(170);
  harness.nowMs += 60_000;
  expect(entriesAfterReads(1)).toBe(150);
});

test.each<[string, (harness: Harness) => unknown]>([
  ['the file has no room', (harness) => Object.assign(harness, { mayGrow: false })],
  ['the file is being defragmented', ({ store }) => store.defragment(() => {})],
])('nor while %s', (_, hinder) => {
  const { harness, deleteFirst, entriesAfterReads } = sparseStore(10);
  deleteFirst(40);
  hinder(harness);
  expect(entriesAfterReads(200)).toBe(240);
  harness.mayGrow = true;
  harness.nowMs += 60_000;
  expect(entriesAfterReads(200)).toBe(160);
});

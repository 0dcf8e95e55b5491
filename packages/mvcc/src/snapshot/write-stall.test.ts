import { expect, test } from 'vitest';
import { Harness } from '../../test/model/harness.ts';
import { compact, put } from '../../test/snapshot/stores.ts';
import type { StoreSnapshot } from '../snapshot-types.ts';
import { WriteStall } from './write-stall.ts';

const MIB = 1 << 20;

test.each([
  { name: 'keeps pace', bytesPerMs: 2 * MIB, pausedShare: 0 },
  { name: 'is outpaced', bytesPerMs: 100_000, pausedShare: 0.8 },
  { name: 'has a slow receiver', bytesPerMs: 3_000, pausedShare: 0.1 },
  { name: 'hangs', bytesPerMs: 0, pausedShare: 0 },
])('beside a snapshot that $name, writes pause for $pausedShare of the time', (row) => {
  let nowMs = 0;
  let pausedMs = 0;
  const stall = new WriteStall(() => nowMs);
  while (nowMs < 10_000) {
    stall.addWritten(MIB);
    const pauseMs = stall.takePauseMs();
    pausedMs += pauseMs;
    nowMs += 1 + pauseMs;
    stall.addRead((1 + pauseMs) * row.bytesPerMs);
  }
  expect(pausedMs / nowMs).toBeCloseTo(row.pausedShare, 1);
});

test.each([
  { isCompacted: true, isClosed: false, pauseMs: 32 },
  { isCompacted: false, isClosed: false, pauseMs: 0 },
  { isCompacted: true, isClosed: true, pauseMs: 0 },
])('a store asks for pauses only while a snapshot holds up removal: %o', (row) => {
  const harness = new Harness({});
  const { store } = harness;
  put(store, { key: 'x'.repeat(MIB) });
  let snapshot!: StoreSnapshot;
  store.openSnapshot((_error, opened) => {
    snapshot = opened!;
  });
  harness.settle();
  if (row.isCompacted) compact(store, store.revision);
  harness.settle();
  put(store, { key: 'x'.repeat(33 * MIB) });
  snapshot.readRecords(1);
  if (row.isClosed) snapshot.close();
  expect(store.takePauseMs()).toBe(row.pauseMs);
});

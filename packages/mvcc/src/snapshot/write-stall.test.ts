import { expect, test } from 'vitest';
import { Harness } from '../../test/model/harness.ts';
import { compact, put } from '../../test/snapshot/stores.ts';
import { StoreBusyError } from '../types.ts';
import type { StoreSnapshot } from './types.ts';
import { WriteStall } from './write-stall.ts';

const MIB = 1 << 20;

test.each([
  { name: 'keeps pace', readEveryMs: 1, readBytes: 2 * MIB, pausedShare: 0 },
  { name: 'is outpaced', readEveryMs: 1, readBytes: 1_000, pausedShare: 0.8 },
  { name: 'has a slow receiver', readEveryMs: 300, readBytes: MIB, pausedShare: 0.1 },
  { name: 'hangs', readEveryMs: 1e9, readBytes: 0, pausedShare: 0 },
])('beside a snapshot that $name, writes pause for $pausedShare of the time', (row) => {
  let nowMs = 0;
  let pausedMs = 0;
  const stall = new WriteStall(() => nowMs);
  for (; nowMs < 10_000; nowMs++) {
    if (nowMs % row.readEveryMs === 0) stall.addRead(row.readBytes);
    if (stall.holds()) pausedMs++;
    else stall.addWritten(MIB);
  }
  expect(pausedMs / nowMs).toBeCloseTo(row.pausedShare, 1);
});

test('a store pauses writes only while an open snapshot holds up removal', () => {
  const harness = new Harness({});
  const { store } = harness;
  const write = () => put(store, { small: 'x' });
  write();
  let snapshot!: StoreSnapshot;
  store.openSnapshot((_error, opened) => {
    snapshot = opened!;
  });
  const outpace = (): void => {
    harness.settle();
    put(store, { large: 'x'.repeat(33 * MIB) });
    harness.settle();
    snapshot.readRecords(1);
  };
  outpace();
  write();
  compact(store, store.revision);
  outpace();
  expect(write).toThrow(StoreBusyError);
  snapshot.close();
  write();
});

import { expect, test } from 'vitest';
import { memoryBackend } from '../backend/memory.ts';
import { openStore } from '../store.ts';

const KEYS = 50;
const SLICE_RECORDS = 10;
const TURNS = 200;

/** Overwrites all keys and compacts in each turn. Returns how many records each job has removed. */
function removedBesideBulkWrites(commitMs: number): number[] {
  const turn: (() => void)[] = [];
  const removed: number[] = [];
  let nowMs = 0;
  const store = openStore({
    storage: { backend: memoryBackend() },
    monotonicMs: () => nowMs,
    afterPoll: (callback) => turn.push(callback),
    limits: { removeSliceRecords: SLICE_RECORDS, repackBytes: Number.POSITIVE_INFINITY },
    onCompaction: ({ records }) => removed.push(records),
    failpoint(name) {
      if (name === 'mvccAfterRemoveCommit') nowMs += commitMs;
    },
  });
  for (let index = 1; index <= TURNS; index++) {
    const transaction = store.begin(index, 1);
    transaction.compact(store.revision);
    for (let key = 0; key < KEYS; key++) transaction.put(Uint8Array.of(key), Uint8Array.of(1), 0n);
    transaction.commit();
    for (const callback of turn.splice(0)) callback();
  }
  return removed;
}

test.each([1, 15])('with commits of %d ms, removal keeps up with flushes of many slices', (commitMs) => {
  const removed = removedBesideBulkWrites(commitMs).reduce((sum, records) => sum + records);
  expect(removed / (KEYS * TURNS)).toBeGreaterThan(0.8);
});

test('on a slow disk a flush still waits for only one slice', () => {
  expect(Math.max(...removedBesideBulkWrites(500))).toBe(SLICE_RECORDS);
});

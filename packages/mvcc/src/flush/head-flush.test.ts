import { expect, test } from 'vitest';
import { Harness, TINY } from '../../test/model/harness.ts';
import { readManifest } from '../rows/state.ts';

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

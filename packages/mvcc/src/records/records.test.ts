import { expect, test, vi } from 'vitest';
import { Harness } from '../../test/model/harness.ts';
import { put } from '../../test/snapshot/stores.ts';
import { RecordSegment } from '../memtable/record-segment.ts';

test.each([{ key: 'value' }, {}])('flushes of only %j do not pile up in the cache', (entries) => {
  const harness = new Harness({});
  const free = vi.spyOn(RecordSegment.prototype, 'free');
  for (let second = 0; second < 200; second++) {
    put(harness.store, entries as Record<string, string>);
    harness.store.flush(() => {});
    harness.settle();
  }
  expect(free.mock.calls.length).toBeGreaterThan(180);
  free.mockRestore();
});

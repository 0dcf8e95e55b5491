import { expect, test, vi } from 'vitest';
import { Harness } from '../../test/model/harness.ts';
import { asked, carry, compact, open, put, settled, sourceOf } from '../../test/snapshot/stores.ts';
import { memoryBackend } from '../backend/memory.ts';
import type { Callback } from '../callbacks.ts';
import type { StoreSnapshot } from '../snapshot-types.ts';
import { ReadCancelledError } from '../types.ts';

test('compacted records that are not removed yet are passed in slices, and do not end a snapshot', async () => {
  const store = open({ backend: memoryBackend() }, { limits: { sliceMs: 0 } });
  const copy = open({ backend: memoryBackend() });
  for (let version = 1; version <= 1_000; version++) put(store, { key: `${version}` });
  const holdsUpRemoval = await sourceOf(store);
  compact(store, store.revision);

  const snapshot = (await asked<StoreSnapshot>((done) => store.openSnapshot(done)))!;
  expect(snapshot.visitRecords(1 << 20, () => expect.unreachable())).toBe(false);
  expect(snapshot.readRecords(1 << 20)).toHaveLength(1);
  await carry(store, copy);
  expect(copy.get(Buffer.from('key'))?.version).toBe(1_000);
  for (const each of [snapshot, holdsUpRemoval, store, copy]) await each.close();
});

test('opening ends when its caller has gone, and holds up no compaction', async () => {
  const store = open({ backend: memoryBackend() });
  for (const value of ['old', 'new']) put(store, { key: value });
  const opening = asked<StoreSnapshot>((done) => store.openSnapshot(done, { cancelled: true }));
  await expect(opening).rejects.toThrow(ReadCancelledError);
  compact(store, store.revision);
  await settled((done) => store.whenCompacted(store.revision, done));
  await store.close();
});

test('its meta rows are all of one entry, although flushes go on while they are copied in slices', () => {
  const harness = new Harness({ sliceMs: 0 });
  const { store } = harness;
  const keys = Array.from({ length: 500 }, (_, row) => Buffer.from(`${row}`));
  const rewriteRows = (): void => {
    const index = store.appliedIndex + 1;
    const transaction = store.begin(index, 1);
    for (const key of keys) transaction.putMeta('t', key, Buffer.of(index));
    transaction.commit();
    // At first the next flush begins before the snapshot hears of the last one.
    store.flush(index < 4 ? rewriteRows : () => {});
    if (index >= 4 && index < 10) harness.turns.push(rewriteRows);
  };
  rewriteRows();
  const opened = vi.fn<Callback<StoreSnapshot>>();
  store.openSnapshot(opened);
  harness.settle();
  const snapshot = opened.mock.lastCall![1]!;
  expect(snapshot.appliedIndex).toBeLessThan(9);
  expect(Array.from(snapshot.metaRows('t'), ({ value }) => value[0])).toEqual(
    keys.map(() => snapshot.appliedIndex),
  );
});

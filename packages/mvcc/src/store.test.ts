/** What the store refuses. The model test asks only for what a healthy store with room can do. */
import { expect, test } from 'vitest';
import { Harness } from '../test/model/harness.ts';
import { carry, compact, open, put } from '../test/snapshot/stores.ts';
import { memoryBackend } from './backend/memory.ts';
import { emptyManifest, FORMAT, readApplied, writeApplied, writeManifest } from './rows/state.ts';
import { CompactedError, StoreBusyError } from './types.ts';

test.each([
  ['records', { memtableBytes: 1_000, flushBytes: 100 }],
  ['heads', { headEntries: 5 }],
])('%s do not pile up in memory while the disk is late', (_, limits) => {
  const harness = new Harness(limits);
  const write = (): void => {
    for (let key = 0; key < 100; key++) put(harness.store, { [key]: 'value' });
  };
  expect(write).toThrow(StoreBusyError);
  harness.settle();
  put(harness.store, { key: 'there is room again' });
});

test('the version before a record is not reported as missing once it is compacted', () => {
  const { store } = new Harness();
  for (const value of ['old', 'new']) put(store, { key: value });
  const record = store.get(Buffer.from('key'))!;
  compact(store, record.modRevision - 1);
  expect(store.getBefore(record)?.version).toBe(1);
  compact(store, record.modRevision);
  expect(() => store.getBefore(record)).toThrow(CompactedError);
});

test.each([
  ['revision', { revision: 2, compacted: 2 }],
  ['compact revision', { revision: 3, compacted: 1 }],
])('a snapshot of a later entry must not take the %s back', async (_, { revision, compacted }) => {
  const [from, to] = [open({ backend: memoryBackend() }), open({ backend: memoryBackend() })];
  while (to.revision < 3) put(to, { key: 'value' });
  compact(to, 2);
  while (from.revision < revision) put(from, { key: 'value' });
  compact(from, compacted);
  while (from.appliedIndex <= to.appliedIndex) put(from, {});
  await expect(carry(from, to)).rejects.toThrow('an earlier revision');
  await Promise.all([from.close(), to.close()]);
});

test('a file of a later format is not opened', () => {
  const backend = memoryBackend();
  backend.openWriter().write((file) => writeApplied(file, { ...readApplied(file), format: FORMAT + 1 }));
  expect(() => open({ backend: backend.reopen() })).toThrow(`has format ${FORMAT + 1}`);
});

test('nor is one whose index is ahead of its records', () => {
  const backend = memoryBackend();
  backend.openWriter().write((file) => writeManifest(file, { ...emptyManifest(), watermark: 2 }));
  expect(() => open({ backend: backend.reopen() })).toThrow('heads are newer');
});

import { expect, onTestFinished, test } from 'vitest';
import { memoryBackend } from '../backend/memory.ts';
import { openStore } from '../store.ts';

const ALL = { key: Uint8Array.of(0), end: Uint8Array.of(0) };
const KEYS = Array.from({ length: 1_000 }, (_, number) => Buffer.from(`k${number}`));

test('an abort restores every key of a large transaction, and none of the one before', () => {
  const store = openStore({
    storage: { backend: memoryBackend() },
    monotonicMs: () => 0,
    afterPoll: (callback) => void setImmediate(callback),
  });
  onTestFinished(() => store.close());
  const records = () => store.rangeSync({ ...ALL, revision: 0, limit: 0 }).records.map((one) => one.encoded);

  const first = store.begin(1, 1);
  for (const key of KEYS) first.put(key, key, 7n);
  expect(first.deleteRange({ key: Buffer.from('k1'), end: Buffer.from('k2') })).toBe(111);
  first.commit();
  const before = records();

  const aborted = store.begin(2, 1);
  expect(aborted.deleteRange(ALL)).toBe(889);
  for (const key of [...KEYS, Buffer.from('new')]) aborted.put(key, Buffer.from('other'), 0n);
  aborted.abort();

  expect(records()).toEqual(before);
  expect(store.leaseKeys(7n)).toHaveLength(889);
});

import { expect, test, vi } from 'vitest';
import { Harness } from '../../test/model/harness.ts';
import { compact, put } from '../../test/snapshot/stores.ts';
import { memoryBackend } from '../backend/memory.ts';
import { openStore } from '../store.ts';
import type { WriteTransaction } from '../types.ts';

test('sem-185 the hash at a negative revision is that of no record, also when the records are on disk', () => {
  const turns: (() => void)[] = [];
  const store = openStore({
    storage: { backend: memoryBackend() },
    monotonicMs: () => 0,
    afterPoll: (callback) => turns.push(callback),
    limits: { recordCacheBytes: 0 },
  });
  const transaction = store.begin(1, 1);
  transaction.put(Buffer.from('a'), Buffer.from('v'), 0n);
  transaction.commit();
  let flushed = false;
  store.flush(() => {
    flushed = true;
  });
  while (!flushed) turns.shift()!();

  const hashAt = (revision: number): number => {
    let hash = -1;
    store.hashKv(revision, (error, result) => {
      expect(error).toBeNull();
      hash = result!.hash;
    });
    return hash;
  };
  const none = hashAt(1);
  expect(hashAt(2)).not.toBe(none);
  for (const revision of [-1, -2, -5, Number.MIN_SAFE_INTEGER]) expect(hashAt(revision)).toBe(none);
});

test.each([0, 1_001])('a hash at %i starts again if it holds up a compaction for too long', (revision) => {
  const turns: (() => void)[] = [];
  let nowMs = 0;
  const store = openStore({
    storage: { backend: memoryBackend() },
    monotonicMs: () => nowMs++,
    limits: { overtakenReadMs: 0 },
    afterPoll: (callback) => turns.push(callback),
  });
  const apply = (write: (transaction: WriteTransaction) => void): void => {
    const transaction = store.begin(store.appliedIndex + 1, 1);
    write(transaction);
    transaction.commit();
  };
  const put = (key: string) =>
    apply((transaction) => transaction.put(Buffer.from(key), Buffer.from('v'), 0n));
  for (let n = 0; n < 1_000; n++) put(`k${n}`);

  const done = vi.fn();
  store.hashKv(revision, done);
  apply((transaction) => transaction.compact(store.revision));
  while (done.mock.calls.length === 0) turns.shift()!();
  expect(done).toHaveBeenCalledWith(null, expect.objectContaining({ compactRevision: 1_001 }));
});

test('a hash is the same however often it runs out of time', () => {
  const keys = (prefix: string) =>
    Object.fromEntries(Array.from({ length: 600 }, (_, key) => [`${prefix}${key}`, '']));
  const [hurried, calm] = [0, 1e9].map((sliceMs) => {
    const harness = new Harness({ sliceMs });
    const { store } = harness;
    put(store, keys('old'));
    compact(store, 2);
    put(store, keys('old'));
    // The search for a key that was live at revision 3 has to pass these.
    put(store, keys('new'));
    const done = vi.fn();
    store.hashKv(3, done);
    harness.settle();
    return done.mock.calls;
  });
  expect(hurried).toEqual(calm);
});

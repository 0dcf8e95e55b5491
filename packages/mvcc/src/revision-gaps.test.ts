import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { memoryBackend } from './backend/memory.ts';
import { openStore } from './store.ts';
import { CompactedError, type Store, type WriteTransaction } from './types.ts';

const KEY = Buffer.from('k');

function apply(store: Store, work: (transaction: WriteTransaction) => void): void {
  const transaction = store.begin(store.appliedIndex + 1, 1);
  work(transaction);
  transaction.commit();
}

test('skipped revisions cannot be read and do not count, also when a crash replays the records around them', async () => {
  const backend = memoryBackend();
  const options = { monotonicMs: () => 0, afterPoll: setImmediate };
  const store = openStore({ ...options, storage: { backend } });
  const put = (transaction: WriteTransaction) => transaction.put(KEY, KEY, 0n);
  for (const work of [put, put, 100, put, 200, 300, put, 400])
    apply(store, typeof work === 'number' ? (transaction) => transaction.skipTo(work) : work);
  await promisify(store.flush.bind(store))();

  for (const each of [store, openStore({ ...options, storage: { backend: backend.reopen() } })]) {
    expect(each.revision).toBe(400);
    const readable = [2, 3, 100, 101, 200, 300, 301, 400];
    expect(readable.map((at) => each.getAt(KEY, at)?.modRevision)).toEqual([
      2, 3, 3, 101, 101, 101, 301, 301,
    ]);
    for (const at of [4, 99, 102, 201, 399]) expect(() => each.getAt(KEY, at)).toThrow(CompactedError);
    expect([1, 2, 3, 4].map((count) => each.gaps.before(400, count))).toEqual([300, 100, 2, 1]);
  }
});

import { promisify } from 'node:util';
import { expect, test, vi } from 'vitest';
import type { Backend, BackendTransaction } from '../src/backend/backend.ts';
import { memoryBackend } from '../src/backend/memory.ts';
import { openStore } from '../src/index.ts';

const KEYS = 500;

/** Calls `onRead` for each row that the writer reads. */
function watchReads(backend: Backend, onRead: () => void): void {
  const writer = backend.openWriter();
  const watched = (transaction: BackendTransaction): BackendTransaction =>
    Object.assign(Object.create(transaction), {
      get: (...row: Parameters<BackendTransaction['get']>) => {
        onRead();
        return transaction.get(...row);
      },
      scan: (...[table, range, visit]: Parameters<BackendTransaction['scan']>) =>
        transaction.scan(table, range, (...row) => {
          onRead();
          return visit(...row);
        }),
    });
  vi.spyOn(backend, 'openWriter').mockReturnValue({
    write: (work) => writer.write((transaction) => work(watched(transaction))),
    close: () => writer.close(),
  });
}

test('removal lets flushes through in time, even if each record takes a disk read', async () => {
  const backend = memoryBackend();
  let nowMs = 0;
  watchReads(backend, () => nowMs++);
  const jobsMs: number[] = [];
  let removed = 0;
  const store = openStore({
    storage: { backend },
    monotonicMs: () => nowMs,
    afterPoll: setImmediate,
    onCompaction({ sliceMs, records }) {
      jobsMs.push(sliceMs);
      removed += records;
    },
  });
  for (let round = 0; round < 2; round++) {
    const puts = store.begin(store.appliedIndex + 1, 1);
    for (let key = 0; key < KEYS; key++) puts.put(Buffer.from(`key-${key}`), Buffer.alloc(3_000), 0n);
    puts.commit();
  }
  const compaction = store.begin(store.appliedIndex + 1, 1);
  compaction.compact(store.revision);
  compaction.commit();
  await promisify(store.whenCompacted.bind(store))(store.revision);
  await store.close();
  expect(removed).toBe(KEYS);
  expect(Math.max(...jobsMs)).toBeLessThan(150);
});

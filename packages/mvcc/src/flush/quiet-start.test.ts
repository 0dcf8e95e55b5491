import { expect, test } from 'vitest';
import { memoryBackend } from '../backend/memory.ts';
import { openStore } from '../store.ts';

test.each(['prepare', 'request', 'bytes', 'age'])('a quiet start flushes nothing until: %s', (reason) => {
  const turns: (() => void)[] = [];
  const timers: (() => void)[] = [];
  const store = openStore({
    storage: { backend: memoryBackend() },
    quietStart: true,
    limits: { flushEntries: 1, headEntries: 1, flushBytes: 1, memtableBytes: 1_000 },
    monotonicMs: () => 0,
    afterPoll: (callback) => turns.push(callback),
    setTimer(_delayMs, callback) {
      timers.push(callback);
      return { cancel() {} };
    },
  });
  function put(valueBytes: number): void {
    const transaction = store.begin(store.appliedIndex + 1, 1);
    transaction.put(Buffer.from('key'), Buffer.alloc(valueBytes), 0n);
    transaction.commit();
  }
  put(1);
  expect(turns).toEqual([]);
  if (reason === 'prepare') store.prepare();
  else if (reason === 'request') store.flush(() => {});
  else if (reason === 'bytes') put(1_000);
  else timers[0]!();
  for (const turn of turns) turn();
  expect(store.durableIndex).toBe(store.appliedIndex);
});

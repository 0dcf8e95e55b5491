/** A flush that waits for the host's log. */
import { expect, test } from 'vitest';
import { carry, open, put, settled } from '../../test/snapshot/stores.ts';
import { memoryBackend } from '../backend/memory.ts';
import type { Done } from '../callbacks.ts';

/** A store with one entry, whose flush waits until `logged` is called. */
function waiting() {
  const backend = memoryBackend();
  const held: Done[] = [];
  const store = open({ backend }, { whenLogged: (_index, _term, done) => held.push(done) });
  // Without a record, which the writer would refuse to append out of order.
  put(store, {});
  const flushed = settled((done) => store.flush(done));
  return { backend, store, flushed, logged: held[0]! };
}

test('it holds only the entries that it has waited for', async () => {
  const { backend, store, flushed, logged } = waiting();
  put(store, { later: 'value' });
  logged(null);
  await flushed;
  const again = open({ backend: backend.reopen() });
  expect([again.appliedIndex, again.get(Buffer.from('later'))]).toEqual([1, null]);
});

test('it is dropped if a snapshot replaces the store meanwhile', async () => {
  const { backend, store, flushed, logged } = waiting();
  const newer = open({ backend: memoryBackend() });
  for (const value of ['old', 'new']) put(newer, { key: value });
  await carry(newer, store);
  await flushed;
  logged(null);
  await store.close();
  expect(open({ backend: backend.reopen() }).appliedIndex).toBe(2);
});

test('it writes nothing if the log fails, and the store refuses all further work', async () => {
  const { backend, store, flushed, logged } = waiting();
  const failure = new Error('the log has failed');
  logged(failure);
  await expect(flushed).rejects.toBe(failure);
  expect(() => put(store, {})).toThrow(failure);
  await expect(settled((done) => store.whenCompacted(1, done))).rejects.toBe(failure);
  await expect(settled((done) => store.defragment(done))).rejects.toBe(failure);
  expect(open({ backend: backend.reopen() }).appliedIndex).toBe(0);
});

test('the heads of its records wait with it, or a restart would find an index of nothing', () => {
  const backend = memoryBackend();
  const turns: (() => void)[] = [];
  const store = open({ backend }, { afterPoll: (turn) => turns.push(turn), whenLogged: () => {} });
  put(store, { key: 'value' });
  store.releaseMemory();
  for (const turn of turns) turn();
  expect(open({ backend: backend.reopen() }).get(Buffer.from('key'))).toBeNull();
});

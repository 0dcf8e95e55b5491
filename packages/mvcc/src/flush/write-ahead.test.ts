/** A flush that waits for the host's log. */
import { expect, test } from 'vitest';
import { carry, open, put, settled } from '../../test/snapshot/stores.ts';
import { memoryBackend } from '../backend/memory.ts';
import type { Done } from '../types.ts';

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

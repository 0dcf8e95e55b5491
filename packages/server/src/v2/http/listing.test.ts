import { CompactedError, memoryBackend, openStore } from '@quorate/mvcc';
import { expect, test } from 'vitest';
import { nodeKey } from '../../apply/v2/layout.ts';
import { readDirectory, restartIfOvertaken } from './listing.ts';

/** A store whose reads yield at every chance, and a way to write `/dir` anew. */
function directory() {
  const store = openStore({
    storage: { backend: memoryBackend() },
    monotonicMs: () => 0,
    afterPoll: setImmediate,
    limits: { sliceMs: 0, overtakenReadMs: 0 },
  });
  const writeAndCompact = () => {
    const writing = store.begin(store.appliedIndex + 1, 1);
    for (let key = 0; key < 1_000; key++) writing.put(nodeKey(`/dir/${key}`), Buffer.of(), 0n);
    writing.commit();
    const compacting = store.begin(store.appliedIndex + 1, 1);
    compacting.compact(store.revision);
    compacting.commit();
  };
  writeAndCompact();
  return { store, writeAndCompact };
}

test.each([true, false])('a listing ends when its caller has gone; recursive: %s', async (recursive) => {
  const caller = { cancelled: false };
  const listing = readDirectory(directory().store, '/dir', recursive, caller);
  caller.cancelled = true;
  await expect(listing.then(({ length }) => length)).rejects.toThrow('nobody waits');
});

test('a listing that long outlasts a compaction fails or starts again, rather than being newer than its index', async () => {
  const { store, writeAndCompact } = directory();
  const listing = readDirectory(store, '/dir', true);
  const restarted = restartIfOvertaken(() => readDirectory(store, '/dir', false));
  writeAndCompact();
  await expect(listing.then(({ length }) => length)).rejects.toThrow(CompactedError);
  expect(await restarted).toHaveLength(1_000);
});

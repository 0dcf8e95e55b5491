/** A defragmentation beside other jobs, and one whose system calls fail. Crashes are in `crash/`. */
import { mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { storeFiles } from '../src/backend/lmdb/folder.ts';
import { memoryBackend } from '../src/backend/memory.ts';
import type { MvccFailpoint } from '../src/failpoints.ts';
import type { StoreSnapshot } from '../src/snapshot-types.ts';
import { Harness, TINY } from './model/harness.ts';
import { compact, open, put, remove, settled } from './snapshot/stores.ts';

/** Fails a defragmentation at `step`, writes on if the store allows it, and opens the folder again. */
async function failAt(step: MvccFailpoint) {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-defragment-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const failpoint = (name: MvccFailpoint): void => {
    if (name === step) throw new Error('too many open files');
  };
  const store = open({ directory }, { failpoint });
  let isFatal = false;
  store.onFatal(() => {
    isFatal = true;
  });
  put(store, { before: 'x' });
  await settled((done) => store.flush(done));
  await expect(settled((done) => store.defragment(done))).rejects.toThrow();
  if (!isFatal) put(store, { after: 'x' });
  await store.close().catch(() => {});
  const reopened = open({ directory });
  const lostEntries = store.durableIndex - reopened.appliedIndex;
  await reopened.close();
  return { isFatal, lostEntries };
}

test.each(['mvccBeforeCopy', 'mvccAfterCopy', 'mvccBeforeRename'] as const)(
  'after a failure at %s the old file stays in use',
  async (step) => expect(await failAt(step)).toEqual({ isFatal: false, lostEntries: 0 }),
);

test.each(['mvccBeforeDirectorySync', 'mvccAfterDirectorySync'] as const)(
  'a failure at %s is fatal, because the next start takes the renamed copy',
  async (step) => expect(await failAt(step)).toEqual({ isFatal: true, lostEntries: 0 }),
);

test('the store fails, and nothing is thrown, if the defragmented file cannot be opened for reading', async () => {
  const backend = memoryBackend();
  const store = open({ backend });
  const onFatal = vi.fn();
  store.onFatal(onFatal);
  const failure = new Error('too many open files');
  vi.spyOn(backend, 'openReader').mockImplementation(() => {
    throw failure;
  });
  await expect(settled((done) => store.defragment(done))).rejects.toBe(failure);
  expect(onFatal.mock.calls).toEqual([[failure]]);
  await expect(store.close()).rejects.toBe(failure);
});

test("an error of Node in the writer's thread keeps its code", async () => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-defragment-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const store = open({ directory }, { inThread: false });
  mkdirSync(join(directory, 'store-000002.tmp'));
  await expect(settled((done) => store.defragment(done))).rejects.toMatchObject({
    code: expect.stringMatching(/^(EISDIR|EPERM)$/),
  });
  await store.close();
});

test('the millionth file of a store is found like those before it', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-defragment-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const first = open({ directory });
  put(first, { key: 'x' });
  await first.close();
  renameSync(join(directory, 'store-000001.mdb'), join(directory, 'store-999999.mdb'));
  for (const name of ['store-1000000.mdb', 'store-1000001.mdb']) {
    const store = open({ directory });
    await settled((done) => store.defragment(done));
    expect(storeFiles(directory).sort()).toEqual([name, `${name}-lock`]);
    expect(store.get(Buffer.from('key'))?.value).toEqual(Uint8Array.from(Buffer.from('x')));
    await store.close();
  }
});

/** One live key, and 20 deleted ones that have just been compacted. */
function compacted(): Harness {
  const harness = new Harness({ ...TINY, recordCacheBytes: 0, removePassRecords: 100 });
  const { store } = harness;
  for (let key = 0; key < 20; key++) {
    put(store, { [key]: 'deleted' });
    remove(store, String(key));
    harness.settle();
  }
  put(store, { live: 'x' });
  compact(store, store.revision);
  return harness;
}

test('a caller can refuse the copy after the wait for removal, which does not affect another', () => {
  const harness = compacted();
  const refusal = new Error('no room');
  const [refuse, first, second] = [vi.fn(() => refusal), vi.fn(), vi.fn()];
  harness.store.defragment(first, refuse);
  harness.store.defragment(second);
  expect(refuse).not.toHaveBeenCalled();
  harness.settle();
  expect([first.mock.calls, second.mock.calls]).toEqual([[[refusal]], [[null]]]);
});

test('a snapshot that is open across a defragmentation has no deleted key, however far removal was', () => {
  for (let turns = 0; turns < 40; turns++) {
    const harness = compacted();
    harness.turn(turns);
    let isDefragmented = false;
    harness.store.defragment(() => {
      isDefragmented = true;
    });
    let snapshot!: StoreSnapshot;
    harness.store.openSnapshot((_error, opened) => {
      snapshot = opened!;
    });
    harness.settle(() => isDefragmented && snapshot !== undefined);
    expect(snapshot.readRecords(1 << 20), `after ${turns} turns`).toHaveLength(1);
  }
});

test('a defragmentation right after a compaction copies none of what that removes', () => {
  const harness = compacted();
  const order: string[] = [];
  harness.store.defragment(() => order.push('defragmented'));
  harness.store.whenCompacted(harness.store.compactRevision, () => order.push('removed'));
  harness.settle();
  expect(order).toEqual(['removed', 'defragmented']);
});

test('closing gives up a defragmentation, even if flushes have begun to wait for it', async () => {
  let endCopy = (): void => {};
  const backend = memoryBackend((end) => {
    endCopy = end;
  });
  const store = open({ backend });
  const defragmenting = settled((done) => store.defragment(done));
  put(store, { 'fills the journal': 'x'.repeat(64 << 20) });
  await settled((done) => store.flush(done));
  put(store, { waits: 'x' });
  const closing = store.close();
  for (let turn = 0; turn < 10; turn++) await new Promise((resolve) => setImmediate(resolve));
  endCopy();
  await expect(defragmenting).rejects.toThrow('the store is closed');
  await closing;
});

test.each([true, false])(
  'a store that fails answers a running defragmentation (inThread: %s)',
  async (inThread) => {
    const directory = mkdtempSync(join(tmpdir(), 'quorate-defragment-'));
    onTestFinished(() => rmSync(directory, { recursive: true }));
    const store = open({ directory }, { inThread });
    const [done, failure] = [vi.fn(), new Error('the log has failed')];
    store.defragment(done);
    store.fail(failure);
    await expect(store.close()).rejects.toBe(failure);
    expect(done.mock.calls).toEqual([[failure]]);
  },
);

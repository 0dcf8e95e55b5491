/** A store whose user closes it, or lets it flush, at an awkward moment. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test, vi } from 'vitest';
import { type MvccStore, openStore, StoreClosedError, WatchHub } from '../src/index.ts';

function write(store: MvccStore, key: string) {
  const transaction = store.begin(store.appliedIndex + 1, 1);
  transaction.put(Buffer.from(key), Buffer.from('v'), 0n);
  return transaction;
}

/** A store with the key `a`, which has not been flushed. */
function written(onWrite?: (store: MvccStore) => void) {
  const directory = mkdtempSync(join(tmpdir(), 'mvcc-closing-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const open = (): MvccStore =>
    openStore({
      storage: { directory },
      monotonicMs: () => performance.now(),
      afterPoll: setImmediate,
      onWrite: () => onWrite?.(store),
    });
  const store = open();
  write(store, 'a').commit();
  const reopened = async () => {
    await store.close();
    const again = open();
    const keys = ['a', 'b'].filter((key) => again.get(Buffer.from(key)) !== null);
    await again.close();
    return { keys, appliedIndex: again.appliedIndex, revision: again.revision };
  };
  return { store, reopened };
}

const ONLY_A = { keys: ['a'], appliedIndex: 1, revision: 2 };

test('closing aborts an open transaction', async () => {
  const { store, reopened } = written();
  write(store, 'b');
  expect(await reopened()).toEqual(ONLY_A);
});

test('a flush waits for the end of an open transaction', async () => {
  const { store, reopened } = written();
  const transaction = write(store, 'b');
  const flushed = promisify(store.flush).call(store);
  transaction.abort();
  await flushed;
  expect(await reopened()).toEqual(ONLY_A);
});

test('a commit holds even if its fold closes the store', async () => {
  const { store, reopened } = written();
  write(store, 'b').commit(() => void store.close());
  expect((await reopened()).keys).toEqual(['a', 'b']);
});

test('a commit holds even if `onWrite` closes the store', async () => {
  const { reopened } = written((store) => void store.close());
  expect(await reopened()).toEqual(ONLY_A);
});

test('a commit holds even if its fold throws', async () => {
  const { store, reopened } = written();
  expect(() => write(store, 'b').commit(() => JSON.parse('{'))).toThrow(SyntaxError);
  expect(await reopened()).toEqual({ keys: ['a', 'b'], appliedIndex: 2, revision: 3 });
});

test('nothing is written once closing has begun, and every close ends', async () => {
  const { store, reopened } = written();
  const closes = [store.close(), store.close()];
  expect(() => write(store, 'b')).toThrow(StoreClosedError);
  await Promise.all(closes);
  expect(await reopened()).toEqual(ONLY_A);
});

test('a watch that is behind when the store closes gets nothing, and throws nothing', async () => {
  const { store } = written();
  const turns: (() => void)[] = [];
  const hub = new WatchHub(store, {
    monotonicMs: () => 0,
    setTimer: () => ({ cancel() {} }),
    afterPoll: (turn) => turns.push(turn),
    randomInt: () => 0,
  });
  const onEvents = vi.fn();
  hub.openStream({ isFull: () => false, onEvents, onProgress() {}, onCompacted() {} }).create({
    id: 0,
    key: Buffer.from('a'),
    end: null,
    startRevision: 1,
    withoutPuts: false,
    withoutDeletes: false,
    withPrevious: false,
    progressNotify: false,
    fragment: false,
  });
  await store.close();
  expect(turns).toHaveLength(1);
  turns.pop()!();
  expect(onEvents).not.toHaveBeenCalled();
  expect(() => store.receiveSnapshot()).toThrow(StoreClosedError);
});

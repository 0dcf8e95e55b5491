/** Long reads also check the clock by bytes read, since a hundred large values are too much for one turn. */
import { expect, test } from 'vitest';
import { memoryBackend } from '../backend/memory.ts';
import { type MvccStore, openStore } from '../store.ts';

const KEYS = 64;
const VALUE_BYTES = 1 << 20;

/** Runs `read` under a clock that is always past the deadline. @returns the turns it took */
function turnsOf(read: (store: MvccStore, done: () => void) => void): number {
  const turns: (() => void)[] = [];
  let nowMs = 0;
  const store = openStore({
    storage: { backend: memoryBackend() },
    monotonicMs: () => {
      nowMs += 10;
      return nowMs;
    },
    afterPoll: (callback) => turns.push(callback),
    limits: { memtableBytes: 1 << 30, flushBytes: 1 << 30, flushAfterMs: Number.MAX_SAFE_INTEGER },
  });
  const transaction = store.begin(1, 1);
  const value = new Uint8Array(VALUE_BYTES);
  for (let i = 0; i < KEYS; i++) transaction.put(Buffer.from(`k${1000 + i}`), value, 0n);
  transaction.commit();
  let flushed = false;
  store.flush(() => {
    flushed = true;
  });
  while (!flushed) turns.shift()!();

  let ended = false;
  let turnCount = 0;
  read(store, () => {
    ended = true;
  });
  for (; !ended; turnCount++) turns.shift()!();
  return turnCount;
}

test('a range of large values takes a turn for about each mebibyte, and answers all of them', () => {
  let lastKeys: string[] = [];
  const turnCount = turnsOf((store, done) =>
    store.range({ key: Buffer.from('k'), end: Buffer.from('l'), revision: 0, limit: 0 }, (_error, result) => {
      lastKeys = result!.records.map(({ key }) => Buffer.from(key).toString());
      done();
    }),
  );
  expect(lastKeys).toEqual(Array.from({ length: KEYS }, (_, i) => `k${1000 + i}`));
  expect(turnCount).toBeGreaterThan(KEYS / 2);
});

test('hashes of large values take a turn for about each of them', () => {
  expect(turnsOf((store, done) => store.hashKv(0, done))).toBeGreaterThan(KEYS / 2);
  expect(turnsOf((store, done) => store.hash(done))).toBeGreaterThan(KEYS / 2);
});

/** A store whose records leave memory with each `flush`. */
function uncachedStore(): { store: MvccStore; flush(): void } {
  const turns: (() => void)[] = [];
  const store = openStore({
    storage: { backend: memoryBackend() },
    monotonicMs: () => 0,
    afterPoll: (callback) => turns.push(callback),
    limits: { recordCacheBytes: 0 },
  });
  const flush = (): void => {
    store.flush(() => {});
    while (turns.length > 0) turns.shift()!();
  };
  return { store, flush };
}

test('records and events of any size outlive the memtable that they came from', () => {
  const { store, flush } = uncachedStore();
  const key = Buffer.from('key');
  for (const bytes of [10, 20_000, 40_000, 300_000]) {
    const value = Buffer.alloc(bytes, 'x');
    const transaction = store.begin(store.appliedIndex + 1, 1);
    transaction.put(key, value, 0n);
    const batches = [transaction.commit()!, ...store.readEvents(store.revision, 1).batches];
    const kept = [store.get(key)!.value, ...batches.map(({ events }) => events[0]!.record.value)];
    flush();
    expect(kept.map((view) => view.length === bytes && value.equals(view))).toEqual([true, true, true]);
  }
});

test.each([10, 8_000, 20_000, 300_000])('releasing a record of %i bytes frees only its own copy', (bytes) => {
  const { store, flush } = uncachedStore();
  const [key, value] = [Buffer.from('key'), Buffer.alloc(bytes, 'x')];
  const transaction = store.begin(1, 1);
  transaction.put(key, value, 0n);
  transaction.commit();
  const read = () => store.rangeSync({ key, end: null, revision: 0, limit: 0 }).records[0]!;
  const isFreed = (): boolean => {
    const [kept, record] = [read().value, read()];
    const { encoded } = record;
    record.release!();
    expect(value.equals(kept) && value.equals(read().value)).toBe(true);
    return encoded.length === 0;
  };
  // The memtable lends its largest records.
  expect(isFreed()).toBe(bytes === 20_000);
  flush();
  expect(isFreed()).toBe(bytes >= 20_000);
});

test('past keys without their large values take one turn, if the records need no copy', () => {
  const turns: (() => void)[] = [];
  const store = openStore({
    storage: { backend: memoryBackend() },
    monotonicMs: () => 0,
    afterPoll: (callback) => turns.push(callback),
    limits: { sliceMs: 0, memtableBytes: 1 << 30, flushBytes: 1 << 30 },
  });
  for (let index = 1; index <= 3; index++) {
    const transaction = store.begin(index, 1);
    for (let i = 0; i < 30; i++) transaction.put(Buffer.from(`k${i}`), new Uint8Array(200_000), 0n);
    transaction.commit();
  }
  const versions: number[] = [];
  const past = { key: Buffer.from('k'), end: Buffer.from('l'), revision: 3, limit: 0, keysOnly: true };
  store.range(past, (_error, result) => versions.push(...result!.records.map(({ version }) => version)));
  expect(versions).toEqual(Array(30).fill(2));
});

/**
 * Page counts at a fixed revision are derived from the previous page, never from a state that did not exist.
 */
import { expect, test } from 'vitest';
import { memoryBackend } from '../backend/memory.ts';
import type { Callback } from '../callbacks.ts';
import { type MvccStore, openStore } from '../store.ts';
import type { RangePage, RangeResult } from '../types.ts';
import { PageCounts } from './page-counts.ts';

const bytes = (text: string): Uint8Array => Buffer.from(text);

const numberedKeys = (length: number): string[] =>
  Array.from({ length }, (_, index) => `k${String(index).padStart(6, '0')}`);

/** A store whose clock is always at the deadline, so a read takes one turn per batch of keys. */
function storeOfKeys(...keys: readonly string[]): { store: MvccStore; turns: (() => void)[] } {
  const turns: (() => void)[] = [];
  const store = openStore({
    storage: { backend: memoryBackend() },
    monotonicMs: () => 0,
    afterPoll: (callback) => turns.push(callback),
    limits: { sliceMs: 0, flushAfterMs: Number.MAX_SAFE_INTEGER },
  });
  put(store, ...keys);
  return { store, turns };
}

function put(store: MvccStore, ...keys: readonly string[]): void {
  const transaction = store.begin(store.appliedIndex + 1, 1);
  for (const key of keys) transaction.put(bytes(key), bytes('v'), 0n);
  transaction.commit();
}

function remove(store: MvccStore, from: string, to: string): void {
  const transaction = store.begin(store.appliedIndex + 1, 1);
  transaction.deleteRange({ key: bytes(from), end: bytes(to) });
  transaction.commit();
}

/** All keys have changed since `revision`, and then one outside their range was created. */
function overwrittenKeys(count: number) {
  const keys = numberedKeys(count);
  const { store, turns } = storeOfKeys(...keys);
  const { revision } = store;
  for (let at = 0; at < keys.length; at += 100) put(store, ...keys.slice(at, at + 100));
  put(store, 'y');
  return { store, turns, revision };
}

function inTurns<T>(turns: (() => void)[], read: (done: Callback<T>) => void) {
  const results: T[] = [];
  let turnCount = 0;
  read((_error, result) => results.push(result!));
  for (; results.length === 0; turnCount++) turns.shift()!();
  return { result: results[0]!, turnCount };
}

function rest(store: MvccStore, from: string, revision: number): { count: number; keys: string } {
  const { count, records } = store.rangeSync({ key: bytes(from), end: bytes('z'), revision, limit: 0 });
  return { count, keys: records.map(({ key }) => Buffer.from(key).toString()).join('') };
}

test('a page read inside a transaction says nothing about the revision that the transaction makes', () => {
  const { store } = storeOfKeys('a', 'b', 'c');
  const transaction = store.begin(store.appliedIndex + 1, 1);
  transaction.put(bytes('a'), bytes('w'), 0n);
  transaction.range({ key: bytes('a'), end: bytes('z'), revision: 0, limit: 1 });
  transaction.put(bytes('d'), bytes('w'), 0n);
  transaction.commit();
  const { revision } = store;
  put(store, 'y');
  expect(rest(store, 'a\0', revision)).toEqual({ count: 3, keys: 'bcd' });
});

test('a page read inside an aborted transaction is forgotten', () => {
  const { store } = storeOfKeys('a', 'b', 'c');
  const transaction = store.begin(store.appliedIndex + 1, 1);
  transaction.deleteRange({ key: bytes('b'), end: null });
  transaction.range({ key: bytes('a'), end: bytes('z'), revision: 0, limit: 1 });
  transaction.abort();
  put(store, 'a');
  const { revision } = store;
  put(store, 'y');
  expect(rest(store, 'a\0', revision)).toEqual({ count: 2, keys: 'bc' });
});

test('the next page of a list in the past need not count, also when the page before was read with one key too many', () => {
  const keys = numberedKeys(2_000);
  const { store, turns } = storeOfKeys(...keys);
  const { revision } = store;
  put(store, ...keys, 'y');

  /** A page of 10, read as a server does that must know whether there are more. */
  const page = (from: string) =>
    inTurns<RangeResult>(turns, (done) =>
      store.range({ key: bytes(from), end: bytes('l'), revision, limit: 11 }, done),
    );

  const first = page('k');
  expect([first.result.count, first.turnCount > 2]).toEqual([2_000, true]);
  for (let shown = 10; shown < 2_000; shown += 10) {
    const { result, turnCount } = page(`${keys[shown - 1]}\0`);
    expect([result.count, turnCount === 0]).toEqual([2_000 - shown, true]);
  }
});

test.each(['range', 'rangePage'] as const)(
  '%s counts only the pages of a list that other members have served in between',
  (method) => {
    const keys = numberedKeys(4_000);
    const { store, turns } = storeOfKeys(...keys);
    const { revision } = store;
    put(store, ...keys.filter((_, index) => index % 7 === 0).flatMap((key) => [key, `${key}new`]));
    const transaction = store.begin(store.appliedIndex + 1, 1);
    transaction.deleteRange({ key: bytes(keys[950]!), end: bytes(keys[1_250]!) });
    transaction.commit();
    // Too many changes to count from the log.
    put(store, ...keys.map((key) => `y${key}`));
    for (let shown = 0; shown < 4_000; shown += 300) {
      const { result, turnCount } = inTurns<{ count: number }>(turns, (done) =>
        store[method]({ key: bytes(keys[shown]!), end: bytes('l'), revision, limit: 100 }, done),
      );
      expect([result.count, turnCount < 3]).toEqual([4_000 - shown, shown > 0]);
    }
  },
);

test('a count of the recent past takes back the changes since, instead of visiting every key', () => {
  const keys = numberedKeys(4_000);
  const { store, turns } = storeOfKeys(...keys);
  const { revision } = store;
  const transaction = store.begin(store.appliedIndex + 1, 1);
  transaction.deleteRange({ key: bytes(keys[10]!), end: bytes(keys[20]!) });
  transaction.commit();
  put(store, 'j', 'k', keys[0]!, keys[10]!, 'l');
  const { result, turnCount } = inTurns<RangeResult>(turns, (done) =>
    store.range({ key: bytes('k'), end: bytes('l'), revision, limit: 1 }, done),
  );
  expect([result.count, turnCount]).toEqual([4_000, 0]);
});

test('the last keys of a list are counted themselves, however early a page was read before', () => {
  const keys = numberedKeys(4_000);
  const { store, turns } = storeOfKeys(...keys);
  const { revision } = store;
  store.rangeSync({ key: bytes('k'), end: bytes('l'), revision, limit: 1 });
  put(store, 'y');
  const { result, turnCount } = inTurns<RangeResult>(turns, (done) =>
    store.range({ key: bytes(keys[3_990]!), end: bytes('l'), revision, limit: 1 }, done),
  );
  expect([result.count, turnCount]).toEqual([10, 0]);
});

test('a read of one key passes deleted keys in large batches', () => {
  const keys = numberedKeys(2_000);
  const { store, turns } = storeOfKeys(...keys);
  const transaction = store.begin(store.appliedIndex + 1, 1);
  transaction.deleteRange({ key: bytes('k'), end: bytes(keys.at(-1)!) });
  transaction.commit();
  const { result, turnCount } = inTurns<RangeResult>(turns, (done) =>
    store.range({ key: bytes('k'), end: bytes('l'), revision: 0, limit: 1 }, done),
  );
  expect(result.records.map(({ key }) => Buffer.from(key).toString())).toEqual([keys.at(-1)]);
  expect(turnCount).toBeLessThan(3);
});

test('a page of the past does not cache the values that it only counts', () => {
  const { store, turns, revision } = overwrittenKeys(8_000);
  for (let times = 0; times < 10; times++) {
    const { result } = inTurns<RangePage>(turns, (done) =>
      store.rangePage({ key: bytes('k'), end: bytes('l'), revision, limit: 10 }, done),
    );
    expect(result.count).toBe(8_000);
  }
  expect(store.rangeCache.count).toBeLessThanOrEqual(1);
});

test('long bounds push older ones out, and the bounds that are kept are copies', () => {
  const counts = new PageCounts();
  const [longKey, longEnd] = [Buffer.alloc(700_000, 'k'), Buffer.alloc(700_000, 'z')];
  const revisions = [1, 2, 3, 4];
  for (const revision of revisions) counts.remember(revision, longKey, longEnd, 3);
  expect(revisions.filter((revision) => counts.find(revision, bytes('l'), longEnd))).toEqual([3, 4]);

  // Like a service, pass views of a request buffer that is later reused.
  const [last, high] = [bytes('k'), bytes('z')];
  counts.remember(7, last, high, 4);
  last.fill(0);
  high.fill(0);
  expect(counts.find(7, bytes('k\0'), bytes('z'))?.left).toBe(4);
});

test('a count serves only lists with the same end, and many short ones push it out too', () => {
  const counts = new PageCounts();
  const ends = [bytes('y'), bytes('z'), null];
  for (const [left, end] of ends.entries()) counts.remember(1, bytes('k'), end, left);
  expect(ends.map((end) => counts.find(1, bytes('l'), end)?.left)).toEqual([0, 1, 2]);
  for (let page = 0; page < 1_000; page++) counts.remember(2, bytes('k'), null, 1);
  expect(counts.find(1, bytes('l'), null)).toBeNull();
});

test('counts of the past are exact in any order, also while compactions overtake them', () => {
  let seed = 7;
  const below = (bound: number): number => {
    seed = (seed * 48_271) % 2_147_483_647;
    return seed % bound;
  };
  const keys = numberedKeys(2_000);
  const { store, turns } = storeOfKeys(...keys);
  const range = { key: bytes('k'), end: bytes('k0015'), limit: 0, countOnly: true };
  const expected = new Map<number, number>();
  for (let step = 0; step < 600; step++) {
    const at = below(keys.length - 3);
    if (below(2) === 0) put(store, ...keys.slice(at, at + 3));
    else remove(store, keys[at]!, keys[at + 3]!);
    expected.set(store.revision, store.rangeSync({ ...range, revision: 0 }).count);
  }
  for (let step = 0; step < 200; step++) {
    const readable = [...expected.keys()].filter((revision) => revision > store.compactRevision);
    const revision = readable[below(readable.length)]!;
    const { result } = inTurns<RangeResult>(turns, (done) => {
      store.range({ ...range, revision }, done);
      if (step % 20 !== 19 || revision === store.revision) return;
      const transaction = store.begin(store.appliedIndex + 1, 1);
      transaction.compact(revision);
      transaction.commit();
    });
    expect(result.count).toBe(expected.get(revision));
  }
});

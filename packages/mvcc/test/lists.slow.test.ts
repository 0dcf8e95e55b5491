/**
 * Lists of hundreds of keys: what they return, against a map for each revision, and what they read for it.
 */
import { describe, expect, test } from 'vitest';
import { memoryBackend } from '../src/backend/memory.ts';
import { latin1 } from '../src/bytes.ts';
import { KeyValueParts, readKeyValue } from '../src/format/key-value.ts';
import { LOG } from '../src/format/tables.ts';
import { readVarint, varintEnd } from '../src/format/varint.ts';
import type { StoreLimits } from '../src/options.ts';
import { type MvccStore, openStore } from '../src/store.ts';
import type { KeyRecord, PageOptions, RangePage } from '../src/types.ts';

const KEYS = 400;
const ALL = { key: Buffer.of(0), end: Buffer.of(0), revision: 0, limit: 0 };

/** Long, and many are prefixes of others. */
const keyOf = (n: number): string => `${'/pods'.repeat(14)}/${n.toString(3)}`;
const rowOf = ({ key, value }: KeyRecord): string => `${latin1(key)}=${latin1(value)}`;
const numbers = (length: number): number[] => Array.from({ length }, (_, n) => n);

function rowsOf({ chunks }: Pick<RangePage, 'chunks'>): string[] {
  const bytes = Buffer.concat(chunks);
  const parts = new KeyValueParts();
  const rows: string[] = [];
  for (let end = 0; end < bytes.length;) {
    end = readVarint(bytes, end + 1) + varintEnd;
    readKeyValue(bytes, varintEnd, end, parts);
    rows.push(
      `${bytes.subarray(parts.keyStart, parts.keyEnd)}=${bytes.subarray(parts.valueStart, parts.valueEnd)}`,
    );
  }
  return rows;
}

/** A store in which each value is the revision that wrote it. */
class World {
  readonly store: MvccStore;
  readonly #turns: (() => void)[] = [];
  readonly #history = [new Map<string, number>(), new Map<string, number>()];
  #recordsRead = 0;

  constructor(limits: Partial<StoreLimits> = {}) {
    const backend = memoryBackend();
    const openReader = backend.openReader.bind(backend);
    backend.openReader = () => {
      const reader = openReader();
      const get = reader.get.bind(reader);
      reader.get = (table, key) => {
        if (table === LOG) this.#recordsRead++;
        return get(table, key);
      };
      return reader;
    };
    this.store = openStore({
      storage: { backend },
      monotonicMs: () => 0,
      afterPoll: (callback) => this.#turns.push(callback),
      limits: { flushEntries: 1, recordCacheBytes: 0, ...limits },
    });
    this.write(numbers(KEYS));
    this.turn();
  }

  turn(count = 10_000): void {
    for (let i = 0; i < count && this.#turns.length > 0; i++) this.#turns.shift()!();
  }

  write(puts: number[], deletes: number[] = [], end: 'commit' | 'abort' = 'commit'): void {
    const transaction = this.store.begin(this.store.appliedIndex + 1, 1);
    const state = new Map(this.#history.at(-1));
    for (const key of puts.map(keyOf)) {
      transaction.put(Buffer.from(key), Buffer.from(`${transaction.revision}`), 0n);
      state.set(key, transaction.revision);
    }
    for (const key of deletes.map(keyOf)) {
      transaction.deleteRange({ key: Buffer.from(key), end: null });
      state.delete(key);
    }
    if (transaction[end]()) this.#history.push(state);
  }

  compact(revision: number): void {
    const transaction = this.store.begin(this.store.appliedIndex + 1, 1);
    if (revision > this.store.compactRevision) transaction.compact(revision);
    transaction.commit();
  }

  /** All keys of the range, whatever the limit. */
  expected({ key: low, end, revision, keysOnly }: PageOptions) {
    const [from, to] = [latin1(low), end![0] === 0 ? '~' : latin1(end!)];
    return [...this.#history[revision || this.store.revision]!]
      .filter(([key]) => key >= from && key < to)
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .map(([key, mod]) => ({ key, mod, row: `${key}=${keysOnly ? '' : mod}` }));
  }

  checkPage(options: PageOptions): void {
    const all = this.expected(options);
    const wanted = all.slice(0, options.limit || undefined);
    const page = this.store.rangePageSync(options);
    expect(rowsOf(page).join('\n')).toBe(wanted.map(({ row }) => row).join('\n'));
    expect([page.records, page.count]).toEqual([wanted.length, all.length]);
    expect(page.lastKey && latin1(page.lastKey)).toBe(wanted.length < all.length ? wanted.at(-1)!.key : null);
  }

  recordsReadBy(read: () => unknown): number {
    this.turn();
    this.#recordsRead = 0;
    read();
    return this.#recordsRead;
  }

  /** Checks a list, and returns how many records it has read from the log. */
  list(options: Partial<PageOptions> = {}): number {
    return this.recordsReadBy(() => this.checkPage({ ...ALL, ...options }));
  }

  fillCache(options: Partial<PageOptions> = {}): this {
    for (let i = 0; i < 3; i++) this.list(options);
    return this;
  }
}

describe('the range cache', () => {
  test('merges the spans whose keys have been deleted, and still finds old and new keys there', () => {
    const world = new World({ encodedRangeKeys: 4, blockKeys: 4, headEntries: 40 }).fillCache();
    world.write([], numbers(KEYS).slice(2));
    world.fillCache();
    expect(world.store.rangeCache.count).toBeGreaterThan(20);
    for (let i = 0; i < 20; i++) world.fillCache();
    expect(world.store.rangeCache.count).toBeLessThan(8);
    world.list({ revision: 2, limit: 50 });
    world.write([100, 200]);
    for (const revision of [2, 3, 4]) world.fillCache({ revision });
  });

  test('is not filled by a single list', () => {
    const world = new World({ headEntries: 100, headCacheEntries: 0 });
    world.list();
    expect(world.store.rangeCache.count).toBe(0);
  });

  test('has large entries for long reads, until a write divides them', () => {
    const world = new World().fillCache();
    const { rangeCache } = world.store;
    expect(rangeCache.count).toBeLessThanOrEqual(2);
    world.write([0, 242]);
    const divided = rangeCache.count;
    expect(divided).toBeGreaterThan(KEYS / 64);
    expect(world.list()).toBe(2);
    world.store.releaseMemory();
    expect(world.fillCache().store.rangeCache.count).toBe(divided);
  });

  test.each([
    { limit: 1, misses: 13 },
    { limit: 10, misses: 5 },
    { limit: 32, misses: 2 },
  ])('builds one entry after $misses reads of $limit', ({ limit, misses }) => {
    const world = new World();
    const reads = numbers(misses + 2).map(() => world.list({ limit }));
    expect(reads).toEqual([...numbers(misses).fill(limit), 64, 0]);
  });

  test('builds one at the third short read if the span has few other keys', () => {
    const world = new World();
    world.write([], numbers(KEYS).slice(5));
    expect(numbers(4).map(() => world.list())).toEqual([5, 5, 5, 0]);
  });

  test('builds none for short reads between writes', () => {
    const world = new World();
    for (let round = 0; round < 10; round++) {
      world.write([0]);
      expect(numbers(5).map(() => world.list({ limit: 2 }))).toEqual([2, 2, 2, 2, 2]);
    }
  });

  test('reaches a short read at the end of a large span one entry at a time', () => {
    const world = new World({ headEntries: 100, headCacheEntries: 0 });
    const key = Buffer.from(world.expected(ALL)[200]!.key);
    const reads = numbers(100).map(() => world.list({ key, limit: 1 }));
    expect([Math.max(...reads), reads.at(-1)]).toEqual([64 + 1, 0]);
  });

  test('lets a list read only what has changed since the last', () => {
    const world = new World().fillCache();
    world.write([0, 7, KEYS + 1], [30]);
    world.write([7, 30], [0]);
    expect([world.list(), world.list()]).toEqual([7, 0]);
  });

  test('is filled by lists with writes in between', () => {
    const world = new World();
    const reads = numbers(5).map(() => {
      world.write(numbers(20).map((n) => 20 * n));
      return world.list();
    });
    expect(reads).toEqual([KEYS, KEYS, KEYS, 20, 20]);
  });

  test('applies changes only up to the revision of the list', () => {
    const world = new World().fillCache();
    world.write([7]);
    world.write([], [7]);
    expect([2, 3, 4].map((revision) => world.list({ revision }))).toEqual([0, 1, 1]);
    expect(world.list({ revision: 3 })).toBeGreaterThan(1);
  });

  test('serves an old revision, except around a key that was deleted since', () => {
    const world = new World();
    world.write([], [7]);
    expect(world.fillCache({ revision: 2 }).list({ revision: 2 })).toBeLessThan(KEYS / 4);
  });

  test('forgets an aborted write, whose revision another key gets', () => {
    const world = new World().fillCache();
    world.write([0], [], 'abort');
    world.write([242]);
    world.list();
  });

  test('does not miss a delete that compaction has removed', () => {
    const world = new World().fillCache();
    world.write([], [0]);
    world.write([242]);
    world.compact(4);
    expect(world.list()).toBeGreaterThan(2);
  });

  test('drops an entry after many writes, even if lists of the past still use it', () => {
    const world = new World().fillCache();
    for (let i = 0; i < 40; i++) {
      world.write([7]);
      world.list({ revision: 2 });
    }
    expect(world.list({ revision: 2 })).toBeGreaterThan(0);
  });

  test('splits an entry that keeps growing', () => {
    const world = new World().fillCache();
    const before = world.store.rangeCache.count;
    for (let i = 0; i < 20; i++) {
      world.write(numbers(10).map((n) => 3 ** 20 + 10 * i + n));
      world.list();
    }
    expect(world.store.rangeCache.count).toBeGreaterThan(before);
  });
});

describe('the index alone answers', () => {
  test.each([
    { name: 'a count of the past', options: { countOnly: true, revision: 2 }, reads: 0 },
    { name: 'keys without values', options: { keysOnly: true }, reads: 0 },
    { name: 'a filter', options: { filter: ({ version }: KeyRecord) => version > 1 }, reads: 3 },
    { name: 'an order', options: { limit: 2, rankBy: ({ version }: KeyRecord) => -version }, reads: 2 },
  ])('$name', ({ options, reads }) => {
    const world = new World();
    world.write([1, 2, 3]);
    expect(world.recordsReadBy(() => world.store.rangeSync({ ...ALL, ...options }))).toBe(reads);
  });
});

test('a ranked read goes on if compaction overtakes it while it loads its records', () => {
  const world = new World({ sliceMs: 0 });
  const errors: unknown[] = [];
  world.store.range({ ...ALL, revision: 2, limit: 50, rankBy: () => 0 }, (error) => errors.push(error));
  world.write(numbers(KEYS));
  world.compact(3);
  world.turn();
  expect(errors).toEqual([null]);
});

test('reads in slices keep their revision while other lists patch the cache', () => {
  const world = new World({ sliceMs: 0, encodedRangeKeys: 8 }).fillCache();
  world.write(numbers(KEYS / 5).map((n) => 5 * n));
  const wanted = world.expected(ALL).map(({ row }) => row);
  const answers: { page?: string[]; last?: string[] } = {};
  world.store.rangePage(ALL, (_, page) => Object.assign(answers, { page: rowsOf(page!) }));
  world.store.range({ ...ALL, limit: 20, rankBy: (_, position) => -position }, (_, result) =>
    Object.assign(answers, { last: result!.records.map(rowOf) }),
  );
  expect(answers).toEqual({});
  for (let n = 0; n < 60; n++) {
    world.write([7 * n], [242 - n], n % 5 === 0 ? 'abort' : 'commit');
    world.checkPage(ALL);
    world.turn(4);
  }
  world.turn();
  expect(answers).toEqual({ page: wanted, last: wanted.slice(-20) });
});

const seed = Number(process.env.QUORATE_SEED ?? 20261227);

test.each<Partial<StoreLimits>>([
  { encodedRangeKeys: 64 },
  { headEntries: 40, blockKeys: 32, encodedRangeKeys: 8 },
  { headEntries: 40, headCacheEntries: 0, headCacheBytes: 0, rangeCacheBytes: 15_000 },
])(`lists agree with the model under %j (seed ${seed})`, (limits) => {
  let state = seed;
  const random = (bound: number): number => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * bound);
  };
  const someKeys = (max: number) => numbers(random(max)).map(() => random(2 * KEYS));
  const someBound = () => (random(2) === 0 ? ALL.key : Buffer.from(keyOf(random(2 * KEYS))));
  const world = new World(limits);
  const { store } = world;
  for (let round = 0; round < 400; round++) {
    world.write(someKeys(5), someKeys(4), random(12) === 0 ? 'abort' : 'commit');
    if (random(25) === 0) world.compact(Math.max(1, store.revision - random(5)));
    world.turn(2 + random(8));
    const revision = Math.max(1, store.compactRevision, store.revision - random(2) * random(8));
    const options = {
      key: someBound(),
      end: someBound(),
      revision,
      keysOnly: random(5) === 0,
      limit: random(2) * random(90),
    };
    world.checkPage(options);

    const rank = (mod: number, position: number) => [mod, -mod, -position][round % 3]!;
    const leastMod = random(2) * random(revision);
    const all = world.expected(options);
    const ordered = all
      .map((item, position) => ({ ...item, position }))
      .filter(({ mod }) => mod >= leastMod)
      .sort((a, b) => rank(a.mod, a.position) - rank(b.mod, b.position));
    const wanted = ordered.slice(0, options.limit || undefined).sort((a, b) => a.position - b.position);
    const filter = ({ modRevision }: KeyRecord) => modRevision >= leastMod;
    const rankBy = ({ modRevision }: KeyRecord, position: number) => rank(modRevision, position);
    const { records, count } = store.rangeSync({ ...options, filter, rankBy });
    expect([count, ...records.map(rowOf)].join('\n')).toBe(
      [all.length, ...wanted.map(({ row }) => row)].join('\n'),
    );
  }
});

describe('the memory of a page', () => {
  const memoryOf = ({ chunks }: RangePage) => chunks[0]!.buffer;

  test('goes to one later page, however often it is released', () => {
    const { store } = new World({ rangeCacheBytes: 0 });
    const first = store.rangePageSync(ALL);
    const sharesIt = () => memoryOf(store.rangePageSync(ALL)) === memoryOf(first);
    expect(sharesIt()).toBe(false);
    first.release!();
    first.release!();
    expect([sharesIt(), sharesIt()]).toEqual([true, false]);
  });

  test('is neither that of the cache nor that of a page in use', () => {
    const world = new World();
    const kept: [RangePage, string[]][] = [];
    for (let round = 0; round < 20; round++) {
      const released = world.store.rangePageSync(ALL);
      const rows = rowsOf(released);
      released.release?.();
      world.store.rangePageSync({ ...ALL, keysOnly: true }).release!();
      kept.push([world.store.rangePageSync(ALL), rows]);
      world.write(numbers(5 * round));
    }
    expect(world.store.rangeCache.count).toBeGreaterThan(0);
    for (const [page, rows] of kept) expect(rowsOf(page)).toEqual(rows);
  });
});

import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { Harness, TINY } from '../../test/model/harness.ts';
import { compact, put } from '../../test/snapshot/stores.ts';
import type { BackendReader } from '../backend/backend.ts';
import { Records } from '../records/records.ts';
import type { MvccStore } from '../store.ts';
import { CompactedError, type KeyRecord, ReadTooLargeError } from '../types.ts';

const KEYS = 1_000;

describe.each(['range', 'rangePage'] as const)('sem-032 %s without time to spare', (method) => {
  /** Reads all keys. Before each of the first `compactions` turns, it adds a key and compacts. */
  function overtaken(revision: number, compactions: number): Error | number | undefined {
    const harness = new Harness({
      ...TINY,
      sliceMs: 0,
      overtakenReadMs: 0,
      headEntries: 2 * KEYS,
      headPartEntries: KEYS,
    });
    const { store } = harness;
    put(store, Object.fromEntries(Array.from({ length: KEYS }, (_, key) => [key, 'x'])));
    let answer: Error | number | undefined;
    store[method]({ key: Buffer.of(0), end: Buffer.of(0), limit: 0, revision }, (error, result) => {
      answer = error ?? result!.count;
    });
    for (let added = 0; added < compactions; added++) {
      put(store, { [`new ${added}`]: 'x' });
      compact(store, store.revision);
      harness.turn(harness.turns.length);
    }
    harness.settle();
    return answer;
  }

  test('a read of the current revision starts again when a compaction passes it', () => {
    expect(overtaken(0, 1)).toBe(KEYS + 1);
  });

  test('but not for ever', () => {
    expect(overtaken(0, 10)).toBeInstanceOf(CompactedError);
  });

  test('a read that names its revision fails', () => {
    expect(overtaken(2, 1)).toBeInstanceOf(CompactedError);
  });
});

test.each([{ filter: () => false }, { rankBy: () => 0 }])(
  'large old records count even if %o leaves them out',
  (choice) => {
    const harness = new Harness({ ...TINY, sliceMs: 0 });
    const { store } = harness;
    for (const value of ['x'.repeat(300_000), 'y']) {
      put(store, Object.fromEntries(Array.from({ length: 10 }, (_, key) => [key, value])));
      harness.settle();
    }
    let scannedBytes: number | undefined;
    store.range({ key: Buffer.of(0), end: Buffer.of(0), limit: 1, revision: 2, ...choice }, (_, result) => {
      scannedBytes = result!.scannedBytes;
    });
    expect(scannedBytes).toBeUndefined();
    harness.settle();
    expect(scannedBytes).toBeGreaterThan(3_000_000);
  },
);

describe.each(['in memory', 'in the index'])('keys that were deleted since, %s', (where) => {
  const all = { key: Buffer.of(0), end: Buffer.of(0), limit: 0 };

  /** Revision 2 has one key, 3 has all of them, and 4 none. */
  function emptied() {
    const headEntries = where === 'in memory' ? 10 * KEYS : KEYS;
    const harness = new Harness({ ...TINY, headEntries, headLagRecords: headEntries, headPartEntries: KEYS });
    const { store } = harness;
    put(store, { first: 'x' });
    put(store, Object.fromEntries(Array.from({ length: KEYS }, (_, key) => [key, 'x'])));
    const transaction = harness.begin(store.appliedIndex + 1);
    transaction.deleteRange(all);
    transaction.commit();
    harness.settle();
    const peek = vi.spyOn(Records.prototype, 'peek');
    onTestFinished(() => peek.mockRestore());
    return { store, peek };
  }

  test('are counted without reading a record', () => {
    const { store, peek } = emptied();
    expect(store.rangeSync({ ...all, revision: 3, countOnly: true }).count).toBe(KEYS + 1);
    expect(peek).not.toHaveBeenCalled();
  });

  test.each([2, 3])('cost a list at revision %i one record for each that it returns', (revision) => {
    const { store, peek } = emptied();
    const { records } = store.rangeSync({ ...all, revision });
    expect(records).toHaveLength(revision === 2 ? 1 : KEYS + 1);
    expect(peek).toHaveBeenCalledTimes(records.length);
  });
});

describe('values that a read leaves out take no memory', () => {
  const all = { key: Buffer.of(0), end: Buffer.of(0), limit: 0, revision: 2 };
  const newestFirst = { limit: 500, rankBy: (_: unknown, position: number) => -position };

  function overwritten(): MvccStore {
    const harness = new Harness({ ...TINY, headEntries: KEYS, headPartEntries: KEYS });
    for (const value of ['x'.repeat(7_000), 'y'.repeat(7_000)]) {
      put(harness.store, Object.fromEntries(Array.from({ length: 500 }, (_, key) => [key, value])));
      harness.settle();
    }
    return harness.store;
  }

  test.each([
    ['old keys', { keysOnly: true }, 500],
    ['old keys by rank', { keysOnly: true, ...newestFirst }, 500],
    ['current keys by rank', { keysOnly: true, ...newestFirst, revision: 0 }, 500],
    ['every hundredth old record', { filter: ({ sub }: KeyRecord) => sub % 100 === 0 }, 5],
  ])('%s', (_, choice, count) => {
    const { records } = overwritten().rangeSync({ ...all, ...choice });
    expect(records).toHaveLength(count);
    const buffers = new Set(records.map(({ encoded }) => encoded.buffer));
    expect([...buffers].reduce((sum, { byteLength }) => sum + byteLength, 0)).toBeLessThan(100_000);
  });

  test('but the candidates of a ranked read count before it has chosen', () => {
    const harness = new Harness({ ...TINY, headEntries: 2 * KEYS, headPartEntries: KEYS });
    put(harness.store, Object.fromEntries(Array.from({ length: KEYS }, (_, key) => [key, 'x'])));
    const rankBy = vi.fn(() => 0);
    expect(() => harness.store.rangeSync({ ...all, limit: KEYS, rankBy, maxBytes: 10_000 })).toThrow(
      ReadTooLargeError,
    );
    expect(rankBy.mock.calls.length).toBeLessThan(KEYS);
  });
});

test.each(['range', 'rangePage'] as const)(
  '%s yields after a few records when each waits for the disk',
  (method) => {
    let reader!: BackendReader;
    const harness = new Harness(
      { ...TINY, blockKeys: 200, encodedRangeKeys: 200, headEntries: 200, headPartEntries: 100 },
      (backend) => {
        reader = backend.openReader();
        vi.spyOn(backend, 'openReader').mockReturnValueOnce(reader);
        return backend;
      },
    );
    const { store } = harness;
    put(store, Object.fromEntries(Array.from({ length: 100 }, (_, key) => [key, 'x'])));
    store.flush(() => {});
    harness.settle();
    store.releaseMemory();
    const get = reader.get.bind(reader);
    reader.get = (...parameters) => {
      harness.nowMs += 5;
      return get(...parameters);
    };
    const startedMs = harness.nowMs;
    let count: number | undefined;
    store[method]({ key: Buffer.from('0'), end: Buffer.of(0), limit: 0, revision: 0 }, (_, result) => {
      count = result!.count;
    });
    expect(harness.nowMs - startedMs).toBeLessThan(100);
    harness.settle();
    expect(count).toBe(100);
    expect(harness.nowMs - startedMs).toBeGreaterThan(500);
  },
);

test.each(['lowest-value', 'highest-value'] as const)(
  'a limit keeps the keys of the %s, and holds few others',
  (rankBy) => {
    const harness = new Harness({ ...TINY, headEntries: 2 * KEYS, headPartEntries: KEYS });
    const sign = rankBy === 'lowest-value' ? 1 : -1;
    // Values repeat, some are empty, and some are prefixes of others.
    const states = [7, 11].map((step) =>
      Array.from(
        { length: KEYS },
        (_, at) => [`${KEYS + at}`, `${(at * step) % 97}`.repeat(50 * (at % 5))] as const,
      ),
    );
    for (const rows of states) {
      put(harness.store, Object.fromEntries(rows));
      harness.settle();
    }
    for (const [at, rows] of states.entries()) {
      const sorted = rows.toSorted(([, a], [, b]) => sign * Buffer.compare(Buffer.from(a), Buffer.from(b)));
      for (const limit of [1, 5, 40]) {
        const range = { key: Buffer.of(0), end: Buffer.of(0), revision: 2 + at, limit, maxBytes: 50_000 };
        const { records, count } = harness.store.rangeSync({ ...range, rankBy });
        expect(records.map(({ key, value }) => [`${Buffer.from(key)}`, `${Buffer.from(value)}`])).toEqual(
          sorted.slice(0, limit).sort(),
        );
        expect(count).toBe(KEYS);
      }
    }
  },
);

describe.each(['range', 'rangePage'] as const)('%s of 1 MB tells its size', (method) => {
  function guesses(sliceMs: number, defersOnLarge: boolean): number {
    const harness = new Harness({ sliceMs, rangeCacheBytes: 0 });
    const value = 'x'.repeat(1_000);
    put(harness.store, Object.fromEntries(Array.from({ length: KEYS }, (_, key) => [key, value])));
    const onLarge = vi.fn();
    const done = vi.fn();
    const all = { key: Buffer.of(0), end: Buffer.of(0), limit: 0, revision: 0 };
    harness.store[method]({ ...all, onLarge, defersOnLarge }, done);
    harness.settle();
    expect(done).toHaveBeenCalledExactlyOnceWith(null, expect.objectContaining({ count: KEYS }));
    if (onLarge.mock.calls.length > 0)
      expect(onLarge.mock.lastCall![0]).toBeGreaterThan(0.8 * KEYS * value.length);
    return onLarge.mock.calls.length;
  }

  test('once, or again if it outgrows that', () => expect(guesses(1e9, false)).toBeOneOf([1, 2]));
  test('also if that is deferred', () => expect(guesses(0, true)).toBeOneOf([1, 2]));
  test('unless it then ends in its first slice', () => expect(guesses(1e9, true)).toBe(0));
});

/** Scans that skip keys: deleted ones, which the oldest run of the index still holds, or all but the last. */
import * as fc from 'fast-check';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { Harness } from '../../test/model/harness.ts';
import { put } from '../../test/snapshot/stores.ts';
import { Run } from '../lsm/run.ts';
import type { KeyRecord, RangeOptions, Store } from '../types.ts';
import { ReadView } from './view.ts';

const KEYS = 20_000;
const LEASE = 7n;
const name = (number: number): string => String(number).padStart(6, '0');
const between = (low: number, high: number) => ({
  key: Buffer.from(name(low)),
  end: Buffer.from(name(high)),
});

function filled(lease = 0n) {
  const harness = new Harness({
    blockKeys: 16,
    mergeSliceKeys: 1_500,
    headCacheEntries: 0,
    maxTransactionMs: 0,
  });
  const { store } = harness;
  const flush = (): void => {
    store.flushHeads(() => {});
    harness.settle();
  };
  // Two runs of equal size are merged into one of many segments.
  for (const odd of [0, 1]) {
    put(
      store,
      Object.fromEntries(Array.from({ length: KEYS / 2 }, (_, at) => [name(2 * at + odd), ''])),
      lease,
    );
    flush();
  }
  const remove = (low: number, high: number): number => {
    const transaction = harness.begin(store.appliedIndex + 1);
    const count = transaction.deleteRange(between(low, high));
    transaction.commit();
    return count;
  };
  const read = (low: number, high: number, limit = 0, revision = 0): number[] =>
    store
      .rangeSync({ ...between(low, high), limit, revision })
      .records.map(({ key }) => Number(Buffer.from(key).toString()));
  return { harness, store, flush, remove, read };
}

test('the head of a queue is found without passing all that was taken from it', () => {
  const { store, flush, remove, read } = filled();
  remove(0, 6_000);
  flush();
  const steps = vi.spyOn(Run.prototype, 'next');
  onTestFinished(() => steps.mockRestore());
  put(store, { elsewhere: '' });
  expect(read(0, KEYS, 1, store.revision - 1)).toEqual([6_000]);
  expect(remove(0, 6_000)).toBe(0);
  expect(steps.mock.calls.length).toBeLessThan(6_000);
});

test('no key inside such a stretch is missed, whether flushed or not', async () => {
  const place = fc.noBias(fc.nat(5_999));
  const step = fc.record({ at: place, turns: fc.nat(6) });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 4 }), place, (steps, low) => {
      const { harness, store, remove, read } = filled();
      const before = store.revision;
      remove(0, 6_000);
      const live = new Set([6_000]);
      for (const { at, turns } of steps) {
        store.flushHeads(() => {});
        harness.turn(turns);
        put(store, { [name(at)]: '' });
        live.add(at);
        expect(read(0, 6_001)).toEqual([...live].sort((a, b) => a - b));
        expect(store.rangePageSync({ ...between(0, 6_001), limit: 0, revision: 0 }).records).toBe(live.size);
      }
      expect(read(low, 6_000, 0, before)).toHaveLength(6_000 - low);
      expect(remove(0, low) + remove(0, 6_001)).toBe(live.size);
    }),
    { numRuns: 6 },
  );
});

describe('the last keys of a range', () => {
  function lastOf(store: Store, options: RangeOptions) {
    const { records, count } = store.rangeSync({ rankBy: 'highest-key', ...options });
    return { count, keys: records.map(({ key }) => Number(Buffer.from(key).toString())) };
  }
  const putFrom = (store: Harness['store'], low: number, length: number) =>
    put(store, Object.fromEntries(Array.from({ length }, (_, at) => [name(low + at), ''])));

  test.each([0, 5_000])('are found without visiting the others, of which %i are unflushed', (added) => {
    const { store } = filled();
    putFrom(store, KEYS, added);
    const visits = vi.spyOn(ReadView.prototype, 'versionAt');
    onTestFinished(() => visits.mockRestore());
    const count = KEYS + added;
    expect(lastOf(store, { ...between(0, 2 * KEYS), limit: 2, revision: 0 })).toEqual({
      count,
      keys: [count - 2, count - 1],
    });
    expect(visits.mock.calls.length).toBeLessThan(600);
  });

  test('are those that a scan of the whole range finds', async () => {
    const place = fc.noBias(fc.nat(KEYS + 2_000));
    const length = fc.noBias(fc.integer({ min: 1, max: 2_000 }));
    const step = fc.record({ at: place, length, isDelete: fc.boolean(), turns: fc.nat(6), low: place });
    await fc.assert(
      fc.property(fc.array(step, { minLength: 6 }), (steps) => {
        const { harness, store, remove } = filled();
        for (const { at, length, isDelete, turns, low } of steps) {
          store.flushHeads(() => {});
          harness.turn(turns);
          if (isDelete) remove(at, at + length);
          else putFrom(store, at, length);
          for (const variant of [
            {},
            { limit: length },
            { key: Buffer.from(name(low)) },
            { revision: store.revision - 1 },
            { filter: ({ version }: KeyRecord) => version > 1 },
          ]) {
            const options = { ...between(0, at + length), limit: 2, revision: 0, ...variant };
            expect(lastOf(store, options)).toEqual(
              lastOf(store, { ...options, rankBy: (_, position) => -position }),
            );
          }
        }
      }),
      { numRuns: 3 },
    );
  });
});

describe('the first keys of a lease', () => {
  const firstOf = (store: Store): number[] =>
    store.leaseKeys(LEASE, undefined, 2).map((key) => Number(Buffer.from(key).toString()));

  test.each([false, true])('are found without passing its former ones again (flushed: %s)', (isFlushed) => {
    const { store, flush, remove } = filled(LEASE);
    remove(1, 6_000);
    if (isFlushed) flush();
    expect(firstOf(store)).toEqual([0, 6_000]);
    remove(6_000, 6_001);
    const steps = vi.spyOn(Run.prototype, 'next');
    onTestFinished(() => steps.mockRestore());
    expect(firstOf(store)).toEqual([0, 6_001]);
    expect(steps.mock.calls.length).toBeLessThan(200);
  });

  test('include one that has come back', () => {
    const { store, flush, remove } = filled(LEASE);
    remove(1, 6_000);
    put(store, { [name(3_000)]: '' }, LEASE);
    expect(firstOf(store)).toEqual([0, 3_000]);
    flush();
    expect(firstOf(store)).toEqual([0, 3_000]);
  });

  test.each(['short', 'long'])('include those that an aborted %s transaction had deleted', (kind) => {
    const { harness, store, remove } = filled(LEASE);
    remove(1, 1_000);
    const transaction =
      kind === 'long'
        ? harness.runLong((begun) => begun.deleteRangeInSteps(between(1_000, 2_000)))!
        : harness.begin(store.appliedIndex + 1);
    transaction.deleteRange(between(1_000, 3_000));
    expect(firstOf(store)).toEqual([0, 3_000]);
    transaction.abort();
    expect(firstOf(store)).toEqual([0, 1_000]);
  });
});

test('the length of keys is bounded by the longest in a run, also after merges', () => {
  const { store, flush } = filled();
  const all = { key: Buffer.of(0), end: Buffer.of(0) };
  expect(store.keyBytesBound(KEYS)).toBeLessThan(3 * store.keyBytes(all));
  put(store, { ['long'.repeat(1_000)]: '' });
  expect(store.keyBytesBound(1)).toBeGreaterThanOrEqual(4_000);
  flush();
  expect(store.keyBytesBound(2)).toBeGreaterThanOrEqual(8_000);
});

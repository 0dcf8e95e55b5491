/** Scans across long stretches of deleted keys, which the oldest run of the index still holds. */
import fc from 'fast-check';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Harness } from '../../test/model/harness.ts';
import { put } from '../../test/snapshot/stores.ts';
import { Run } from '../lsm/run.ts';

const KEYS = 20_000;
const name = (number: number): string => String(number).padStart(6, '0');
const between = (low: number, high: number) => ({
  key: Buffer.from(name(low)),
  end: Buffer.from(name(high)),
});

function filled() {
  const harness = new Harness({ blockKeys: 16, mergeSliceKeys: 1_500, headCacheEntries: 0 });
  const { store } = harness;
  const flush = (): void => {
    store.flushHeads(() => {});
    harness.settle();
  };
  // Two runs of equal size are merged into one of many segments.
  for (const odd of [0, 1]) {
    put(store, Object.fromEntries(Array.from({ length: KEYS / 2 }, (_, at) => [name(2 * at + odd), ''])));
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

test('no key inside such a stretch is missed, whether flushed or not', () => {
  const place = fc.noBias(fc.nat(5_999));
  const step = fc.record({ at: place, turns: fc.nat(6) });
  fc.assert(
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

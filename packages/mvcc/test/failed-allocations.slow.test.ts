/** A host that does not overcommit memory refuses allocations, and JavaScript then throws wherever it is. */
import { expect, test, vi } from 'vitest';
import type { StoreLimits } from '../src/options.ts';
import { SpanBounds } from '../src/range-cache/span-bounds.ts';
import { Entry, Leases } from './model/commands.ts';
import { Harness } from './model/harness.ts';
import { bytesOf } from './model/model-store.ts';

const ALL = { key: bytesOf('\0'), end: bytesOf('\0'), revision: 0, limit: 0 };

/**
 * Runs `work`, whose `nth` allocation of a typed array fails. Returns that error, or null if it needed fewer.
 */
function failAllocation(nth: number, work: () => void): Error | null {
  const refusal = new RangeError('Array buffer allocation failed');
  const types = [Uint8Array, Int32Array, Uint32Array, Float64Array];
  let left = nth;
  for (const type of types) {
    const failing = new Proxy(type, {
      construct(target, parameters) {
        // V8 keeps smaller ones in its heap.
        if (parameters[0] * type.BYTES_PER_ELEMENT > 64 && --left === 0) throw refusal;
        return Reflect.construct(target, parameters);
      },
    });
    vi.stubGlobal(type.name, failing);
    type.prototype.constructor = failing;
  }
  try {
    work();
  } catch (error) {
    if (error !== refusal) throw error;
  } finally {
    vi.unstubAllGlobals();
    for (const type of types) type.prototype.constructor = type;
  }
  return left <= 0 ? refusal : null;
}

/** Puts the keys from `first` on, out of order. */
function putKeys(harness: Harness, first: number, count: number): void {
  const puts = Array.from({ length: count }, (_, at) => {
    return { kind: 'put', key: `k${first + ((at * 7) % count)}`, value: 'v', lease: BigInt(at % 3) } as const;
  });
  new Entry(puts, null, false).apply(harness);
}

const LIMITS: Partial<StoreLimits> = { maxTransactionMs: Number.POSITIVE_INFINITY };

test('a read that fails at each of its allocations leaves later reads correct', () => {
  let nth = 1;
  for (; ; nth++) {
    const harness = new Harness(LIMITS);
    putKeys(harness, 0, 200);
    harness.store.flushHeads(() => {});
    harness.settle();
    putKeys(harness, 100, 1_200);
    harness.store.flush(() => {});
    harness.settle();
    // After a start, the first reads sort the keys and fill the caches.
    harness.crash();
    const error = failAllocation(nth, () => {
      harness.store.leaseKeys(1n);
      harness.store.rangePageSync({ ...ALL, limit: 300 });
      harness.store.rangeSync(ALL);
    });
    if (error === null) break;
    harness.expectSame();
    new Leases().apply(harness);
  }
  expect(nth).toBeGreaterThan(5);
});

test.each([100, 1_100])('so does one that adds any of the first %i spans to the range cache', (count) => {
  const bounds = new SpanBounds();
  // The first one shares no prefix with the rest. A prefix that gets shorter would mend the damage.
  const keys = Array.from({ length: 1_100 }, (_, at) => bytesOf(at === 0 ? 'a' : `k${1_000 + at}`));
  for (const [at, key] of keys.entries()) {
    let nth = at < count ? 1 : Number.POSITIVE_INFINITY;
    while (failAllocation(nth, () => bounds.insert(at + 1, key)) !== null) nth++;
  }
  expect(keys.map((key) => bounds.find(key))).toEqual(keys.map((_, at) => at + 1));
});

test('a flush that cannot begin fails the store, whoever has asked for it', () => {
  const harness = new Harness(LIMITS);
  putKeys(harness, 0, 1);
  const onFlushed = vi.fn();
  const error = failAllocation(1, () => harness.store.flush(onFlushed));
  expect(onFlushed).toHaveBeenCalledWith(error);
  expect(harness.fatal).toBe(error);
});

test('a store that is failed after a write could not allocate stores nothing of that write', () => {
  let nth = 1;
  for (; ; nth++) {
    const harness = new Harness({ ...LIMITS, headEntries: 100 });
    // The second flush of heads waits for the first, and would take whatever is in memory by then.
    putKeys(harness, 0, 100);
    putKeys(harness, 100, 100);
    const transaction = harness.begin(3);
    const error = failAllocation(nth, () => {
      for (let at = 0; at < 600; at++) transaction.put(bytesOf(`new${at}`), bytesOf('v'), 0n);
    });
    if (error === null) break;
    transaction.abort();
    harness.store.fail(error);
    harness.settle();
    harness.fatal = null;
    harness.crash();
    harness.expectSame();
  }
  expect(nth).toBeGreaterThan(10);
});

test('it also closes after a commit that could not allocate', async () => {
  const { store, backend } = new Harness(LIMITS);
  const transaction = store.begin(1, 1);
  for (let at = 0; at < 600; at++) transaction.put(bytesOf(`k${at}`), bytesOf('v'), 0n);
  const error = failAllocation(1, () => transaction.commit())!;
  store.fail(error);
  await expect(store.close()).rejects.toBe(error);
  expect(() => backend.openWriter()).not.toThrow();
});

test('a snapshot that cannot be opened says so, and the store goes on', () => {
  const harness = new Harness(LIMITS);
  putKeys(harness, 0, 10);
  harness.store.flush(() => {});
  harness.settle();
  const onOpened = vi.fn();
  const error = failAllocation(1, () => harness.store.openSnapshot(onOpened));
  harness.settle();
  expect(onOpened).toHaveBeenCalledExactlyOnceWith(error, null);
  // It would wait for ever if the snapshot still held the tables.
  const onFlushed = vi.fn();
  putKeys(harness, 10, 10);
  harness.store.flush(onFlushed);
  harness.settle();
  expect(onFlushed).toHaveBeenCalledWith(null);
});

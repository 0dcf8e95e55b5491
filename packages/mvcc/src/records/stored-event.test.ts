import { describe, expect, onTestFinished, test } from 'vitest';
import { memoryBackend } from '../backend/memory.ts';
import { openStore } from '../store.ts';
import { WatchHub } from '../watch/hub.ts';
import type { WatchOptions, WatchRuntime } from '../watch/types.ts';
import type { WatchConsumer } from '../watch/watch.ts';

const KEY: Uint8Array = Uint8Array.of(1, 2, 3);
const STALLED: WatchRuntime = {
  monotonicMs: () => 0,
  setTimer: () => ({ cancel() {} }),
  afterPoll() {},
  randomInt: () => 0,
};

describe.each([100, 20_000, 70_000])('with a value of %i bytes', (valueBytes) => {
  const value = Buffer.alloc(valueBytes, 'value');

  function setUp() {
    const store = openStore({
      storage: { backend: memoryBackend() },
      monotonicMs: () => 0,
      afterPoll: (callback) => void setImmediate(callback),
      limits: { recordCacheBytes: 0 },
    });
    onTestFinished(() => store.close());
    function put() {
      const transaction = store.begin(1, 1);
      transaction.put(KEY, value, 0n);
      return transaction.commit()!;
    }
    return { store, put, freeMemtable: () => new Promise((resolve) => store.flush(resolve)) };
  }

  test('an event that was read in time outlasts the memtable', async () => {
    const { put, freeMemtable } = setUp();
    const event = put().events[0]!;
    const peeked: Buffer[] = [];
    const peek = () =>
      event.peek((bytes, start, end) => peeked.push(Buffer.from(bytes.subarray(start, end))));
    peek();
    const { encoded } = event;
    await freeMemtable();
    peek();
    expect(peeked.map((bytes) => bytes.equals(encoded))).toEqual([true, true]);
    expect(event.key).toEqual(KEY);
    expect(value.equals(event.record.value)).toBe(true);
  });

  test('an event lends its key before and after it is read', () => {
    const event = setUp().put().events[0]!;
    const peeked: Uint8Array[] = [];
    const peek = () => event.peekKey((bytes, start, end) => peeked.push(bytes.slice(start, end)));
    peek();
    const { key } = event.record;
    peek();
    expect([key, ...peeked]).toEqual([KEY, KEY, KEY]);
  });

  test('a record outlasts the memtable', async () => {
    const { store, put, freeMemtable } = setUp();
    put();
    const read = store.get(KEY)!.value;
    await freeMemtable();
    expect(value.equals(read)).toBe(true);
  });

  test('so does an event that waits in the hub', async () => {
    const { store, put, freeMemtable } = setUp();
    const hub = new WatchHub(store, STALLED);
    hub
      .openStream({} as WatchConsumer)
      .create({ id: 0, key: KEY, end: null, startRevision: 0 } as WatchOptions);
    const batch = put();
    hub.publish(batch);
    await freeMemtable();
    expect(value.equals(batch.events[0]!.record.value)).toBe(true);
  });

  test('a key does not keep its value in memory, and a late read throws', async () => {
    const { put, freeMemtable } = setUp();
    const event = put().events[0]!;
    const { key } = event;
    await freeMemtable();
    expect(key).toEqual(KEY);
    expect(() => event.encoded).toThrow('retained before its memtable is freed');
  });
});

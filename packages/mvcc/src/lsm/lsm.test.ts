/** The index against a map, at a size that has levels, full blocks and several restarts in each. */
import { expect, test } from 'vitest';
import { memoryBackend } from '../backend/memory.ts';
import { EMPTY, latin1 } from '../bytes.ts';
import { RecordFields } from '../format/log-record.ts';
import { readPointerMain } from '../format/revision.ts';
import { RUNS } from '../format/tables.ts';
import { Heads, LIVE_ONLY } from '../read/heads.ts';
import { readManifest } from '../rows/state.ts';
import { IndexLoader } from '../writer/index-loader.ts';
import { buildFilter, filterHash, mayContain } from './bloom-filter.ts';
import { ROW_BYTES } from './rows.ts';

const bytesOf = (key: string): Uint8Array => Buffer.from(key, 'latin1');
/** Many of these keys are prefixes of others. */
const keyOf = (n: number): string => [...n.toString(4)].map((digit) => '\0a\x80\xff'[Number(digit)]).join('');
const LEASES = [0n, 0n, 1n, 255n, -1n, 1n << 40n];

function world() {
  const backend = memoryBackend();
  const loader = new IndexLoader(backend.openReader(), backend.openWriter(), { blockKeys: 512 });
  const model = new Map<string, RecordFields>();
  let main = 1;
  const change = (key: string, tombstone: boolean, lease = 0n): void => {
    const head = Object.assign(
      new RecordFields(),
      { main: ++main, tombstone },
      tombstone ? {} : { version: 1, lease },
    );
    loader.heads.active.set(loader.touch(bytesOf(key)), head);
    model.set(key, head);
  };
  return { backend, heads: loader.heads, model, change, flush: () => loader.flush(main) };
}

const seed = Number(process.env.QUORATE_SEED ?? 20261225);

test(`gets, scans, counts and leases agree with a map through merges at every level (seed ${seed})`, () => {
  let state = seed;
  const random = (bound: number): number => {
    state = (Math.imul(state, 1_664_525) + 1_013_904_223) >>> 0;
    return Math.floor((state / 2 ** 32) * bound);
  };
  const { backend, model, change, flush } = world();
  const levels = new Set<number>();
  for (let round = 0; round < 160; round++) {
    for (let i = round === 0 ? 6_000 : 30; i > 0; i--)
      change(keyOf(random(i % 3 === 0 ? 40 : 6_000)), random(4) === 0, LEASES[random(6)]);
    flush();
    if (round % 11 !== 0) continue;
    const reader = backend.openReader();
    const heads = new Heads(reader, round % 2 === 0 ? 0 : 5_000);
    const all = [...model.keys()].sort();
    const live = all.filter((key) => !model.get(key)!.tombstone);
    for (let i = 0; i < 30; i++) {
      const [low, high] = [keyOf(random(i % 2 === 0 ? 40 : 7_000)), keyOf(random(7_000))];
      expect(heads.lookup(bytesOf(low))?.main).toBe(model.get(low)?.main);
      const inside = live.filter((key) => key >= low && key < high);
      expect(heads.count(bytesOf(low), bytesOf(high))).toBe(inside.length);
      const { items } = heads.scan(bytesOf(low), bytesOf(high), LIVE_ONLY, 5);
      expect(items.map(({ key }) => latin1(key))).toEqual(inside.slice(0, 5));
    }
    const scanned = heads.scan(EMPTY, null, 0, 10_000).items.map(({ head }) => head.main);
    expect(scanned.join()).toBe(all.map((key) => model.get(key)!.main).join());
    for (const lease of LEASES.slice(2))
      expect(heads.leaseKeys(lease).map(latin1).join()).toBe(
        live.filter((key) => model.get(key)!.lease === lease).join(),
      );
    const { trees } = readManifest(reader);
    for (const { level } of trees.live.slice(0, -1)) levels.add(level);
    const stored = new Set<number>();
    reader.scan(RUNS, { low: EMPTY, high: null }, (key, value) => {
      expect(value.length).toBeLessThanOrEqual(ROW_BYTES);
      stored.add(readPointerMain(key, 0));
      return true;
    });
    expect(stored).toEqual(new Set(Object.values(trees).flatMap((runs) => runs.map(({ id }) => id))));
  }
  expect([...levels].sort()).toEqual([0, 1, 2]);
});

test.each([
  ['sealed', 0],
  ['frozen in place', 10_000],
])(
  "part of a lease's keys is read from the runs, a layer that is %s, and newer changes",
  (_, cacheEntries) => {
    const { heads, model, change, flush } = world();
    for (let step = 0; step < 900; step++) {
      if (step === 400) flush();
      if (step === 650) heads.beginFlush(cacheEntries);
      change(keyOf((step * 37) % 331), step % 7 === 0, step % 5 === 0 ? 2n : 1n);
      const [low, limit] = [keyOf((step * 11) % 400), 1 + (step % 23)];
      const expected = [...model.keys()].filter((key) => model.get(key)!.lease === 1n && key >= low).sort();
      expect(heads.leaseKeys(1n, bytesOf(low), limit).map(latin1)).toEqual(expected.slice(0, limit));
    }
  },
);

test("a lease's keys between its former ones are found again", () => {
  const { heads, change, flush } = world();
  const keys = Array.from({ length: 100 }, (_, n) => `${100 + n}`);
  for (const key of keys) change(key, false, 1n);
  flush();
  for (const key of keys) if (!key.endsWith('0')) change(key, true);
  expect([1, 2].map(() => heads.leaseKeys(1n).length)).toEqual([10, 10]);
});

test('a scan yields among many deletion markers, and they vanish once they outweigh the keys', () => {
  const { backend, change, flush } = world();
  const changeAll = (from: number, to: number, tombstone: boolean): void => {
    for (let n = from; n < to; n++) change(`${10_000 + n}`, tombstone);
    flush();
  };
  changeAll(0, 10_000, false);
  changeAll(0, 3_000, true);
  const heads = new Heads(backend.openReader(), 0);
  const { items, next } = heads.scan(EMPTY, null, LIVE_ONLY, 1);
  expect(items).toEqual([]);
  expect(latin1(heads.scan(next!, null, LIVE_ONLY, 1).items[0]!.key)).toBe('13000');
  changeAll(3_000, 4_000, true);
  expect(readManifest(backend.openReader()).trees.live).toMatchObject([{ entries: 6_000 }]);
});

test('a filter passes all of its keys and few others, and its bits never change', () => {
  const hashes = Array.from({ length: 20_000 }, (_, n) => filterHash(bytesOf(`key ${10_000 + n}`), 9));
  const filter = buildFilter(hashes.slice(0, 10_000));
  expect(hashes.slice(0, 10_000).every((hash) => mayContain(filter, hash))).toBe(true);
  expect(hashes.slice(10_000).filter((hash) => mayContain(filter, hash)).length).toBeLessThan(150);
  expect(filterHash(filter, filter.length)).toMatchInlineSnapshot(`360266058`);
});

test('cached blocks count as memory once, until they are dropped', () => {
  const { backend, change, flush } = world();
  for (let n = 0; n < 2_000; n++) change(keyOf(n), false);
  flush();
  const reader = backend.openReader();
  const heads = new Heads(reader, 1 << 20);
  const uncached = heads.bytes;
  for (let n = 0; n < 2_000; n++) heads.count(bytesOf(keyOf(n)), null);
  expect(heads.bytes - uncached).toBe(readManifest(reader).trees.live[0]!.bytes);
  heads.releaseMemory();
  expect(heads.bytes).toBe(uncached);
});

/** No single call takes more memory than the member has. The smallest limit leaves it 32 MB. */
import { Status } from '@quorate/grpc-server';
import { limits, RangeRequest_SortTarget as SortTarget, services } from '@quorate/proto';
import { beforeAll, describe, expect, test, vi } from 'vitest';
import type { Member } from '../src/member/member.ts';
import { ask, handlersOf, openStream, refusalOf } from './support/cluster-clients.ts';
import { callStream } from './support/direct-calls.ts';
import { SimCluster } from './support/sim-cluster.ts';

const { DeleteRange, Put, Range, RangeStream, Txn } = services['etcdserverpb.KV'];
const { Watch } = services['etcdserverpb.Watch'];
const keyOf = (number: number, bytes = 0) => Buffer.from(String(number).padStart(5, '0').padEnd(bytes));
const first = (count: number) => ({ key: keyOf(0), rangeEnd: keyOf(count) });
const exhausted = (text: string) => [Status.RESOURCE_EXHAUSTED, expect.stringContaining(text)];
const REFUSED = exhausted('nothing was written');

let cluster: SimCluster;
let member: Member;

async function start(names: string[]): Promise<void> {
  cluster = new SimCluster(1, names, { memoryBytes: 128e6, maxRequestBytes: 1.5e6, storeLimits: {} });
  await cluster.bootstrap();
  member = await cluster.leader();
}

async function startWith40Megabytes(): Promise<void> {
  await start(['a', 'b']);
  for (let i = 0; i < 40; i++) await ask(cluster, member, Put, { key: keyOf(i), value: Buffer.alloc(1e6) });
}

describe('ranges', () => {
  beforeAll(startWith40Megabytes);

  test.each([
    { name: 'in key order', fits: 30, options: {} },
    { name: 'filtered', fits: 15, options: { minModRevision: 1n } },
    { name: 'ranked', fits: 15, options: { sortTarget: SortTarget.MOD, limit: 100n } },
    { name: 'sorted', fits: 15, options: { sortTarget: SortTarget.VALUE } },
  ])('$name, $fits MB are read and more are refused', async ({ fits, options }) => {
    const read = (count: number) => ask(cluster, member, Range, { ...first(count), ...options });
    expect(await refusalOf(read(fits + 3))).toEqual(exhausted('read it in pages'));
    expect((await read(fits)).kvs.length).toBe(fits);
  });

  test('a stream goes on when large values follow small ones', async () => {
    const success = Array.from({ length: 70 }, (_, i) => ({ requestPut: { key: Buffer.of(1, i) } }));
    await ask(cluster, member, Txn, { success });
    const request = RangeStream.request.encode({ ...first(40), key: Buffer.of(1) });
    const { status, messages } = await cluster.until(
      callStream(handlersOf(member), RangeStream.path, [request]),
    );
    const kvs = messages.flatMap((message) => RangeStream.response.decode(message).rangeResponse!.kvs);
    expect([status, kvs.length]).toEqual([Status.OK, 110]);
  });

  test('values that are only compared or left out do not count', async () => {
    const compare = [{ ...first(40), target: 3, value: Buffer.alloc(1e6) }];
    const success = [{ requestRange: { ...first(40), keysOnly: true } }];
    expect((await ask(cluster, member, Txn, { compare, success })).succeeded).toBe(true);
  });

  test.each([
    { name: 'ranges', success: Array(2).fill({ requestRange: first(10) }) },
    { name: 'gets', success: Array(20).fill({ requestRange: { key: keyOf(0) } }) },
  ])('the $name of a txn count together, and no member keeps its writes', async ({ name, success }) => {
    expect(await refusalOf(ask(cluster, member, Txn, { success }))).toContain(Status.RESOURCE_EXHAUSTED);
    const key = Buffer.from(name);
    const writing = ask(cluster, member, Txn, { success: [{ requestPut: { key } }, ...success] });
    expect(await refusalOf(writing)).toEqual(REFUSED);
    await cluster.settled();
    expect(cluster.running.map(({ store }) => store.get(key))).toEqual([null, null]);
  });
});

test('puts that would write too many stored values again never reach the log', async () => {
  await startWith40Megabytes();
  const touch = (count: number) => {
    const success = Array.from({ length: count }, (_, i) => ({
      requestPut: { key: keyOf(i), ignoreValue: true },
    }));
    return ask(cluster, member, Txn, { success });
  };
  const { revision } = member.store;
  expect(await refusalOf(touch(9))).toEqual(exhausted('put fewer keys'));
  expect(member.store.revision).toBe(revision);
  await touch(7);
  expect(member.store.get(keyOf(6))).toMatchObject({ version: 2, value: { length: 1e6 } });
});

test('a delete whose previous values do not fit deletes nothing', async () => {
  await startWith40Megabytes();
  const remove = (count: number) => ask(cluster, member, DeleteRange, { ...first(count), prevKv: true });
  expect((await remove(15)).prevKvs.length).toBe(15);
  expect(await refusalOf(remove(40))).toEqual(REFUSED);
  await cluster.settled();
  expect(cluster.running.map(({ store }) => store.get(keyOf(15))?.version)).toEqual([1, 1]);
});

test('the previous values of the puts in a txn count too', async () => {
  await startWith40Megabytes();
  const success = Array.from({ length: 20 }, (_, i) => ({ requestPut: { key: keyOf(i), prevKv: true } }));
  expect(await refusalOf(ask(cluster, member, Txn, { success }))).toEqual(REFUSED);
  expect(member.store.get(keyOf(0))?.version).toBe(1);
});

test('a watch whose previous values do not fit ends as compacted, and no other does', async () => {
  await startWith40Megabytes();
  const revision = BigInt(member.store.revision + 1);
  /** @returns a function that tells what it has received */
  function watch(options: object): () => string[] {
    const stream = openStream(member, Watch.path);
    stream.send(Watch.request.encode({ createRequest: { ...options, startRevision: revision } }));
    return () =>
      stream.messages.flatMap((message) => {
        const { canceled, compactRevision, events } = Watch.response.decode(message);
        if (canceled) return [`compacted at +${compactRevision - revision}`];
        return events.map(({ prevKv }) => `event after ${prevKv?.value.length}`);
      });
  }
  const watchAll = () => ({
    // Enough to make the range crowded.
    heavy: Array.from({ length: 20 }, () => watch({ ...first(40), prevKv: true })),
    light: [0, 39].map((number) => watch({ key: keyOf(number), prevKv: true })),
    plain: watch(first(40)),
  });

  const live = watchAll();
  await ask(cluster, member, DeleteRange, first(40));
  await ask(cluster, member, Put, { key: keyOf(1) });
  await cluster.pass(100);
  const catchingUp = watchAll();
  await cluster.pass(100);

  for (const { heavy, light, plain } of [live, catchingUp]) {
    for (const received of heavy) expect(received()).toEqual(['compacted at +1']);
    for (const received of light) expect(received()).toEqual(['event after 1000000']);
    expect(plain().length).toBe(41);
  }
});

test('sorted keys without values count once', async () => {
  await start(['a']);
  for (let i = 0; i < 180; i++) await ask(cluster, member, Put, { key: keyOf(i, 1e5) });
  const sorted = { sortTarget: SortTarget.MOD, keysOnly: true };
  const read = (count: number) => ask(cluster, member, Range, { ...first(count), ...sorted });
  expect((await read(150)).kvs.length).toBe(150);
  expect(await refusalOf(read(180))).toEqual(exhausted('read it in pages'));
});

test('a delete of too many keys never reaches the log, and can be done in parts', async () => {
  await start(['a']);
  for (let from = 0; from < 4_000; from += 100) {
    const success = Array.from({ length: 100 }, (_, i) => ({
      requestPut: { key: keyOf(from + i, from === 0 ? 0 : 1_000) },
    }));
    await ask(cluster, member, Txn, { success });
  }
  const lower = { requestDeleteRange: first(2_000) };
  const upper = { requestDeleteRange: { key: keyOf(2_000), rangeEnd: keyOf(4_000) } };
  const { committedIndex } = member;

  expect(await refusalOf(ask(cluster, member, DeleteRange, first(4_000)))).toEqual(exhausted('fewer keys'));
  const nested = { success: [lower], failure: [{ requestTxn: { success: [upper] } }] };
  expect(await refusalOf(ask(cluster, member, Txn, nested))).toEqual(exhausted('fewer keys'));
  expect(member.committedIndex).toBe(committedIndex);

  await ask(cluster, member, Txn, { success: [lower] });
  expect((await ask(cluster, member, DeleteRange, first(4_000))).deleted).toBe(2_000n);
});

test('the keys of a delete are not measured if the whole store would fit', async () => {
  await start(['a']);
  for (let i = 0; i < 10; i++) await ask(cluster, member, Put, { key: keyOf(i) });
  const keyBytes = vi.spyOn(member.store, 'keyBytes');
  expect((await ask(cluster, member, DeleteRange, first(10))).deleted).toBe(10n);
  expect(keyBytes).not.toHaveBeenCalled();
});

test('nor are short keys, however large their values make the store', async () => {
  await startWith40Megabytes();
  const keyBytes = vi.spyOn(member.store, 'keyBytes');
  expect((await ask(cluster, member, DeleteRange, first(40))).deleted).toBe(40n);
  expect(keyBytes).not.toHaveBeenCalled();
});

test('nor are the ranges of a txn counted one by one', async () => {
  await start(['a']);
  for (let i = 0; i < 10; i++) await ask(cluster, member, Put, { key: keyOf(i) });
  const rangeSync = vi.spyOn(member.store, 'rangeSync');
  await ask(cluster, member, Txn, { success: Array(100).fill({ requestDeleteRange: first(10) }) });
  expect(rangeSync).toHaveBeenCalledOnce();
});

test('a delete of a few very long keys is refused too', async () => {
  await start(['a']);
  for (let i = 0; i < 5; i++) await ask(cluster, member, Put, { key: keyOf(i, 900_000) });
  expect(await refusalOf(ask(cluster, member, DeleteRange, first(5)))).toEqual(exhausted('fewer keys'));
  expect((await ask(cluster, member, DeleteRange, first(4))).deleted).toBe(4n);
});

test('a txn may have 10,000 gets if the limit on operations allows it', async () => {
  cluster = new SimCluster(1, ['a'], { maxTxnOps: 10_000, maxRequestBytes: 1.5e6 });
  await cluster.bootstrap();
  member = await cluster.leader();
  const success = Array(10_000).fill({ requestRange: { key: keyOf(0) } });
  expect((await ask(cluster, member, Txn, { success })).responses.length).toBe(10_000);
});

test('however much memory there is, a stream reads no chunk that a message could not hold', async () => {
  cluster = new SimCluster(1, ['a']);
  await cluster.bootstrap();
  member = await cluster.leader();
  const rangePage = vi.spyOn(member.store, 'rangePage');
  const request = RangeStream.request.encode(first(1));
  await cluster.until(callStream(handlersOf(member), RangeStream.path, [request]));
  expect(member.limits.maxCallBytes).toBeGreaterThan(limits.maxMessageBytes);
  expect(rangePage.mock.calls[0]![0].maxBytes).toBeLessThan(limits.maxMessageBytes);
});

/** No single call takes more memory than the member has. The smallest limit leaves it 32 MB. */
import { Status } from '@quorate/grpc-server';
import { RangeRequest_SortTarget as SortTarget, services } from '@quorate/proto';
import { beforeAll, describe, expect, test } from 'vitest';
import type { Member } from '../src/member/member.ts';
import { ask, refusalOf } from './support/cluster-clients.ts';
import { SimCluster } from './support/sim-cluster.ts';

const { DeleteRange, Put, Range, Txn } = services['etcdserverpb.KV'];
const keyOf = (number: number, bytes = 0) => Buffer.from(String(number).padStart(5, '0').padEnd(bytes));
const first = (count: number) => ({ key: keyOf(0), rangeEnd: keyOf(count) });
const exhausted = (text: string) => [Status.RESOURCE_EXHAUSTED, expect.stringContaining(text)];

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

  test('values that are only compared or left out do not count', async () => {
    const compare = [{ ...first(40), target: 3, value: Buffer.alloc(1e6) }];
    const success = [{ requestRange: { ...first(40), keysOnly: true } }];
    expect((await ask(cluster, member, Txn, { compare, success })).succeeded).toBe(true);
  });

  test.each([
    { name: 'ranges', success: Array(2).fill({ requestRange: first(10) }) },
    { name: 'gets', success: Array(20).fill({ requestRange: { key: keyOf(0) } }) },
  ])('the $name of a txn count together, and its writes hold on all members', async ({ name, success }) => {
    expect(await refusalOf(ask(cluster, member, Txn, { success }))).toContain(Status.RESOURCE_EXHAUSTED);
    const key = Buffer.from(name);
    const writing = ask(cluster, member, Txn, { success: [...success, { requestPut: { key } }] });
    expect(await refusalOf(writing)).toEqual(exhausted('larger than max'));
    await cluster.settled();
    expect(cluster.running.map(({ store }) => store.get(key)?.version)).toEqual([1, 1]);
  });
});

test('a delete whose previous values do not fit is applied without them', async () => {
  await startWith40Megabytes();
  const remove = (count: number) => ask(cluster, member, DeleteRange, { ...first(count), prevKv: true });
  expect((await remove(15)).prevKvs.length).toBe(15);
  expect(await refusalOf(remove(40))).toEqual(exhausted('larger than max'));
  await cluster.settled();
  expect(cluster.running.map(({ store }) => store.get(keyOf(39)))).toEqual([null, null]);
});

test('a delete of too many keys never reaches the log, and can be done in parts', async () => {
  await start(['a']);
  for (let from = 0; from < 4_000; from += 100) {
    const success = Array.from({ length: 100 }, (_, i) => ({ requestPut: { key: keyOf(from + i, 1_000) } }));
    await ask(cluster, member, Txn, { success });
  }
  const lower = { requestDeleteRange: first(2_000) };
  const upper = { requestDeleteRange: { key: keyOf(2_000), rangeEnd: keyOf(4_000) } };
  const { committedIndex } = member;

  expect(await refusalOf(ask(cluster, member, DeleteRange, first(4_000)))).toEqual(exhausted('fewer keys'));
  const nested = { failure: [lower, { requestTxn: { success: [upper] } }] };
  expect(await refusalOf(ask(cluster, member, Txn, nested))).toEqual(exhausted('fewer keys'));
  expect(member.committedIndex).toBe(committedIndex);

  await ask(cluster, member, Txn, { success: [lower], failure: [upper] });
  expect((await ask(cluster, member, DeleteRange, first(4_000))).deleted).toBe(2_000n);
});

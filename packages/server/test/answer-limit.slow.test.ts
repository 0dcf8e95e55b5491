/** A write whose answer would be too large changes nothing, on any member. The limit here is 200 kB. */
import { Status } from '@quorate/grpc-server';
import { RangeRequest_SortTarget as SortTarget, services } from '@quorate/proto';
import { expect, test } from 'vitest';
import type { MemberConfig } from '../src/config/member-config.ts';
import { ask, refusalOf } from './support/cluster-clients.ts';
import { SimCluster } from './support/sim-cluster.ts';

const { DeleteRange, Put, Txn } = services['etcdserverpb.KV'];
const REFUSED = [Status.RESOURCE_EXHAUSTED, expect.stringContaining('nothing was written')];
const keyOf = (number: number) => Buffer.from(String(number).padStart(3, '0'));
const first = (count: number) => ({ key: keyOf(0), rangeEnd: keyOf(count) });
const value = Buffer.alloc(10_000);
const requestPut = { key: Buffer.from('written') };

async function start(keys: number, config: Partial<MemberConfig> = {}) {
  const cluster = new SimCluster(1, ['a', 'b', 'c'], config);
  await cluster.bootstrap();
  // The other members have no such limit, and must refuse all the same.
  const member = cluster.others(await cluster.leader())[0]!;
  Object.assign(member.limits, { maxCallBytes: 400_000, maxRequestBytes: 100_000 });
  for (let at = 0; at < keys; at++) await ask(cluster, member, Put, { key: keyOf(at), value });
  const expectRevision = async (revision: number) => {
    await cluster.settled();
    expect(cluster.running.map(({ store }) => store.revision)).toEqual(Array(3).fill(revision));
    expect(new Set(cluster.running.map(({ stateHash }) => stateHash)).size).toBe(1);
  };
  return { cluster, member, expectRevision };
}

test.each([false, true])(
  'every kind of answer counts (the feature level is held: %s)',
  async (holdFeatureLevel) => {
    const { cluster, member, expectRevision } = await start(30, { holdFeatureLevel });
    const txn = (...steps: object[]) => ask(cluster, member, Txn, { success: [{ requestPut }, ...steps] });
    const range = (options: object) => ({ requestRange: { ...first(30), ...options } });
    const each = (step: (key: Buffer) => object) => Array.from({ length: 30 }, (_, at) => step(keyOf(at)));
    const removal = { ...first(30), prevKv: true };
    expect(await refusalOf(ask(cluster, member, DeleteRange, removal))).toEqual(REFUSED);
    for (const steps of [
      [{ requestDeleteRange: removal }],
      [{ requestTxn: { success: [range({})] } }],
      [range({ limit: 25n })],
      [range({ limit: 25n, sortTarget: SortTarget.MOD })],
      [range({ keysOnly: true, sortTarget: SortTarget.VALUE })],
      [range({ limit: 15n }), range({ minModRevision: 17n })],
      each((key) => ({ requestRange: { key } })),
      each((key) => ({ requestPut: { key, prevKv: true } })),
    ]) {
      expect(await refusalOf(txn(...steps))).toEqual(REFUSED);
    }
    await expectRevision(31);

    for (const [options, length] of [
      [{ limit: 15n }, 15],
      [{ limit: 15n, sortTarget: SortTarget.MOD }, 15],
      [{ minModRevision: 17n }, 15],
      [{ keysOnly: true }, 30],
    ] as const) {
      expect((await txn(range(options))).responses[1]).toMatchObject({ responseRange: { kvs: { length } } });
    }
    const { prevKvs } = await ask(cluster, member, DeleteRange, { ...first(15), prevKv: true });
    expect(prevKvs.map((record) => record.value.length)).toEqual(Array(15).fill(value.length));
    await expectRevision(36);
  },
);

test('err-AnswerTooLarge writes that were still on their way count, and so do those of the txn itself', async () => {
  const { cluster, member, expectRevision } = await start(0);
  const puts = Array.from({ length: 30 }, (_, at) => ask(cluster, member, Put, { key: keyOf(at), value }));
  const removal = ask(cluster, member, DeleteRange, { ...first(30), prevKv: true });
  expect(await refusalOf(removal)).toEqual(REFUSED);
  await Promise.all(puts);
  const gets = Array(30).fill({ requestRange: requestPut });
  const success = [{ requestPut: { ...requestPut, value } }, ...gets];
  expect(await refusalOf(ask(cluster, member, Txn, { success }))).toEqual(REFUSED);
  await expectRevision(31);
});

test('a delete that takes many turns is undone too, and stays so when the log is replayed', async () => {
  const storeLimits = { maxTransactionMs: 0, deleteStepKeys: 2 };
  const { cluster, member, expectRevision } = await start(30, { storeLimits });
  expect(await refusalOf(ask(cluster, member, DeleteRange, { ...first(30), prevKv: true }))).toEqual(REFUSED);
  await expectRevision(31);
  const name = cluster.nameOf(member);
  cluster.crash(name);
  const restarted = await cluster.start(name);
  await expectRevision(31);
  expect((await ask(cluster, restarted, DeleteRange, first(30))).deleted).toBe(30n);
  await expectRevision(32);
});

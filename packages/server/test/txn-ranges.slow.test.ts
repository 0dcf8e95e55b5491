/** What the ranges of a txn may load: nothing where nobody waits, and a bounded amount elsewhere. */
import {
  RangeRequest_SortOrder as SortOrder,
  RangeRequest_SortTarget as SortTarget,
  services,
} from '@quorate/proto';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import type { TxnOperation } from '../src/apply/operations.ts';
import type { Member } from '../src/member/member.ts';
import { rangeOfKey } from '../src/services/kv/requests.ts';
import { call } from './support/direct-calls.ts';
import { type RunningMember, runMember } from './support/running-member.ts';
import { SimCluster } from './support/sim-cluster.ts';
import { put } from './support/sim-member.ts';

const KV = services['etcdserverpb.KV'];

/** Counts the ranges that the member reads from now on while it applies entries. */
function countRanges({ store }: Member): { ranges: number } {
  const counter = { ranges: 0 };
  const begin = store.begin.bind(store);
  store.begin = (index, term) => {
    const transaction = begin(index, term);
    if (transaction.isResumed) return transaction;
    const range = transaction.range.bind(transaction);
    transaction.range = (options) => {
      counter.ranges++;
      return range(options);
    };
    return transaction;
  };
  return counter;
}

test('only the member that answers a txn runs its ranges', async () => {
  const cluster = new SimCluster(1, ['a', 'b', 'c']);
  await cluster.bootstrap();
  const leader = await cluster.leader();
  const members = [...cluster.others(leader), leader];
  const counters = members.map(countRanges);
  const success = [put('k', 'v'), rangeOfKey(Buffer.from('k'))];
  const txn: TxnOperation = { kind: 'txn', compare: [], success, failure: [] };
  expect(await cluster.propose(members[0]!, txn)).toMatchObject({ responses: [{}, { count: 1 }] });
  await cluster.settled();
  expect(counters.map(({ ranges }) => ranges)).toEqual([1, 0, 0]);
  expect(new Set(members.map(({ stateHash }) => stateHash)).size).toBe(1);
});

test('a txn sorts and filters a range as a plain read does, whether or not it writes', async () => {
  const { services, stop } = await runMember({ unsafeNoFsync: true });
  onTestFinished(stop);
  for (const [at, key] of [...'dbeacbdb'].entries())
    await call(services.handlers, KV.Put, { key: Buffer.from(key), value: Buffer.of(at % 3) });
  const requests = [{}, { limit: 2n }, { limit: 2000n }, { keysOnly: true }, { revision: 6n }].flatMap(
    (extent) =>
      [
        { sortOrder: SortOrder.DESCEND },
        { sortOrder: SortOrder.ASCEND, sortTarget: SortTarget.CREATE },
        { sortOrder: SortOrder.DESCEND, sortTarget: SortTarget.VALUE },
        { minModRevision: 5n },
      ].map((shape) => ({ key: Buffer.from('a'), rangeEnd: Buffer.from('z'), ...extent, ...shape })),
  );
  const plain = await Promise.all(requests.map((request) => call(services.handlers, KV.Range, request)));
  const success = requests.map((requestRange) => ({ requestRange }));
  for (const failure of [[], [{ requestPut: { key: Buffer.from('k') } }]]) {
    const { responses } = await call(services.handlers, KV.Txn, { success, failure });
    expect(responses).toMatchObject(
      plain.map(({ kvs, count, more }) => ({ responseRange: { kvs, count, more } })),
    );
  }
});

describe('ranges that would load 640 MiB', () => {
  const ranges = Array(128).fill({ requestRange: { key: Buffer.from('a'), rangeEnd: Buffer.from('f') } });
  const TOO_LARGE = /trying to send message larger than max/;
  let running: RunningMember;
  const txn = async (success: object[]): Promise<void> => {
    await call(running.services.handlers, KV.Txn, { success });
  };

  beforeAll(async () => {
    running = await runMember();
    for (const key of 'abcde') {
      await call(running.services.handlers, KV.Put, { key: Buffer.from(key), value: Buffer.alloc(1 << 20) });
    }
  });
  afterAll(() => running.stop());

  test('refuse a txn that writes', async () => {
    const key = Buffer.from('written');
    const nested = [ranges.slice(0, 64), ranges.slice(64)].map((success) => ({ requestTxn: { success } }));
    await expect(txn([{ requestPut: { key } }, ...nested])).rejects.toThrow('nothing was written');
    expect(running.member.store.get(key)).toBeNull();
  });

  test('are cut short in a read-only txn', async () => {
    await expect(txn(ranges)).rejects.toThrow(TOO_LARGE);
  });
});

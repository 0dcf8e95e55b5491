/** Checking a request must not cost far more time or memory than sending it. */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { Status } from '@quorate/grpc-server';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { callBytes } from '../support/direct-calls.ts';
import { Auth, KV, keys, Lease, READWRITE, SecuredCluster, Watch } from './secured-cluster.ts';

let cluster: SecuredCluster;
beforeEach(async () => {
  cluster = await SecuredCluster.start();
  await cluster.addUser('ann', { 'a..b': READWRITE });
});

const txn = (user: string, bytes: Uint8Array) =>
  callBytes(cluster.handlers(), KV.Txn.path, bytes, cluster.headersOf(user));

function liveHeapBytes(): number {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc()');
  return process.memoryUsage().heapUsed;
}

it('a transaction scans each of its leases once on arrival and once when applied', async () => {
  for (const ID of [1, 2]) await cluster.as('ann', Lease.LeaseGrant, { ID, TTL: 60 });
  const scans = vi.spyOn(cluster.entry.store, 'leaseKeys');
  const success = [1, 1, 2, 1, 2].map((lease, i) => ({ requestPut: { ...keys(`a${i}`), lease } }));
  await cluster.as('ann', KV.Txn, { success, failure: [{ requestTxn: { success } }] });
  expect(scans.mock.calls.map(([lease]) => lease)).toEqual([1n, 2n, 1n, 2n]);
});

it("a put reads only a few of its lease's keys", async () => {
  await cluster.as('ann', Lease.LeaseGrant, { ID: 1, TTL: 60 });
  const success = Array.from({ length: 100 }, (_, i) => ({ requestPut: { ...keys(`a${i}`), lease: 1 } }));
  await cluster.as('ann', KV.Txn, { success });
  const scans = vi.spyOn(cluster.entry.store, 'leaseKeys');
  await cluster.as('ann', KV.Put, { ...keys('ax'), lease: 1 });
  expect(scans.mock.results.flatMap(({ value }) => value).length).toBeLessThan(10);
});

it('requests to list leases share one check until a key or a permission changes', async () => {
  await cluster.root(Lease.LeaseGrant, { ID: 1, TTL: 60 });
  await cluster.addUser('bob');
  await cluster.root(KV.Put, { ...keys('a'), lease: 1 });
  const list = (user: string) => cluster.as(user, Lease.LeaseLeases, {});
  const scans = vi.spyOn(cluster.entry.store, 'leaseKeys');
  for (let round = 0; round < 3; round++) {
    await list('ann');
    await expect(list('bob')).rejects.toThrow('permission denied');
  }
  expect(scans).toHaveBeenCalledTimes(2);
  await cluster.root(KV.Put, { ...keys('x'), lease: 1 });
  await expect(list('ann')).rejects.toThrow('permission denied');
  await cluster.grant('ann', 'x', READWRITE);
  await list('ann');
});

describe('a list of many leases', () => {
  const LEASES = 600;
  const list = () => cluster.as('ann', Lease.LeaseLeases, {});

  beforeEach(async () => {
    const ids = Array.from({ length: LEASES }, (_, index) => index + 1);
    await cluster.until(
      Promise.all(ids.map((ID) => cluster.begin('root', Lease.LeaseGrant, { ID, TTL: 600 }))),
    );
    await cluster.root(KV.Put, { ...keys('a'), lease: 1 });
  });

  it('is checked in later turns, once for all who ask', async () => {
    const scans = vi.spyOn(cluster.entry.store, 'leaseKeys');
    const answers = [0, 1].map(() => cluster.begin('ann', Lease.LeaseLeases, {}));
    expect(scans).not.toHaveBeenCalled();
    for (const { leases } of await cluster.until(Promise.all(answers))) expect(leases).toHaveLength(LEASES);
    expect(scans).toHaveBeenCalledTimes(LEASES);
  });

  it.each([1, LEASES])('is denied for a foreign key on lease %i', async (lease) => {
    await cluster.root(KV.Put, { ...keys('x'), lease });
    await expect(list()).rejects.toThrow('permission denied');
  });

  /** Applies `change` after the first slice of the scan. */
  async function listAcross(change: () => Promise<unknown>): ReturnType<typeof list> {
    const slices: (() => void)[] = [];
    const { env } = cluster.entry;
    Object.assign(env, { scheduler: { add: (slice: () => void) => slices.push(slice), sliceMs: 2 } });
    const answer = cluster.begin('ann', Lease.LeaseLeases, {});
    slices.shift()!();
    Object.assign(env, { scheduler: undefined });
    await change();
    slices.shift()!();
    return cluster.until(answer);
  }

  it.each([1, LEASES])('is denied for one that joins lease %i meanwhile', async (lease) => {
    const answer = listAcross(() => cluster.root(KV.Put, { ...keys('x'), lease }));
    await expect(answer).rejects.toThrow('permission denied');
  });

  it('is answered in spite of other writes and new permissions meanwhile', async () => {
    const { leases } = await listAcross(async () => {
      await cluster.root(KV.Put, keys('x'));
      await cluster.root(KV.Put, { ...keys('a2'), lease: LEASES });
      await cluster.grant('ann', 'y', READWRITE);
    });
    expect(leases).toHaveLength(LEASES);
  });

  it('is answered if a foreign key has come and gone meanwhile, without starting again', async () => {
    const lists = vi.spyOn(cluster.entry.lessor, 'list');
    const { leases } = await listAcross(async () => {
      await cluster.root(KV.Put, { ...keys('x'), lease: LEASES });
      await cluster.root(KV.DeleteRange, keys('x'));
    });
    expect(leases).toHaveLength(LEASES);
    // For the check, and for the answer.
    expect(lists).toHaveBeenCalledTimes(2);
  });

  it.each([1, LEASES])('is denied for one on lease %i that came without an event', async (lease) => {
    const answer = listAcross(async () => {
      const { store } = cluster.entry;
      const { revision } = store;
      const leaseKeys = store.leaseKeys.bind(store);
      // What an installed snapshot looks like.
      vi.spyOn(store, 'revision', 'get').mockReturnValue(revision + 5);
      vi.spyOn(store, 'leaseKeys').mockImplementation((id, ...page) =>
        id === BigInt(lease) ? [Buffer.from('x')] : leaseKeys(id, ...page),
      );
    });
    await expect(answer).rejects.toThrow('permission denied');
  });

  it('is checked for one user after the other', async () => {
    await cluster.addUser('bob', { 'a..c': READWRITE });
    const scans = vi.spyOn(cluster.entry.store, 'leaseKeys');
    await cluster.until(
      Promise.all(['ann', 'bob'].map((user) => cluster.begin(user, Lease.LeaseLeases, {}))),
    );
    expect(new Set(scans.mock.calls.slice(0, LEASES).map(([id]) => id)).size).toBe(LEASES);
  });
});

it('users of the same roles share what those add up to, until one of them changes', async () => {
  await cluster.addUser('bob', { x: READWRITE });
  await cluster.root(Auth.UserGrantRole, { user: 'ann', role: 'bob' });
  await cluster.root(Auth.UserGrantRole, { user: 'bob', role: 'ann' });
  const { auth } = cluster.entry;
  expect(auth.grantsOf('ann').readable).toBe(auth.grantsOf('bob').readable);
  await cluster.revoke('bob', 'x');
  for (const user of ['ann', 'bob'])
    await expect(cluster.as(user, KV.Range, keys('x'))).rejects.toThrow('permission denied');
});

it('a revocation cancels only so many watches in its turn, and ends the streams of the others', async () => {
  const watches = Array(6_000).fill({ createRequest: keys('a') });
  const [first, second] = [0, 1].map(() => cluster.stream('ann', Watch, watches));
  await cluster.pass(200);
  const created = [first!.read().length, second!.read().length];
  expect(created).toEqual([6_000, 6_000]);
  await cluster.revoke('ann', 'a..b');
  await cluster.root(KV.Put, keys('a'));
  await cluster.pass(200);
  expect(first!.ended).toBeNull();
  expect(second!.ended).toMatchObject({ status: Status.UNAVAILABLE });
  for (const stream of [first!, second!]) expect(stream.read().flatMap(({ events }) => events)).toEqual([]);
});

it('a denied request waits for its verdict in encoded form', async () => {
  const request = KV.Txn.request.encode({ compare: Array(20_000).fill(keys('x')) });
  const before = liveHeapBytes();
  const answers = Array.from({ length: 10 }, () => txn('ann', request));
  expect(liveHeapBytes() - before).toBeLessThan(5 * answers.length * request.length);
  for (const { message } of await cluster.until(Promise.all(answers)))
    expect(message).toContain('too many operations');
});

it.each([
  ['stranger', 'user name is empty'],
  ['forger', 'invalid auth token'],
])('a large request from a %s is refused without being decoded', async (user, text) => {
  const malformed = Buffer.alloc(100_000, 0xff);
  expect((await cluster.until(txn(user, malformed))).message).toContain(text);
});

it('a large request whose token becomes known while it waits is decoded and checked then', async () => {
  cluster = await SecuredCluster.start(3);
  await cluster.pass(200);
  const follower = cluster.others(cluster.entry)[0]!;
  cluster.network.cut(cluster.entry.memberId, follower.memberId);
  await cluster.addUser('bob', { 'b..c': READWRITE });
  cluster.network.heal();
  const ranges = ['b', 'x'].map((letter) => KV.Range.request.encode(keys(letter.repeat(20_000))));
  const answers = [...ranges, Buffer.alloc(20_000, 0xff)].map((bytes) =>
    callBytes(cluster.handlers(follower), KV.Range.path, bytes, cluster.headersOf('bob')),
  );
  expect(await cluster.until(Promise.all(answers))).toMatchObject([
    { status: Status.OK },
    { status: Status.PERMISSION_DENIED },
    { status: Status.INTERNAL },
  ]);
});

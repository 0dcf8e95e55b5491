/** What a member does for puts with a TTL and for rate limits. */

import { startTestCluster, type TestCluster } from '@quorate/testing/test-cluster';
import { expect, test, vi } from 'vitest';
import { allKeys, op, prefix } from '../src/index.ts';

/** The cluster takes a moment to agree on its feature level. */
async function start(members = 1): Promise<TestCluster> {
  const cluster = await startTestCluster({ members });
  await cluster.clock.advance(10_000);
  return cluster;
}

const logIndex = async ({ client }: TestCluster) => (await client.maintenance.status()).raftIndex;

test('a put with a TTL is one write, and its rewrites leave one lease', async () => {
  await using cluster = await start();
  const { client } = cluster;
  const before = await logIndex(cluster);
  for (let i = 0; i < 50; i++)
    await client.namespace('n/').kv.put('k', Uint8Array.of(255, i), { ttlSec: 60 });
  expect(await logIndex(cluster)).toBe(before + 50);
  const stored = (await client.kv.get('n/k'))!;
  expect([[...stored.value], await client.lease.list()]).toEqual([[255, 49], [stored.lease]]);
  await cluster.clock.advance(55_000);
  expect(await client.kv.count(allKeys())).toBe(1);
  await cluster.clock.advance(10_000);
  expect([await client.kv.count(allKeys()), await client.lease.list()]).toEqual([0, []]);
});

test('the lease ends with its last key on every member, also after a restart', async () => {
  await using cluster = await start(3);
  const { kv, lease } = cluster.client;
  const ordinary = (await lease.grant(600)).id;
  await kv.put('range/ordinary', '', { lease: ordinary });
  for (const key of ['plain', 'deleted', 'txn', 'range/1', 'range/2', 'kept', 'shared'])
    await kv.put(key, 'old', { ttlSec: 600 });
  expect((await kv.put('range/1', 'new', { ttlSec: 600, previous: true })).previous?.text).toBe('old');
  await cluster.client.transact((tx) => tx.put('range/3', '', { ttlSec: 600 }));
  const [kept, shared] = [(await kv.get('kept'))!.lease, (await kv.get('shared'))!.lease];
  await kv.put('sharer', '', { lease: shared });
  for (const member of cluster.members) await member.restart();
  await kv.put('plain', 'new');
  await kv.delete('deleted');
  await kv
    .txn()
    .do(op.put('txn', ''), op.delete(prefix('range/')), op.delete('shared'))
    .commit();
  await kv.put('kept', 'new', { ignoreLease: true });
  for (const { client } of cluster.members)
    await vi.waitFor(async () =>
      expect(new Set(await client.lease.list())).toEqual(new Set([ordinary, kept, shared])),
    );
});

test('a put that is refused leaves no lease, and keeps the former one', async () => {
  await using cluster = await start();
  const { kv, lease, quotas } = cluster.client;
  await kv.put('q/a', '', { ttlSec: 60 });
  const leases = await lease.list();
  await quotas.set('q/', { maxKeys: 1, maxBytes: 100 });
  await expect(kv.put('q/b', '', { ttlSec: 60 })).rejects.toMatchObject({ code: 'QUOTA_EXCEEDED' });
  await expect(kv.put('q/a', 'x'.repeat(200), { ttlSec: 60 })).rejects.toMatchObject({
    code: 'QUOTA_EXCEEDED',
  });
  await expect(kv.put('c', '', { ttlSec: 1e12 })).rejects.toMatchObject({ code: 'LEASE_TTL_TOO_LARGE' });
  expect(await lease.list()).toEqual(leases);
});

test("a rate limit slides with the members' time, and a refusal does not reach the log", async () => {
  await using cluster = await start();
  const limiter = cluster.client.rateLimiter('api', { limit: 4, perMs: 100_000 });
  const admitted = async (count: number) =>
    (await Promise.all(Array.from({ length: count }, () => limiter.take()))).filter(({ allowed }) => allowed)
      .length;
  expect(await admitted(1)).toBe(1);
  await cluster.clock.advance(60_000);
  expect(await admitted(9)).toBe(3);
  const before = await logIndex(cluster);
  expect(await admitted(9)).toBe(0);
  expect(await logIndex(cluster)).toBe(before);
  await cluster.clock.advance(40_000);
  expect([await admitted(9), (await cluster.client.lease.list()).length]).toEqual([1, 1]);
});

test('a call of a rate limit ends at its signal or its time, and says whether it may have counted', async () => {
  await using cluster = await start();
  const [member] = cluster.members;
  const limiter = member.client.rateLimiter('api', { limit: 9, perMs: 3_600_000 });
  await limiter.take();
  await member.pause();
  const stopping = new AbortController();
  const options = { signal: stopping.signal, timeoutMs: Infinity };
  const failure = (taking) => taking.catch(({ code, outcomeUnknown }) => [code, outcomeUnknown]);
  const sent = failure(limiter.take('', options));
  await new Promise(setImmediate);
  const waiting = failure(limiter.take('', options));
  expect(await failure(limiter.take('', { timeoutMs: 1 }))).toEqual(['DEADLINE_EXCEEDED', false]);
  stopping.abort();
  expect(await sent).toEqual(['CANCELLED', true]);
  expect(await waiting).toEqual(['CANCELLED', false]);
  await member.heal();
  expect((await limiter.take()).remaining).toBe(6);
});

test('a refusal for its cost, or in a fixed window, does not reach the log either', async () => {
  await using cluster = await start();
  const limiter = cluster.client.rateLimiter('api', { limit: 4, perMs: 3_600_000, fixed: true });
  await limiter.take('', { cost: 3 });
  const before = await logIndex(cluster);
  expect(await limiter.take('', { cost: 2 })).toMatchObject({ allowed: false, remaining: 1 });
  expect(await logIndex(cluster)).toBe(before);
});

test('a window keeps its lease for as long as that outlasts its admissions', async () => {
  await using cluster = await start();
  const { client } = cluster;
  const leaseAfter = async (perMs: number) => {
    await client.rateLimiter('api', { limit: 9, perMs, fixed: true }).take();
    return client.lease.list();
  };
  expect(await leaseAfter(3_600_000)).toEqual(await leaseAfter(60_000));
  const sliding = client.rateLimiter('api', { limit: 2, perMs: 3_600_000 });
  for (const remaining of [1, 0, 0]) {
    expect(await sliding.take()).toMatchObject({ allowed: true, remaining });
    await cluster.clock.advance(2_400_000);
  }
  await cluster.clock.advance(2_400_000);
  expect(await client.kv.count(allKeys())).toBe(0);
});

/** Quotas through the services of a simulated cluster. */
import { Status } from '@quorate/grpc-server';
import { services } from '@quorate/proto';
import { expect, it } from 'vitest';
import { KV, Lease, READWRITE, SecuredCluster } from '../auth/secured-cluster.ts';
import { refusalOf } from '../support/cluster-clients.ts';

const { QuotaSet, QuotaList, QuotaDelete } = services['quoratepb.Quorate'];
const prefix = Buffer.from('a/');
const put = (key: string, lease = 0) => ({ key: Buffer.from(key), value: Buffer.from('value'), lease });

it('err-QuotaExceeded err-QuotaNotFound every member refuses alike, and an expired lease makes room', async () => {
  const cluster = await SecuredCluster.start(3);
  await cluster.addUser('ann', { 'a/..a0': READWRITE });
  await cluster.root(QuotaSet, { prefix, maxKeys: 1 });
  await cluster.as('ann', Lease.LeaseGrant, { ID: 1, TTL: 30 });
  await cluster.as('ann', KV.Put, put('a/1', 1));
  for (const member of cluster.running) {
    expect(await refusalOf(cluster.as('ann', KV.Put, put('a/2'), member))).toEqual([
      Status.RESOURCE_EXHAUSTED,
      'quota exceeded: the prefix "a/" may hold 1 keys',
    ]);
  }
  await cluster.eventually(() => !cluster.entry.lessor.exists(1n));
  await cluster.as('ann', KV.Put, put('a/2'));
  expect((await cluster.as('ann', QuotaList, { prefix })).quotas).toMatchObject([
    { keys: 1n, liveBytes: 8n },
  ]);
  await cluster.root(QuotaDelete, { prefix });
  await cluster.as('ann', KV.Put, put('a/3'));
  expect(await refusalOf(cluster.root(QuotaDelete, { prefix }))).toEqual([
    Status.NOT_FOUND,
    'the prefix has no quota',
  ]);
});

it('a bad quota is refused, and history has a bound by default', async () => {
  const cluster = await SecuredCluster.start();
  const bad = [
    {},
    { maxKeys: -1 },
    { maxBytes: 2n ** 60n },
    { maxBytes: 2, maxTotalBytes: 1 },
    { maxKeys: 1, prefix: Buffer.alloc(4_097) },
  ];
  for (const request of bad)
    expect((await refusalOf(cluster.root(QuotaSet, request)))[0]).toBe(Status.INVALID_ARGUMENT);
  expect((await cluster.root(QuotaSet, { maxBytes: 1e9 })).quota?.maxTotalBytes).toBe(2_000_000_000n);
  expect((await cluster.root(QuotaSet, { maxBytes: 1 })).quota?.maxTotalBytes).toBe(16_777_217n);
});

it('the next leader finishes a count that the former one began', async () => {
  const cluster = await SecuredCluster.start(3, 1, { maxTxnOps: 10_000 });
  const success = Array.from({ length: 5_000 }, (_, number) => ({ requestPut: put(`a/${number}`) }));
  await cluster.root(KV.Txn, { success });
  expect((await cluster.root(QuotaSet, { prefix, maxKeys: 5_000 })).quota?.counting).toBe(true);
  cluster.crash(cluster.nameOf(cluster.entry));
  cluster.entry = await cluster.leader();
  await cluster.eventually(() => cluster.running.every(({ quotas }) => quotas.get(prefix)?.keys === 5_000));
  expect((await refusalOf(cluster.root(KV.Put, put('a/new'))))[0]).toBe(Status.RESOURCE_EXHAUSTED);
});

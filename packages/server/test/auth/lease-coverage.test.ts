/** A renewal needs the permission to write every key of its lease. */
import { beforeEach, expect, it } from 'vitest';
import { KV, keys, Lease, READ, READWRITE, SecuredCluster } from './secured-cluster.ts';

let cluster: SecuredCluster;

const attach = (key: string) => cluster.root(KV.Put, { ...keys(key), lease: 1 });

async function mayRenew(user: string): Promise<boolean> {
  const stream = cluster.stream(user, Lease.LeaseKeepAlive, [{ ID: 1 }]);
  await cluster.pass(50);
  return stream.read().length === 1;
}

beforeEach(async () => {
  cluster = await SecuredCluster.start();
  await cluster.addUser('ann', { 'a..b': READWRITE });
  await cluster.root(Lease.LeaseGrant, { ID: 1, TTL: 60 });
  for (let i = 0; i < 5; i++) await attach(`a${i}`);
  expect(await mayRenew('ann')).toBe(true);
});

it('other writes and a new permitted key do not stop renewals', async () => {
  await cluster.root(KV.Put, keys('x'));
  await attach('a9');
  expect(await mayRenew('ann')).toBe(true);
});

it('a foreign key stops renewals for as long as it is attached', async () => {
  await attach('x');
  expect(await mayRenew('ann')).toBe(false);
  await cluster.root(KV.DeleteRange, keys('x'));
  expect(await mayRenew('ann')).toBe(true);
});

it('a revoked permission stops renewals', async () => {
  await cluster.revoke('ann', 'a..b');
  expect(await mayRenew('ann')).toBe(false);
});

it("neither another user's result nor the right to read allows a renewal", async () => {
  await cluster.addUser('bob', { 'a..b': READ });
  await cluster.as('bob', Lease.LeaseTimeToLive, { ID: 1, keys: true });
  expect(await mayRenew('bob')).toBe(false);
});

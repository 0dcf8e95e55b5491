/** Without any limit set, one user's flood is not served before another user's calls. */
import { Scheduler } from '@quorate/runtime';
import { expect, it } from 'vitest';
import { KV, keys, READWRITE, SecuredCluster } from '../auth/secured-cluster.ts';
import { refusalOf } from '../support/cluster-clients.ts';

const large = { key: Buffer.from('large'), value: Buffer.alloc(400_000) };

async function twoUsers(size = 1): Promise<SecuredCluster> {
  const cluster = await SecuredCluster.start(size);
  cluster.entry.env.scheduler = new Scheduler(cluster.env);
  for (const user of ['noisy', 'calm']) await cluster.addUser(user, { 'a..z': READWRITE });
  return cluster;
}

it("a user's writes, small or large, overtake another user's flood of large ones", async () => {
  const cluster = await twoUsers();
  await cluster.as('calm', KV.Range, keys('a'));
  const { revision } = cluster.entry.store;
  const flood = Array.from({ length: 30 }, () => cluster.begin('noisy', KV.Put, large));
  const calm = [keys('small'), large].map((request) => cluster.begin('calm', KV.Put, request));
  const [small, big] = (await cluster.until(Promise.all(calm))).map(({ header }) => Number(header!.revision));
  expect(small! - revision).toBeLessThanOrEqual(4);
  expect(big! - revision).toBeLessThanOrEqual(8);
  await cluster.until(Promise.all(flood));
  expect(cluster.entry.store.revision).toBe(revision + 32);
  expect(cluster.entry.store.get(large.key)?.value.every((byte) => byte === 0)).toBe(true);
});

it('a user who has the member to itself is not held back', async () => {
  const cluster = await twoUsers();
  await cluster.as('noisy', KV.Put, large);
  await cluster.pass(2_000);
  const flood = Array.from({ length: 10 }, () => cluster.begin('noisy', KV.Put, large));
  expect(cluster.entry.pendingProposals).toBe(10);
  await cluster.until(Promise.all(flood));
});

it('without a quorum, the writes that wait for their turn end in time', async () => {
  const cluster = await twoUsers(3);
  for (const other of cluster.others(cluster.entry)) cluster.kill(cluster.nameOf(other));
  const flood = Array.from({ length: 20 }, () => refusalOf(cluster.begin('noisy', KV.Put, large)));
  const refusals = await cluster.until(Promise.all(flood), 3 * cluster.entry.limits.requestTimeoutMs);
  expect(refusals).not.toContain('no refusal');
  const { large_writes, waiting_calls } = cluster.entry.memory;
  expect([large_writes.heldBytes, waiting_calls.heldBytes]).toEqual([0, 0]);
});

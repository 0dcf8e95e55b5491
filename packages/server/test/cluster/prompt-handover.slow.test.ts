/**
 * Changes of the leader and of the members do not wait for a timeout that they do not need. In virtual time.
 */
import { expect, test } from 'vitest';
import type { Member } from '../../src/member/member.ts';
import { SimCluster } from '../support/sim-cluster.ts';

async function ofThree() {
  const cluster = new SimCluster(1, ['a', 'b', 'c']);
  await cluster.bootstrap();
  await cluster.pass(6000);
  const leader = await cluster.leader();
  const [target, other] = cluster.others(leader) as [Member, Member];
  const beginMove = () => leader.cluster.moveLeader(target.memberId, Number.POSITIVE_INFINITY, () => {});
  return { cluster, leader, target, other, beginMove };
}

test('a write at a follower outlasts a transfer that is given up', async () => {
  const { cluster, target, other, beginMove } = await ofThree();
  cluster.crash(cluster.nameOf(target));
  beginMove();
  await cluster.put(other, 'k', 'v');
  expect(other.store.get(Buffer.from('k'))?.version).toBe(1);
});

test('a change of members that a transfer has dropped goes to the new leader', async () => {
  const { cluster, other, beginMove } = await ofThree();
  const startedMs = cluster.env.monotonicMs();
  beginMove();
  await cluster.add(other, 'd', true);
  expect(cluster.env.monotonicMs() - startedMs).toBeLessThan(500);
});

async function withDistantLearner() {
  const { cluster, leader } = await ofThree();
  const id = await cluster.add(leader, 'd', true);
  await cluster.start('d', ['a', 'b', 'c', 'd'], { initialClusterState: 'existing' });
  // Answers then arrive 80 ms after each tick.
  cluster.network.quality = { delayMs: 40, jitterMs: 0, loss: 0, repeat: 0 };
  await cluster.pass(6000);
  return { cluster, promote: () => cluster.promote(leader, id) };
}

test('a distant learner can be promoted at any time between two quorum checks', async () => {
  for (let waitMs = 0; waitMs < 1000; waitMs += 70) {
    const { cluster, promote } = await withDistantLearner();
    await cluster.pass(waitMs);
    await expect(promote()).resolves.toBeUndefined();
  }
});

test('but not after an election timeout of silence', async () => {
  const { cluster, promote } = await withDistantLearner();
  cluster.crash('d');
  await cluster.pass(1100);
  await expect(promote()).rejects.toMatchObject({ code: 'LEARNER_NOT_READY' });
});

/** Changes of members leave a working quorum, even if a member never comes back. */
import { expect, test } from 'vitest';
import type { Member } from '../../src/member/member.ts';
import { SimCluster } from '../support/sim-cluster.ts';

const NO_DEADLINE = Number.POSITIVE_INFINITY;

async function clusterOf(size: number) {
  const cluster = new SimCluster(1, ['a', 'b', 'c', 'd'].slice(0, size));
  await cluster.bootstrap();
  // Connections count once they have stood for the health interval.
  await cluster.pass(6000);
  const leader = await cluster.leader();
  const answers: unknown[] = [];
  const done = (error: Error | null) => void answers.push(error && (error as { code?: string }).code);
  return { cluster, leader, followers: cluster.others(leader) as [Member, Member, Member], answers, done };
}

test('case-43 a removal that the leader took with it is not sent again if the quorum now needs that member', async () => {
  const { cluster, leader, followers, answers, done } = await clusterOf(3);
  const [asked, needed] = followers;
  asked.cluster.remove(needed.memberId, NO_DEADLINE, done);
  cluster.crash(cluster.nameOf(leader));
  await cluster.pass(20_000);
  expect(answers).toEqual(['UNHEALTHY_CLUSTER']);
  await cluster.put(asked, 'k', 'v');
});

test('case-43 of two removals at once beside a dead voter, the second is refused', async () => {
  const { cluster, leader, followers, answers, done } = await clusterOf(4);
  const [dead, ...removed] = followers;
  cluster.crash(cluster.nameOf(dead));
  await cluster.pass(10_000);
  for (const { memberId } of removed) leader.cluster.remove(memberId, NO_DEADLINE, done);
  await cluster.pass(20_000);
  expect(answers).toEqual([null, 'UNHEALTHY_CLUSTER']);
  await cluster.put(leader, 'k', 'v');
});

test('case-43 of three additions at once, the one that would leave no majority is refused', async () => {
  const { cluster, leader, answers, done } = await clusterOf(3);
  for (const name of 'xyz') leader.cluster.add([`http://${name}:2380`], false, NO_DEADLINE, done);
  await cluster.pass(20_000);
  expect(answers).toEqual([null, null, 'MEMBER_NOT_ENOUGH_STARTED']);
  await cluster.put(leader, 'k', 'v');
});

test('a removed member stays for an election if the only voter that knew of its removal is lost', async () => {
  const { cluster, leader, followers, done } = await clusterOf(4);
  const [removed, ...unaware] = followers;
  const { committedIndex } = leader;
  leader.cluster.remove(removed.memberId, NO_DEADLINE, done);
  for (let ms = 0; ms < 100 && leader.committedIndex === committedIndex; ms++) cluster.env.advance(1);
  cluster.network.partition(
    [leader.memberId],
    unaware.map(({ memberId }) => memberId),
  );
  cluster.env.advance(5);
  cluster.crash(cluster.nameOf(leader));
  cluster.network.heal();
  await cluster.pass(20_000);
  expect(removed.ended).toBe(true);
  await cluster.put(unaware[0], 'k', 'v');
});

test.each([0, 1, 2, 3, 40, 60])(
  'case-43 two removals through different members, %i ms apart, leave a quorum beside a dead voter',
  async (gapMs) => {
    const { cluster, leader, followers, answers, done } = await clusterOf(4);
    const [dead, asked, other] = followers;
    cluster.crash(cluster.nameOf(dead));
    await cluster.pass(10_000);
    if (gapMs >= 40) cluster.host(cluster.nameOf(asked)).diskDelayMs = 30;
    leader.cluster.remove(other.memberId, NO_DEADLINE, done);
    for (let ms = 0; ms < gapMs; ms++) cluster.env.advance(1);
    asked.cluster.remove(asked.memberId, NO_DEADLINE, done);
    await cluster.pass(20_000);
    expect(answers).toEqual([null, expect.any(String)]);
    await cluster.put(leader, 'k', 'v');
  },
);

test('a change that can only time out does not hold up the next', async () => {
  const { cluster, leader, followers, answers, done } = await clusterOf(4);
  const [dead, asked, other] = followers;
  cluster.crash(cluster.nameOf(dead));
  await cluster.pass(10_000);
  leader.cluster.remove(other.memberId, NO_DEADLINE, () => {});
  asked.cluster.remove(leader.memberId, NO_DEADLINE, () => {});
  await cluster.pass(1_500);
  asked.cluster.remove(dead.memberId, NO_DEADLINE, done);
  await cluster.pass(500);
  expect(answers).toEqual([null]);
});

test.each([2, 3])('a leader that has handed over still counts for a change among %i voters', async (size) => {
  const { cluster, leader, followers, answers, done } = await clusterOf(size);
  const [asked] = followers;
  leader.cluster.moveLeader(asked.memberId, NO_DEADLINE, done);
  asked.cluster.add(['http://x:2380'], false, NO_DEADLINE, done);
  await cluster.pass(500);
  expect(answers).toEqual([null, null]);
});

test('a follower without the strict check can force a change past a leader that has it', async () => {
  const { cluster, followers, answers, done } = await clusterOf(3);
  const [asked, dead] = followers;
  cluster.crash(cluster.nameOf(dead));
  await cluster.pass(10_000);
  Object.assign(asked.config, { strictReconfigCheck: false });
  asked.cluster.add(['http://x:2380'], false, NO_DEADLINE, done);
  await cluster.pass(500);
  expect(answers).toEqual([null]);
});

test('members that began again with empty folders say so when one of the former cluster leads them', async () => {
  const { cluster, followers } = await clusterOf(3);
  const reports = () => cluster.env.logged.filter(({ message }) => message.includes('another history'));
  for (const { memberId } of followers) {
    const leader = await cluster.leader();
    await cluster.ask((done) => leader.cluster.moveLeader(memberId, NO_DEADLINE, done));
  }
  for (let i = 0; i < 20; i++) await cluster.put(followers[0], 'k', 'old');
  await cluster.settled();
  expect(reports()).toEqual([]);

  for (const name of 'abc') cluster.crash(name);
  for (const name of 'ab') cluster.addHost(name);
  await cluster.until(Promise.all([cluster.start('a'), cluster.start('b')]));
  for (let i = 0; i < 3; i++) await cluster.put(await cluster.leader(), 'k', 'new');
  await cluster.start('c');
  await cluster.eventually(() => reports().length === 2);
  await cluster.pass(2_000);
  expect(reports()).toHaveLength(2);
});

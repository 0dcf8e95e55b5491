/** Elections that do not wait for the timeout of one second, in virtual time. */
import { describe, expect, test, vi } from 'vitest';
import type { MemberConfig } from '../../src/config/member-config.ts';
import { afterFirstElection } from '../../src/wiring/warm-up.ts';
import { SimCluster } from '../support/sim-cluster.ts';
import { put } from '../support/sim-member.ts';

const THREE = ['a', 'b', 'c'];
const FIVE = [...THREE, 'd', 'e'];
const SEEDS = [1, 2, 3, 4, 5, 6, 7, 8];

async function bootstrap(seed: number, config: Partial<MemberConfig> = {}, names = THREE) {
  const cluster = new SimCluster(seed, names, config);
  await cluster.bootstrap();
  await cluster.pass(1000);
  return { cluster, leader: await cluster.leader() };
}

async function electionMs(cluster: SimCluster): Promise<number> {
  const startedMs = cluster.env.monotonicMs();
  await cluster.leader();
  return cluster.env.monotonicMs() - startedMs;
}

describe('case-06 members that start together', () => {
  async function timesMs(config: Partial<MemberConfig>): Promise<number[]> {
    const times: number[] = [];
    for (const seed of SEEDS) {
      const { cluster } = await bootstrap(seed, config);
      for (const name of THREE) cluster.crash(name);
      for (const name of THREE) await cluster.start(name);
      times.push(await electionMs(cluster));
    }
    return times.sort((a, b) => a - b);
  }

  test('elect as soon as they are connected', async () => {
    expect(Math.max(...(await timesMs({})))).toBeLessThan(100);
  });

  test('elect only once, although one has voted before it notices its connections', async () => {
    for (const seed of SEEDS) {
      const { cluster, leader } = await bootstrap(seed);
      const { term } = leader;
      for (const name of THREE) cluster.crash(name);
      for (const name of THREE) {
        cluster.host(name).diskDelayMs = 30;
        await cluster.start(name);
        await cluster.pass(10 * (seed % 4));
      }
      await cluster.pass(500);
      expect((await cluster.leader()).term).toBe(term + 1);
    }
  });

  test('wait it out with --initial-election-tick-advance=false', async () => {
    expect(Math.min(...(await timesMs({ advanceFirstElection: false })))).toBeGreaterThan(800);
  });
});

test('the chores of a start wait for the first election, but not for one that does not come', async () => {
  const cluster = new SimCluster(1, THREE);
  const done: string[] = [];
  const start = async (name: string) =>
    afterFirstElection(await cluster.start(name), 100, () => done.push(name));
  await start('a');
  await cluster.pass(900);
  await start('b');
  await cluster.pass(400);
  expect(done).toEqual(['a']);
  await start('c');
  await cluster.leader();
  expect(done).toEqual(['a']);
  await cluster.pass(200);
  expect(done.toSorted()).toEqual(THREE);
  await cluster.pass(2_000);
  expect(done).toHaveLength(3);
});

test('a new cluster has its version as soon as its last member is connected', async () => {
  const cluster = new SimCluster(1, THREE, { initialClusterMinMembers: 2 });
  for (const name of ['a', 'b']) await cluster.start(name);
  const leader = await cluster.leader();
  await cluster.pass(150);
  await cluster.start('c');
  await cluster.pass(80);
  expect(leader.clusterVersion).toBe('3.7.0');
});

test('case-01 a member that starts where somebody leads deposes nobody', async () => {
  for (const seed of SEEDS) {
    const { cluster, leader } = await bootstrap(seed);
    const { term } = leader;
    const name = cluster.nameOf(cluster.others(leader)[0]!);
    cluster.kill(name);
    await cluster.pass(3000);
    const again = await cluster.start(name);
    await cluster.pass(5000);
    expect([leader.term, again.leader]).toEqual([term, leader.memberId]);
  }
});

test('a member that was left alone is elected as soon as one with a shorter log returns', async () => {
  for (const seed of SEEDS) {
    const { cluster, leader } = await bootstrap(seed);
    const [behind, other] = cluster.others(leader).map((member) => cluster.nameOf(member));
    cluster.crash(behind!);
    await cluster.put(leader, 'k', 'v');
    cluster.crash(other!);
    await cluster.pass(30_000);
    await cluster.start(behind!);
    expect(await electionMs(cluster)).toBeLessThan(100);
  }
});

describe("when the leader's process ends", () => {
  test.each([
    { names: THREE, delayMs: 1 },
    { names: THREE, delayMs: 40 },
    { names: FIVE, delayMs: 1 },
  ])('$names.length members, $delayMs ms apart, elect another in one term', async ({ names, delayMs }) => {
    for (const seed of SEEDS) {
      const { cluster, leader } = await bootstrap(seed, {}, names);
      const { term } = leader;
      cluster.network.quality = { delayMs, jitterMs: 0, loss: 0, repeat: 0, ordered: true };
      cluster.kill(cluster.nameOf(leader));
      expect(await electionMs(cluster)).toBeLessThan(100 + 7 * delayMs);
      expect((await cluster.leader()).term).toBe(term + 1);
    }
  });

  test('the only follower that can win asks until the other has noticed too', async () => {
    for (const seed of SEEDS) {
      const { cluster, leader } = await bootstrap(seed);
      cluster.network.cut(leader.memberId, cluster.others(leader)[0]!.memberId);
      await cluster.put(leader, 'k', 'v');
      cluster.network.heal();
      cluster.kill(cluster.nameOf(leader));
      expect(await electionMs(cluster)).toBeLessThan(120);
    }
  });

  test('followers that reach no quorum do not hold up the one that does', async () => {
    for (const seed of SEEDS) {
      const { cluster, leader } = await bootstrap(seed, {}, FIVE);
      const ids = cluster.others(leader).map(({ memberId }) => memberId);
      const apart = ids.sort((a, b) => (a < b ? -1 : 1)).slice(0, -1);
      for (const from of apart) for (const to of apart) if (from !== to) cluster.network.cut(from, to);
      cluster.network.quality = { delayMs: 20, jitterMs: 0, loss: 0, repeat: 0, ordered: true };
      cluster.kill(cluster.nameOf(leader));
      expect(await electionMs(cluster)).toBeLessThan(300);
    }
  });

  test('a write that was on its way to it is answered by the next', async () => {
    const { cluster, leader } = await bootstrap(1);
    const [follower] = cluster.others(leader);
    const startedMs = cluster.env.monotonicMs();
    cluster.kill(cluster.nameOf(leader));
    const call = { cancelled: false };
    const error = new Promise((resolve) =>
      follower!.propose(put('k', 'v'), 0, Number.POSITIVE_INFINITY, resolve, null, call),
    );
    expect(await cluster.until(error)).toBeNull();
    expect(cluster.env.monotonicMs() - startedMs).toBeLessThan(200);
  });

  test('the others wait for the timeout without pre-vote', async () => {
    const { cluster, leader } = await bootstrap(1, { preVote: false });
    cluster.kill(cluster.nameOf(leader));
    expect(await electionMs(cluster)).toBeGreaterThan(800);
  });
});

test('a follower to which the leader only seems gone deposes nobody', async () => {
  for (const seed of SEEDS) {
    const { cluster, leader } = await bootstrap(seed);
    const { term } = leader;
    const misled = cluster.others(leader)[0]!;
    cluster.network.doCutsRefuse = true;
    cluster.network.cut(leader.memberId, misled.memberId);
    await cluster.pass(100);
    expect(misled.leader).toBe(0n);
    await cluster.pass(3000);
    cluster.network.heal();
    await cluster.pass(200);
    expect([leader.term, misled.leader]).toEqual([term, leader.memberId]);
  }
});

test('such a follower stops asking after two election timeouts', async () => {
  const { cluster, leader } = await bootstrap(1);
  const misled = cluster.others(leader)[0]!;
  cluster.network.doCutsRefuse = true;
  cluster.network.cut(leader.memberId, misled.memberId);
  await cluster.pass(2100);
  const send = vi.spyOn(misled.network, 'send');
  await cluster.pass(800);
  expect(send).not.toHaveBeenCalled();
});

test('a follower whose process ends costs no election', async () => {
  for (const seed of SEEDS) {
    const { cluster, leader } = await bootstrap(seed, {}, FIVE);
    const onLeaderChange = vi.fn();
    for (const member of cluster.running) member.onLeaderChange(onLeaderChange);
    cluster.kill(cluster.nameOf(cluster.others(leader)[0]!));
    await cluster.pass(300);
    expect(onLeaderChange).not.toHaveBeenCalled();
  }
});

/**
 * Leases in a cluster: timed by the leader, renewed and queried on any member, never expired by a former
 * leader.
 */
import { LeaseKeepAliveRequest, LeaseKeepAliveResponse, services } from '@quorate/proto';
import { describe, expect, test } from 'vitest';
import { AlarmAction, AlarmKind } from '../../src/apply/alarms.ts';
import type { MemberConfig } from '../../src/config/member-config.ts';
import type { Member } from '../../src/member/member.ts';
import { ask, handlersOf, KeepAlive, refusalOf } from '../support/cluster-clients.ts';
import { SimCluster } from '../support/sim-cluster.ts';
import { put } from '../support/sim-member.ts';

const Lease = services['etcdserverpb.Lease'];
const ID = 7n;

async function ofThree(
  seed: number,
  config: Partial<MemberConfig> = {},
): Promise<{ cluster: SimCluster; leader: Member; followers: readonly [Member, Member] }> {
  const cluster = new SimCluster(seed, ['a', 'b', 'c'], config);
  await cluster.bootstrap();
  await cluster.pass(1000);
  const leader = await cluster.leader();
  for (const member of cluster.running) handlersOf(member);
  const [one, other] = cluster.others(leader);
  return { cluster, leader, followers: [one!, other!] };
}

/** A lease with key `k`, and when it was granted at the latest. */
async function grant(cluster: SimCluster, member: Member, ttlSec: number): Promise<number> {
  await cluster.propose(member, { kind: 'lease-grant', id: ID, ttlSec });
  await cluster.propose(member, put('k', 'v', { lease: ID }));
  return cluster.env.monotonicMs();
}

const holdsKey = (member: Member): boolean => member.store.get(Buffer.from('k')) !== null;

async function moveTo(cluster: SimCluster, to: Member): Promise<void> {
  const leader = await cluster.leader();
  await cluster.ask((done) => leader.cluster.moveLeader(to.memberId, Number.POSITIVE_INFINITY, done));
  await cluster.eventually(() => to.lessor.primary);
}

describe('on every member', () => {
  test('sem-091 sem-089 renewals are granted by the leader, in order, for unknown leases too (case-54)', async () => {
    const { cluster, leader, followers } = await ofThree(1);
    await grant(cluster, leader, 10);
    await cluster.settled();
    for (const member of [leader, ...followers]) {
      const keepAlive = new KeepAlive(cluster, member);
      expect(await keepAlive.renew(ID)).toBe(10n);
      expect(await keepAlive.renew(99n)).toBe(0n);
      expect(await keepAlive.renew(ID)).toBe(10n);
      expect(keepAlive.stream.ended).toBeNull();
    }
  });

  test('sem-091 renewed through a follower alone, a lease lives on; then it ends', async () => {
    const { cluster, leader, followers } = await ofThree(2);
    await grant(cluster, leader, 2);
    const keepAlive = new KeepAlive(cluster, followers[0]);
    for (let round = 0; round < 10; round++) {
      await cluster.pass(1500);
      expect(await keepAlive.renew(ID)).toBe(2n);
      expect(holdsKey(leader)).toBe(true);
    }
    await cluster.pass(2500);
    expect(cluster.running.map(holdsKey)).toEqual([false, false, false]);
    expect(await keepAlive.renew(ID)).toBe(0n);
  });

  test('a renewal that a leader without a quorum cannot answer still keeps the lease from expiring', async () => {
    const { cluster, leader, followers } = await ofThree(2);
    await grant(cluster, leader, 2);
    await cluster.pass(1_600);
    cluster.network.partition(
      [leader.memberId],
      followers.map(({ memberId }) => memberId),
    );
    const keepAlive = new KeepAlive(cluster, leader);
    keepAlive.stream.send(LeaseKeepAliveRequest.encode({ ID }));
    await cluster.pass(600);
    cluster.network.heal();
    await cluster.pass(600);
    expect(cluster.running.map(holdsKey)).toEqual([true, true, true]);
    await cluster.pass(5_000);
    expect(cluster.running.map(holdsKey)).toEqual([false, false, false]);
  });

  test('sem-091 through a leader that the member knows by its messages alone, whose addition it has not applied', async () => {
    // The strict check forbids adding a member while one of three is down, but one can also fail just after
    // it.
    const cluster = new SimCluster(21, ['a', 'b', 'c'], { strictReconfigCheck: false });
    await cluster.bootstrap();
    const leader = await cluster.leader();
    await grant(cluster, leader, 100);
    await cluster.settled();
    const absent = cluster.nameOf(cluster.others(leader)[0]!);
    cluster.crash(absent);
    await cluster.add(leader, 'd');
    const joined = await cluster.start('d', ['a', 'b', 'c', 'd'], { initialClusterState: 'existing' });
    handlersOf(joined);
    await cluster.settled();
    await moveTo(cluster, joined);
    const back = await cluster.start(absent, ['a', 'b', 'c']);
    // Nothing gets into its log any more, and so nothing is applied.
    cluster.host(absent).stalled = true;
    await cluster.eventually(() => back.leader === joined.memberId);
    expect(back.members().map(({ id }) => id)).not.toContain(joined.memberId);
    expect(await new KeepAlive(cluster, back).renew(ID)).toBe(100n);
    const answer = await ask(cluster, back, Lease.LeaseTimeToLive, { ID });
    expect(answer.grantedTTL).toBe(100n);
    expect(back.members()).toHaveLength(3);
  });

  test('sem-098 the time left and the keys are told alike', async () => {
    const { cluster, leader, followers } = await ofThree(3);
    await grant(cluster, leader, 100);
    await cluster.pass(10_000);
    for (const member of [leader, ...followers]) {
      const answer = await ask(cluster, member, Lease.LeaseTimeToLive, { ID, keys: true });
      expect(answer).toMatchObject({ ID, grantedTTL: 100n });
      expect(answer.keys.map((key) => Buffer.from(key).toString())).toEqual(['k']);
      expect(answer.TTL).toBeGreaterThanOrEqual(88n);
      expect(answer.TTL).toBeLessThanOrEqual(90n);
      const unknown = await ask(cluster, member, Lease.LeaseTimeToLive, { ID: 99n });
      expect(unknown).toMatchObject({ ID: 99n, TTL: -1n, grantedTTL: 0n });
    }
  });

  test('renewals of one turn travel together', async () => {
    const { cluster, leader, followers } = await ofThree(4);
    for (let id = 1n; id <= 500n; id++)
      leader.propose({ kind: 'lease-grant', id, ttlSec: 60 }, 0, Infinity, () => {});
    await cluster.pass(500);
    const streams = Array.from({ length: 500 }, () => new KeepAlive(cluster, followers[0]));
    const before = cluster.network.tally.calls;
    for (const [at, keepAlive] of streams.entries()) keepAlive.send(BigInt(at + 1));
    await cluster.eventually(() => streams.every(({ stream }) => stream.messages.length === 1));
    expect(cluster.network.tally.calls - before).toBeLessThan(5);
  });

  test.each(['leader', 'follower'])(
    'those of one stream do so, too, and are answered in order: by a %s',
    async (role) => {
      const { cluster, leader, followers } = await ofThree(22);
      const count = 3_000;
      for (let id = 1n; id <= count; id++)
        leader.propose({ kind: 'lease-grant', id, ttlSec: 60 }, 0, Infinity, () => {});
      await cluster.pass(500);
      const { stream } = new KeepAlive(cluster, role === 'leader' ? leader : followers[0]);
      const ids = Array.from({ length: count }, (_, at) => BigInt(count - at));
      const startMs = cluster.env.monotonicMs();
      stream.send(...ids.map((ID) => LeaseKeepAliveRequest.encode({ ID })));
      await cluster.eventually(() => stream.messages.length === count);
      expect(stream.messages.map((message) => LeaseKeepAliveResponse.decode(message).ID)).toEqual(ids);
      // Sequential round trips would take seconds of simulated time.
      expect(cluster.env.monotonicMs() - startMs).toBeLessThan(300);
    },
  );

  test('case-54 after a revocation no member renews', async () => {
    const { cluster, leader, followers } = await ofThree(5);
    for (let round = 0; round < 20; round++) {
      await grant(cluster, leader, 60);
      await cluster.settled();
      const streams = [leader, ...followers].map((member) => new KeepAlive(cluster, member));
      const revoked = ask(cluster, followers[round % 2]!, Lease.LeaseRevoke, { ID });
      await cluster.pass(round % 4);
      await revoked;
      for (const keepAlive of streams) expect(await keepAlive.renew(ID)).toBe(0n);
    }
  });
});

describe('while the leader changes', () => {
  test('case-52 sem-097 the leader dies just before expiry: the key lives its time from the last renewal, and not for ever', async () => {
    const { cluster, leader, followers } = await ofThree(10);
    await grant(cluster, leader, 5);
    const renewedMs = cluster.env.monotonicMs();
    expect(await new KeepAlive(cluster, followers[0]).renew(ID)).toBe(5n);
    await cluster.pass(4500);
    cluster.crash(cluster.nameOf(leader));
    const crashedMs = cluster.env.monotonicMs();
    await cluster.eventually(() => followers.some(({ lessor }) => lessor.primary));
    await cluster.eventually(() => !followers.some(holdsKey));
    const goneMs = cluster.env.monotonicMs();
    expect(goneMs - renewedMs).toBeGreaterThanOrEqual(5000);
    // At most the election, plus a full TTL and one election timeout.
    expect(goneMs - crashedMs).toBeLessThanOrEqual(5000 + 1000 + 3000);
    expect(goneMs - crashedMs).toBeGreaterThanOrEqual(5000 + 1000);
  });

  test('case-53 a leader that was cut off ends nothing when it comes back', async () => {
    const { cluster, leader, followers } = await ofThree(11);
    await grant(cluster, leader, 3);
    await cluster.settled();
    cluster.network.partition([leader.memberId], [followers[0].memberId, followers[1].memberId]);
    await cluster.eventually(() => followers.some(({ lessor }) => lessor.primary));
    const keepAlive = new KeepAlive(cluster, followers[1]);
    for (let round = 0; round < 6; round++) {
      await cluster.pass(1000);
      expect(await keepAlive.renew(ID)).toBe(3n);
    }
    expect(leader.lessor.primary).toBe(false);
    cluster.network.heal();
    for (let round = 0; round < 6; round++) {
      await cluster.pass(1000);
      expect(await keepAlive.renew(ID)).toBe(3n);
      expect(holdsKey(followers[0])).toBe(true);
    }
    await cluster.settled();
    expect(holdsKey(leader)).toBe(true);
  });

  test('case-53 an expiry found in an earlier term is refused, whoever passes it on', async () => {
    const { cluster, leader, followers } = await ofThree(12);
    await grant(cluster, leader, 60);
    await moveTo(cluster, followers[0]);
    const stale = {
      kind: 'lease-expire' as const,
      id: ID,
      grantIndex: leader.appliedIndex,
      term: leader.term - 1,
    };
    await expect(cluster.propose(leader, stale)).rejects.toMatchObject({ code: 'NOT_PRIMARY_LESSOR' });
    expect(holdsKey(followers[0])).toBe(true);
  });

  test('case-53 case-21 a leader whose disk hangs while leases run out: none ends before its renewals say so', async () => {
    const { cluster, leader, followers } = await ofThree(13);
    await grant(cluster, leader, 3);
    const stalled = cluster.host(cluster.nameOf(leader));
    stalled.stalled = true;
    const keepAlive = new KeepAlive(cluster, followers[0]);
    for (let round = 0; round < 8; round++) {
      await cluster.pass(1000);
      expect(await keepAlive.renew(ID)).toBe(3n);
    }
    stalled.stalled = false;
    for (let round = 0; round < 4; round++) {
      await cluster.pass(1000);
      expect(await keepAlive.renew(ID)).toBe(3n);
    }
    await cluster.settled();
    expect(cluster.running.map(holdsKey)).toEqual([true, true, true]);
  });

  test('sem-091 a renewal that comes in the middle waits for the next leader', async () => {
    const { cluster, leader, followers } = await ofThree(14);
    await grant(cluster, leader, 60);
    await cluster.settled();
    const keepAlive = new KeepAlive(cluster, followers[0]);
    cluster.crash(cluster.nameOf(leader));
    expect(await keepAlive.renew(ID)).toBe(60n);
    expect(keepAlive.stream.ended).toBeNull();
  });

  test('sem-091 err-ErrGRPCNoLeader without any leader the stream ends after the request timeout', async () => {
    const { cluster, leader, followers } = await ofThree(15);
    await grant(cluster, leader, 60);
    cluster.crash(cluster.nameOf(leader));
    cluster.crash(cluster.nameOf(followers[1]));
    await cluster.eventually(() => followers[0].leader === 0n);
    const beganMs = cluster.env.monotonicMs();
    const keepAlive = new KeepAlive(cluster, followers[0]);
    expect(await keepAlive.renew(ID)).toBe('etcdserver: no leader');
    expect(cluster.env.monotonicMs() - beganMs).toBeGreaterThan(6_900);
    const asked = ask(cluster, followers[0], Lease.LeaseTimeToLive, { ID });
    expect(await refusalOf(asked)).toEqual([14, 'etcdserver: no leader']);
  });

  test('case-27 sem-093 a leader without its majority renews nothing', async () => {
    const { cluster, leader, followers } = await ofThree(16);
    await grant(cluster, leader, 60);
    cluster.network.partition([leader.memberId], [followers[0].memberId, followers[1].memberId]);
    const answer = await new KeepAlive(cluster, leader).renew(ID);
    expect(['etcdserver: request timed out', 'etcdserver: no leader']).toContain(answer);
  });
});

describe('a member that got the leases by a snapshot', () => {
  test('case-40 sem-102 leads, counts their time, and ends them everywhere', async () => {
    const { cluster, leader, followers } = await ofThree(18, {
      snapshotCount: 20,
      snapshotCatchUpEntries: 10,
      walSegmentBytes: 16 * 1024,
    });
    const name = cluster.nameOf(followers[0]);
    cluster.crash(name);
    await grant(cluster, leader, 10);
    for (let n = 0; n < 200; n++) await cluster.put(leader, `k${n % 20}`, 'v'.padEnd(400, '.'));
    const back = await cluster.start(name);
    handlersOf(back);
    await cluster.settled();
    expect(cluster.network.tally.snapshots).toBeGreaterThan(0);
    await moveTo(cluster, back);
    const startedMs = cluster.env.monotonicMs();
    expect(await new KeepAlive(cluster, leader).renew(ID)).toBe(10n);
    await cluster.eventually(() => !cluster.running.some(holdsKey));
    const livedMs = cluster.env.monotonicMs() - startedMs;
    expect(livedMs).toBeGreaterThanOrEqual(10_000);
    expect(livedMs).toBeLessThan(11_500);
    expect(cluster.running.map(({ lessor }) => lessor.exists(ID))).toEqual([false, false, false]);
  });
});

describe('checkpoints', () => {
  test('case-56 sem-101 over five changes of leader the time goes on; without them it begins anew', async () => {
    for (const [leaseCheckpoints, leftMs] of [
      // Checkpoints cover 280 of the 301 seconds, and each new leader adds an election timeout.
      ['stored', 720_000],
      ['off', 1_001_000],
    ] as const) {
      const { cluster, leader, followers } = await ofThree(20, { leaseCheckpoints });
      await cluster.propose(leader, { kind: 'lease-grant', id: ID, ttlSec: 1000 });
      cluster.env.advance(301_000);
      await cluster.pass(100);
      for (let change = 0; change < 5; change++) {
        const to = [leader, ...followers].find(({ lessor }) => !lessor.primary)!;
        await moveTo(cluster, to);
        const { remainingMs } = to.lessor.view(ID)!;
        expect(remainingMs).toBeLessThanOrEqual(leftMs);
        expect(remainingMs).toBeGreaterThan(leftMs - 22_000);
      }
    }
  });

  test.each(['memory', 'off'] as const)(
    'a renewal clears a checkpoint that the leader has forgotten in a restart: %s',
    async (leaseCheckpoints) => {
      const { cluster, leader: first, followers } = await ofThree(5);
      const name = cluster.nameOf(followers[0]);
      const restart = async () => {
        cluster.crash(name);
        const member = await cluster.start(name, undefined, { leaseCheckpoints });
        await cluster.pass(2000);
        handlersOf(member);
        return member;
      };
      const handOver = async (from: Member, to: Member) => {
        await cluster.ask((done) => from.cluster.moveLeader(to.memberId, Number.POSITIVE_INFINITY, done));
        await cluster.eventually(() => to.lessor.primary);
        await cluster.pass(200);
      };
      await restart();
      const ids = [ID, ID + 1n];
      for (const id of ids) await cluster.propose(first, { kind: 'lease-grant', id, ttlSec: 600 });
      cluster.env.advance(190_000);
      await cluster.pass(1000);
      const forgetful = await restart();
      await handOver(first, forgetful);
      const keepAlive = new KeepAlive(cluster, forgetful);
      for (const id of ids) expect(await keepAlive.renew(id)).toBe(600n);
      await handOver(forgetful, first);
      for (const id of ids) expect(first.lessor.view(id)!.remainingMs).toBeGreaterThanOrEqual(600_000);
    },
  );

  test('a renewal goes to the next leader if the entry that clears its checkpoint is lost', async () => {
    const { cluster, leader, followers } = await ofThree(21);
    await grant(cluster, leader, 300);
    await cluster.pass(40_000);
    const isolated = followers.map(({ memberId }) => memberId);
    cluster.host(cluster.nameOf(leader)).failpoint = (at) => {
      if (at === 'raftBeforeLeaderSend' && leader.pendingProposals > 0)
        cluster.network.partition([leader.memberId], isolated);
    };
    const renewed = new KeepAlive(cluster, leader).renew(ID);
    await cluster.eventually(() => followers.some(({ isLeader }) => isLeader));
    cluster.host(cluster.nameOf(leader)).failpoint = () => {};
    cluster.network.heal();
    expect(await renewed).toBe(300n);
  });

  test('a client that renews late, but in time, never loses a long lease, wherever the leader goes; then it ends', async () => {
    const { cluster, leader, followers } = await ofThree(22);
    const members = [leader, ...followers];
    await grant(cluster, leader, 300);
    const changeLeader = async () => {
      await cluster.pass(100);
      await moveTo(cluster, members.find(({ lessor }) => !lessor.primary)!);
    };
    for (let round = 0; round < 6; round++) {
      // The remaining TTL is checkpointed every few seconds, and each renewal clears the checkpoint.
      cluster.env.advance(40_000 * round);
      await changeLeader();
      cluster.env.advance(280_000 - 40_000 * round);
      await cluster.pass(100);
      expect(members.map(holdsKey)).toEqual([true, true, true]);
      expect(await new KeepAlive(cluster, members[round % 3]!).renew(ID)).toBe(300n);
      await changeLeader();
    }
    cluster.env.advance(310_000);
    await cluster.eventually(() => !members.some(holdsKey));
  });
});

test('a query that a leader is confirming when it hands over goes to the next one', async () => {
  const { cluster, leader, followers } = await ofThree(1);
  await grant(cluster, leader, 60);
  await cluster.settled();
  leader.cluster.moveLeader(followers[0].memberId, Number.POSITIVE_INFINITY, () => {});
  cluster.network.cut(leader.memberId, followers[1].memberId);
  expect(await ask(cluster, leader, Lease.LeaseTimeToLive, { ID })).toMatchObject({ grantedTTL: 60n });
});

test('under a CORRUPT alarm an expired lease stays without filling the log, and ends after it', async () => {
  const { cluster, leader } = await ofThree(1);
  const alarm = { kind: 'alarm', memberId: 9n, alarm: AlarmKind.corrupt } as const;
  await grant(cluster, leader, 2);
  await cluster.propose(leader, { ...alarm, action: AlarmAction.activate });
  const { appliedIndex } = leader;
  await cluster.pass(5_000);
  expect([leader.appliedIndex, holdsKey(leader)]).toEqual([appliedIndex, true]);
  await cluster.propose(leader, { ...alarm, action: AlarmAction.deactivate });
  await cluster.pass(1_000);
  expect(holdsKey(leader)).toBe(false);
});

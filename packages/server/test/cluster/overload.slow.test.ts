/** Too much of everything: full databases, slow disks, members that do not keep up, large transactions. */
import { services } from '@quorate/proto';
import { describe, expect, test } from 'vitest';
import type { Operation } from '../../src/apply/operations.ts';
import type { MemberConfig } from '../../src/config/member-config.ts';
import { DomainError } from '../../src/errors.ts';
import type { Member } from '../../src/member/member.ts';
import { ask, handlersOf, KeepAlive, refusalOf } from '../support/cluster-clients.ts';
import { SimCluster } from '../support/sim-cluster.ts';
import { put } from '../support/sim-member.ts';

const KV = services['etcdserverpb.KV'];
const Lease = services['etcdserverpb.Lease'];
const Maintenance = services['etcdserverpb.Maintenance'];
const NO_SPACE = 1;

async function ofThree(
  seed: number,
  configs: readonly Partial<MemberConfig>[] = [],
): Promise<{ cluster: SimCluster; leader: Member; followers: readonly [Member, Member] }> {
  const names = ['a', 'b', 'c'];
  const cluster = new SimCluster(seed, names);
  for (const [at, name] of names.entries()) await cluster.start(name, names, configs[at] ?? {});
  await cluster.pass(3000);
  const leader = await cluster.leader();
  for (const member of cluster.running) handlersOf(member);
  const [one, other] = cluster.others(leader);
  return { cluster, leader, followers: [one!, other!] };
}

describe('space', () => {
  test('sem-176 sem-177 writes that come through other members fill a small one as well: it raises the alarm while applying', async () => {
    const { cluster, leader, followers } = await ofThree(11, [{ quotaBytes: 300_000 }]);
    const small = cluster.member('a');
    const other = [leader, ...followers].find((member) => member !== small)!;
    const value = Buffer.alloc(20_000, 1);
    let refused: unknown = 'no refusal';
    let taken = 0;
    for (; taken < 60 && refused === 'no refusal'; taken++) {
      refused = await refusalOf(ask(cluster, other, KV.Put, { key: Buffer.from(`k${taken}`), value }));
    }
    expect(refused).toEqual([8, 'etcdserver: mvcc: database space exceeded']);
    expect(taken).toBeLessThan(30);
    const { alarms } = await ask(cluster, other, Maintenance.Alarm, { action: 0 });
    expect(alarms).toMatchObject([{ memberID: small.memberId, alarm: NO_SPACE }]);
  });

  test('case-19 sem-176 sem-178 sem-181 err-ErrGRPCNoSpace one full member stops all that needs room, everywhere, until somebody clears it', async () => {
    // Only the member that gets the requests has the small quota, but the alarm reaches all.
    const { cluster, leader, followers } = await ofThree(1, [{ quotaBytes: 300_000 }]);
    const small = cluster.member('a');
    const others = [leader, ...followers].filter((member) => member !== small);
    await cluster.propose(leader, { kind: 'lease-grant', id: 7n, ttlSec: 3600 });
    const value = Buffer.alloc(20_000, 1);
    const full: [number, string] = [8, 'etcdserver: mvcc: database space exceeded'];
    let refused: unknown = 'no refusal';
    for (let n = 0; n < 60 && refused === 'no refusal'; n++) {
      refused = await refusalOf(ask(cluster, small, KV.Put, { key: Buffer.from(`k${n}`), value }));
    }
    expect(refused).toEqual(full);
    await cluster.settled();
    const alarm = { memberID: small.memberId, alarm: NO_SPACE };
    for (const member of [small, ...others]) {
      expect(await refusalOf(ask(cluster, member, KV.Put, { key: Buffer.from('x') }))).toEqual(full);
      const txn = { success: [{ requestPut: { key: Buffer.from('x') } }] };
      expect(await refusalOf(ask(cluster, member, KV.Txn, txn))).toEqual(full);
      expect(await refusalOf(ask(cluster, member, Lease.LeaseGrant, { TTL: 60n }))).toEqual(full);
      const { alarms } = await ask(cluster, member, Maintenance.Alarm, { action: 0 });
      expect(alarms).toMatchObject([alarm]);
      // Reads, deletions, compactions, revocations and renewals go on.
      expect((await ask(cluster, member, KV.Range, { key: Buffer.from('k0') })).kvs.length).toBeLessThan(2);
      expect(await new KeepAlive(cluster, member).renew(7n)).toBe(3600n);
    }
    await ask(cluster, others[0]!, KV.DeleteRange, { key: Buffer.from('k'), rangeEnd: Buffer.from('l') });
    await ask(cluster, others[0]!, KV.Compact, { revision: BigInt(others[0]!.store.revision) });
    await ask(cluster, others[1]!, Lease.LeaseRevoke, { ID: 7n });
    // Freeing space does not clear the alarm, and neither does a restart (sem-179).
    const restarted = cluster.nameOf(followers[1]);
    cluster.crash(restarted);
    const again = await cluster.start(restarted);
    expect(again.alarms()).toEqual([{ memberId: small.memberId, alarm: NO_SPACE }]);
    const anyone = cluster.running.find((member) => member !== small)!;
    await ask(cluster, anyone, Maintenance.Alarm, { action: 2, ...alarm });
    await ask(cluster, anyone, KV.Put, { key: Buffer.from('x') });
  });
});

describe('a slow member', () => {
  test('case-21 a follower whose disk hangs holds up nobody, and catches up', async () => {
    const { cluster, leader, followers } = await ofThree(2);
    const host = cluster.host(cluster.nameOf(followers[0]));
    host.stalled = true;
    const beganMs = cluster.env.monotonicMs();
    for (let n = 0; n < 50; n++) await cluster.put(leader, `k${n}`, 'v');
    expect(cluster.env.monotonicMs() - beganMs).toBeLessThan(50 * 25);
    expect(await cluster.get(followers[1], 'k49')).toBe('v');
    expect((await cluster.leader()).memberId).toBe(leader.memberId);
    host.stalled = false;
    await cluster.settled();
    expect(await cluster.get(followers[0], 'k49')).toBe('v');
  });

  test('case-21 a follower forwards writes without waiting for its own syncs, which may never pause', async () => {
    const { cluster, leader, followers } = await ofThree(2);
    cluster.host(cluster.nameOf(followers[0])).stalled = true;
    await cluster.put(leader, 'syncing', 'v');
    followers[0].propose(put('k', 'v'), 0, Number.POSITIVE_INFINITY, () => {});
    await cluster.pass(100);
    expect(await cluster.get(leader, 'k')).toBe('v');
  });

  test('case-21 a leader whose disk hangs hands over, and no lease is lost', async () => {
    const { cluster, leader, followers } = await ofThree(3);
    await cluster.propose(leader, { kind: 'lease-grant', id: 7n, ttlSec: 3 });
    const host = cluster.host(cluster.nameOf(leader));
    host.stalled = true;
    leader.propose(put('stuck', 'v'), 0, Number.POSITIVE_INFINITY, () => {});
    await cluster.eventually(() => followers.some(({ isLeader }) => isLeader), 2_000);
    const keepAlive = new KeepAlive(cluster, followers[0]);
    for (let n = 0; n < 5; n++) {
      await cluster.pass(1_000);
      await cluster.put(followers[1], 'k', `v${n}`);
      expect(await keepAlive.renew(7n)).toBe(3n);
    }
    host.stalled = false;
    expect(await cluster.get(leader, 'k')).toBe('v4');
    expect(await keepAlive.renew(7n)).toBe(3n);
  });

  test('case-21 it does so under constant writes too, which go on meanwhile', async () => {
    const { cluster, leader, followers } = await ofThree(3);
    cluster.host(cluster.nameOf(leader)).stalled = true;
    const answeredMs: number[] = [];
    const send = (): void =>
      followers[0].propose(put('k', 'v'), 0, Number.POSITIVE_INFINITY, (error) => {
        if (error === null) answeredMs.push(cluster.env.monotonicMs());
        send();
      });
    send();
    await cluster.eventually(() => followers.some(({ isLeader }) => isLeader), 1_500);
    expect(answeredMs.length).toBeGreaterThan(100);
  });

  test.each([0, 1, 2, 3])('case-21 it passes over a follower whose disk hangs too: %d', async (position) => {
    const cluster = new SimCluster(3, ['a', 'b', 'c', 'd', 'e']);
    await cluster.bootstrap();
    const leader = await cluster.leader();
    for (const member of [leader, cluster.others(leader)[position]!])
      cluster.host(cluster.nameOf(member)).stalled = true;
    leader.propose(put('stuck', 'v'), 0, Number.POSITIVE_INFINITY, () => {});
    await cluster.eventually(() => cluster.others(leader).some(({ isLeader }) => isLeader), 1_500);
  });

  test('case-21 a leader also hands over if its hanging sync holds no entry, but the commit of a new member', async () => {
    const { cluster, leader, followers } = await ofThree(3);
    const host = cluster.host(cluster.nameOf(leader));
    // Members are added only to a cluster that has been connected for a while.
    await cluster.pass(5_000);
    const { committedIndex } = leader;
    host.failpoint = (at) => {
      if (at === 'raftBeforeSave' && leader.committedIndex > committedIndex) host.stalled = true;
    };
    await cluster.add(leader, 'd', true);
    await cluster.eventually(() => followers.some(({ isLeader }) => isLeader), 2_000);
  });

  test('case-21 a leader stays if the other disks are slow too, since elections would take longer still', async () => {
    const { cluster, leader } = await ofThree(3);
    for (const member of cluster.running) {
      cluster.host(cluster.nameOf(member)).diskDelayMs = member === leader ? 2_400 : 1_100;
    }
    await cluster.put(leader, 'k', 'v');
    expect(leader.isLeader).toBe(true);
  });

  test('case-21 a leader stays while a second disk hangs too, since nobody could replace it', async () => {
    const { cluster, leader, followers } = await ofThree(3);
    for (const member of [leader, followers[0]]) cluster.host(cluster.nameOf(member)).stalled = true;
    leader.propose(put('stuck', 'v'), 0, Number.POSITIVE_INFINITY, () => {});
    await cluster.pass(5_000);
    expect(leader.isLeader).toBe(true);
    cluster.host(cluster.nameOf(followers[0])).stalled = false;
    await cluster.eventually(() => !leader.isLeader, 6_000);
  });

  test('case-21 a leader with a slow disk keeps its leases and its heartbeats', async () => {
    const { cluster, leader, followers } = await ofThree(3);
    await cluster.propose(leader, { kind: 'lease-grant', id: 7n, ttlSec: 2 });
    cluster.host(cluster.nameOf(leader)).diskDelayMs = 400;
    const { term } = leader;
    const keepAlive = new KeepAlive(cluster, followers[0]);
    for (let n = 0; n < 20; n++) {
      leader.propose(put(`k${n}`, 'v'), 0, Number.POSITIVE_INFINITY, () => {});
      await cluster.pass(300);
      expect(await keepAlive.renew(7n)).toBe(2n);
    }
    expect(leader.term).toBe(term);
    await cluster.settled();
    expect(await cluster.get(followers[1], 'k19')).toBe('v');
  });

  test('sem-017 sem-010 err-ErrGRPCTimeout a leader whose majority hangs times requests out and stays the leader', async () => {
    const { cluster, leader, followers } = await ofThree(4);
    for (const member of followers) cluster.host(cluster.nameOf(member)).stalled = true;
    const write = cluster.put(leader, 'k', 'v');
    await expect(write).rejects.toMatchObject({ code: 'REQUEST_TIMED_OUT' });
    for (const member of followers) cluster.host(cluster.nameOf(member)).stalled = false;
    await cluster.put(leader, 'k', 'v2');
  });
});

describe('load', () => {
  test('sem-013 err-ErrGRPCRequestTooManyRequests when applying lags, new proposals are refused and reads of local data are not', async () => {
    const { cluster, leader } = await ofThree(6);
    const { store } = leader;
    const begin = store.begin.bind(store);
    let busy = true;
    const { StoreBusyError } = await import('@quorate/mvcc');
    store.begin = (index, term) => {
      if (busy) throw new StoreBusyError('full');
      return begin(index, term);
    };
    const codes = new Map<string, number>();
    let answered = 0;
    for (let n = 0; n < 7_000; n++) {
      leader.propose(put('k', `${n}`), 0, Number.POSITIVE_INFINITY, (error) => {
        const code = error instanceof DomainError ? error.code : 'written';
        codes.set(code, (codes.get(code) ?? 0) + 1);
        answered++;
      });
      if (n % 100 === 99) await cluster.pass(10);
    }
    expect(codes.get('TOO_MANY_REQUESTS')).toBeGreaterThan(500);
    expect(codes.get('written')).toBeUndefined();
    // A lease expiry is still admitted.
    let expiry: unknown = 'waits';
    const expire = { kind: 'lease-expire', id: 7n, grantIndex: 1, term: leader.term } as const;
    leader.propose(expire, 0, Number.POSITIVE_INFINITY, (error) => {
      expiry = (error as DomainError | null)?.code;
    });
    expect(expiry).toBe('waits');
    const range = { key: Buffer.from('k'), serializable: true };
    expect((await ask(cluster, leader, KV.Range, range)).count).toBe(0n);
    expect((await cluster.leader()).memberId).toBe(leader.memberId);
    busy = false;
    await cluster.eventually(() => answered === 7_000);
    await cluster.settled();
    expect(codes.get('written')).toBeGreaterThan(4_000);
  });

  test('case-55 case-68 thousands of expiries and large transactions: heartbeats, renewals and small writes get their turn', async () => {
    const { cluster, leader, followers } = await ofThree(7);
    const { term } = leader;
    for (let id = 100n; id < 3_100n; id++) {
      leader.propose({ kind: 'lease-grant', id, ttlSec: 2 }, 0, Number.POSITIVE_INFINITY, () => {});
    }
    await cluster.propose(leader, { kind: 'lease-grant', id: 7n, ttlSec: 2 });
    const large: Operation = {
      kind: 'txn',
      compare: [],
      success: Array.from({ length: 128 }, (_, n) => ({ ...put(`large${n}`, 'v'.repeat(300)) })),
      failure: [],
    };
    const keepAlive = new KeepAlive(cluster, followers[0]);
    // Each clock read advances time, so that sliced work yields.
    cluster.env.costPerLookMs = 0.02;
    let slowestMs = 0;
    for (let round = 0; round < 15; round++) {
      for (let n = 0; n < 3; n++) leader.propose(large, 0, Number.POSITIVE_INFINITY, () => {});
      const beganMs = cluster.env.monotonicMs();
      await cluster.put(followers[1], 'small', `${round}`);
      slowestMs = Math.max(slowestMs, cluster.env.monotonicMs() - beganMs);
      expect(await keepAlive.renew(7n)).toBe(2n);
      await cluster.pass(100);
    }
    expect(slowestMs).toBeLessThan(300);
    expect(leader.term).toBe(term);
    cluster.env.costPerLookMs = 0;
    await cluster.eventually(() => leader.lessor.list().length === 0);
  });
});

describe('case-32 a leader whose heartbeats arrive, but not its entries', () => {
  test.each([1, 2, 3, 4])('makes way, although its log is the longest (seed %i)', async (seed) => {
    const { cluster, leader, followers } = await ofThree(seed);
    const { term } = leader;
    cluster.network.cutAppends.add(leader.memberId);
    leader.propose(put('stuck', 'v'), 0, Number.POSITIVE_INFINITY, () => {});
    await cluster.eventually(() => followers.some(({ isLeader }) => isLeader), 8_000);
    await cluster.put(followers[0], 'k', 'v');
    expect(leader.term).toBeGreaterThan(term);
    cluster.network.cutAppends.clear();
    expect(await cluster.get(leader, 'k')).toBe('v');
  });

  test('stays and serves reads if its predecessor failed too, and tries again much later', async () => {
    const { cluster, leader, followers } = await ofThree(3);
    const cutOff = (member: typeof leader): void => {
      cluster.network.cutAppends.add(member.memberId);
      member.propose(put('stuck', 'v'), 0, Number.POSITIVE_INFINITY, () => {});
    };
    cutOff(leader);
    await cluster.eventually(() => followers.some(({ isLeader }) => isLeader), 8_000);
    const second = followers.find(({ isLeader }) => isLeader)!;
    await cluster.put(second, 'k', 'v');
    const { term } = second;
    cutOff(second);
    await cluster.pass(60_000);
    expect([second.isLeader, second.term]).toEqual([true, term]);
    expect(await cluster.get(second, 'k')).toBe('v');
    await cluster.eventually(() => !second.isLeader, 300_000);
  });

  test('makes way after its predecessor if it cannot even begin its term', async () => {
    const { cluster, leader, followers } = await ofThree(3);
    for (const { memberId } of [leader, ...followers]) cluster.network.cutAppends.add(memberId);
    leader.propose(put('stuck', 'v'), 0, Number.POSITIVE_INFINITY, () => {});
    const { term } = leader;
    await cluster.eventually(() => leader.term > term + 4, 60_000);
  });

  test('stays if new connections help', async () => {
    const { cluster, leader } = await ofThree(3);
    for (let round = 0; round < 5; round++) {
      cluster.network.cutAppends.add(leader.memberId);
      leader.propose(put('late', 'v'), 0, Number.POSITIVE_INFINITY, () => {});
      await cluster.pass(2_000);
      cluster.network.cutAppends.clear();
      await cluster.pass(500);
      expect(leader.isLeader).toBe(true);
    }
  });

  test('stays if the connections broke before, and now the disks are slow', async () => {
    const { cluster, leader, followers } = await ofThree(3);
    cluster.network.partition(
      [leader.memberId],
      followers.map(({ memberId }) => memberId),
    );
    await cluster.pass(300);
    cluster.network.heal();
    await cluster.pass(1_000);
    for (const follower of followers) cluster.host(cluster.nameOf(follower)).diskDelayMs = 6_000;
    await cluster.put(leader, 'k', 'v');
    expect(leader.isLeader).toBe(true);
  });

  test('stays and serves reads if the others are too few to elect', async () => {
    const { cluster, leader, followers } = await ofThree(3);
    await cluster.put(leader, 'k', 'v');
    cluster.network.partition([leader.memberId, followers[0].memberId], [followers[1].memberId]);
    await cluster.pass(200);
    cluster.network.cutAppends.add(leader.memberId);
    leader.propose(put('stuck', 'v'), 0, Number.POSITIVE_INFINITY, () => {});
    await cluster.pass(10_000);
    expect(await cluster.get(leader, 'k')).toBe('v');
  });

  test('serves no reads while a follower that has just vanished may have committed the entry', async () => {
    const { cluster, leader, followers } = await ofThree(3);
    await cluster.put(leader, 'k', 'old');
    cluster.network.partition([leader.memberId, followers[0].memberId], [followers[1].memberId]);
    cluster.network.cutAppends.add(leader.memberId);
    leader.propose(put('k', 'new'), 0, Number.POSITIVE_INFINITY, () => {});
    await cluster.pass(1_000);
    await expect(cluster.get(leader, 'k')).rejects.toThrow('REQUEST_TIMED_OUT');
    cluster.network.cutAppends.clear();
    expect(await cluster.get(leader, 'k')).toBe('new');
  });
});

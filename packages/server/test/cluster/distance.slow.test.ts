/** How many round trips a call takes when the members are far apart, in virtual time. */
import { services } from '@quorate/proto';
import { expect, test } from 'vitest';
import { RETRY_LATER } from '../../src/lease/lessor.ts';
import type { Member } from '../../src/member/member.ts';
import { withTerm } from '../../src/services/lease/leader-calls.ts';
import { ask, handlersOf, KeepAlive } from '../support/cluster-clients.ts';
import { SimCluster, stopApplying } from '../support/sim-cluster.ts';
import { put } from '../support/sim-member.ts';

const TRIP_MS = 80;
const ID = 7n;
const ID_BYTES = Uint8Array.of(0, 0, 0, 0, 0, 0, 0, 7);

async function farApart(size: number, tripMs = TRIP_MS) {
  const cluster = new SimCluster(size, [...'abcde'].slice(0, size));
  cluster.network.quality = { delayMs: tripMs / 2, jitterMs: 0, loss: 0, repeat: 0 };
  await cluster.bootstrap();
  const leader = await cluster.leader();
  for (const member of cluster.running) handlersOf(member);
  await cluster.propose(leader, { kind: 'lease-grant', id: ID, ttlSec: 60 });
  await cluster.pass(3000);
  const follower = cluster.others(leader)[0]!;
  return {
    cluster,
    leader,
    follower,
    read: (member: Member) => cluster.ask((done) => member.confirmRead(Number.POSITIVE_INFINITY, done)),
    callLeader: (method: string, request: Uint8Array) =>
      cluster.ask<Uint8Array>((done) =>
        follower.network.call(leader.memberId, method, request, 3000, (error, answer) =>
          done(error, answer!),
        ),
      ),
    async tripsOf(call: () => Promise<unknown>): Promise<number> {
      const startedMs = cluster.env.monotonicMs();
      await call();
      return (cluster.env.monotonicMs() - startedMs) / tripMs;
    },
  };
}

test('a read does not wait for the end of the round that it has just missed', async () => {
  const { cluster, leader, follower, read, tripsOf } = await farApart(3);
  for (const member of [leader, follower]) {
    expect(await tripsOf(() => read(member))).toBeCloseTo(1, 1);
    member.confirmRead(Number.POSITIVE_INFINITY, () => {});
    await cluster.pass(1);
    expect(await tripsOf(() => read(member))).toBeLessThan(1.3);
  }
});

test.each([
  { size: 3, trips: 1 },
  { size: 5, trips: 2 },
])('lease calls at a follower of $size take $trips', async ({ size, trips }) => {
  const { cluster, follower, tripsOf } = await farApart(size);
  const { LeaseTimeToLive } = services['etcdserverpb.Lease'];
  expect(await tripsOf(() => new KeepAlive(cluster, follower).renew(ID))).toBeCloseTo(trips, 1);
  expect(await tripsOf(() => ask(cluster, follower, LeaseTimeToLive, { ID }))).toBeCloseTo(trips, 1);
  const withKeys = () => ask(cluster, follower, LeaseTimeToLive, { ID, keys: true });
  expect(await tripsOf(withKeys)).toBeCloseTo(trips, 1);
});

test('a query for the keys of a lease outlasts a change of leader', async () => {
  const { cluster, leader, follower } = await farApart(3);
  const { LeaseTimeToLive } = services['etcdserverpb.Lease'];
  cluster.network.cut(follower.memberId, leader.memberId);
  leader.cluster.moveLeader(cluster.others(leader)[1]!.memberId, Number.POSITIVE_INFINITY, () => {});
  expect(await ask(cluster, follower, LeaseTimeToLive, { ID, keys: true })).toMatchObject({
    grantedTTL: 60n,
  });
});

test.each([
  { size: 3, trips: 1 },
  { size: 5, trips: 2 },
])('a put at a follower of $size takes $trips', async ({ size, trips }) => {
  const { cluster, follower, tripsOf } = await farApart(size);
  expect(await tripsOf(() => cluster.put(follower, 'k', 'v'))).toBeCloseTo(trips, 0);
});

test('every member then reads it, although the leader has had no acknowledgement yet', async () => {
  const { cluster, leader, follower } = await farApart(3);
  for (const member of cluster.running) {
    await cluster.put(follower, 'k', cluster.nameOf(member));
    expect(leader.committedIndex).toBeLessThan(follower.appliedIndex);
    expect(await cluster.get(member, 'k')).toBe(cluster.nameOf(member));
  }
});

test('reads and renewals take one round trip beside constant writes too', async () => {
  const { cluster, leader, follower, read, tripsOf } = await farApart(3);
  for (let atMs = 0; atMs < 10 * TRIP_MS; atMs += 5)
    cluster.env.setTimer(atMs, () => leader.propose(put('k', 'v'), 0, Number.POSITIVE_INFINITY, () => {}));
  await cluster.pass(2 * TRIP_MS);
  for (const member of [leader, follower]) {
    expect(await tripsOf(() => read(member))).toBeLessThan(1.2);
    expect(await tripsOf(() => new KeepAlive(cluster, member).renew(ID))).toBeLessThan(1.2);
  }
});

test('a caller in another term does not confirm the leader', async () => {
  const { leader, callLeader, tripsOf } = await farApart(3);
  for (const term of [leader.term - 1, leader.term + 1])
    expect(await tripsOf(() => callLeader('lease-renew-in-term', withTerm(term, ID_BYTES)))).toBeCloseTo(
      2,
      1,
    );
});

test('nor does a leader answer at once while it has not applied the end of the lease', async () => {
  const { cluster, leader, follower, callLeader } = await farApart(3);
  stopApplying(leader);
  await cluster.propose(follower, { kind: 'lease-revoke', id: ID });
  await cluster.pass(TRIP_MS);
  expect(leader.lessor.exists(ID)).toBe(true);
  await expect(callLeader('lease-time-to-live-in-term', withTerm(leader.term, ID_BYTES))).rejects.toThrow();
});

test('nor while only a follower knows that the end is committed', async () => {
  const { cluster, leader, follower, callLeader } = await farApart(3);
  const other = cluster.others(leader)[1]!;
  await cluster.propose(leader, { kind: 'lease-grant', id: 8n, ttlSec: 60 });
  await cluster.pass(500);
  cluster.host(cluster.nameOf(follower)).stalled = true;
  cluster.env.setTimer(0.75 * TRIP_MS, () => cluster.network.cut(other.memberId, leader.memberId));
  await cluster.propose(other, { kind: 'lease-revoke', id: ID });
  const both = Buffer.concat([ID_BYTES, ID_BYTES.with(7, 8)]);
  const ttls = Buffer.from(await callLeader('lease-renew-in-term', withTerm(leader.term, both)));
  expect([ttls.readBigInt64BE(0), ttls.readBigInt64BE(8)]).toEqual([BigInt(RETRY_LATER), 60n]);
});

test('nor a new leader before its first commit', async () => {
  const { cluster, leader, follower } = await farApart(3);
  leader.cluster.moveLeader(follower.memberId, Number.POSITIVE_INFINITY, () => {});
  await cluster.eventually(() => follower.isLeader);
  expect(follower.readIndexFor(leader.memberId, follower.term)).toBeNull();
  await cluster.eventually(() => follower.readIndexFor(leader.memberId, follower.term) !== null);
});

test('leases are renewed while reads wait for a follower that has vanished', async () => {
  const { cluster, leader, follower, read, tripsOf } = await farApart(3);
  const other = cluster.others(leader)[1]!;
  cluster.host(cluster.nameOf(follower)).stalled = true;
  cluster.network.cut(other.memberId, leader.memberId);
  leader.propose(put('k', 'v'), 0, Number.POSITIVE_INFINITY, () => {});
  await cluster.pass(TRIP_MS);
  await expect(read(leader)).rejects.toThrow('REQUEST_TIMED_OUT');
  for (const member of [leader, leader, leader, follower]) {
    const renew = async () => expect(await new KeepAlive(cluster, member).renew(ID)).toBe(60n);
    expect(await tripsOf(renew)).toBeLessThan(1.3);
  }
});

test('lease calls of a wrong length are refused', async () => {
  const { callLeader } = await farApart(3);
  for (const length of [0, 7, 8, 15, 24])
    await expect(callLeader('lease-time-to-live-in-term', new Uint8Array(length))).rejects.toThrow(
      'ids of 8 bytes',
    );
});

test('where rounds do not overlap, the next starts as soon as the one before has ended', async () => {
  // A heartbeat would start it too, and so does the other follower's answer at a leader.
  const { cluster, follower } = await farApart(3, 0.5);
  const { env } = cluster;
  for (let attempt = 0; attempt < 3; attempt++) {
    const startedMs = env.monotonicMs();
    follower.confirmRead(Number.POSITIVE_INFINITY, () => {});
    env.advance(0.1);
    const tookMs = await cluster.ask<number>((done) =>
      follower.confirmRead(Number.POSITIVE_INFINITY, (error) => done(error, env.monotonicMs() - startedMs)),
    );
    expect(tookMs).toBeCloseTo(1, 1);
  }
});

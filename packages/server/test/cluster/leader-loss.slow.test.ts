/** Streams that require a leader, and watch progress notifications, on partitioned or lagging members. */
import { type Init, type MethodDescriptor, services, WatchRequest, WatchResponse } from '@quorate/proto';
import { describe, expect, test } from 'vitest';
import type { Member } from '../../src/member/member.ts';
import { createServices } from '../../src/services/services.ts';
import type { TestStreamCall } from '../support/calls.ts';
import { ask, handlersOf, KeepAlive, openStream, refusalOf } from '../support/cluster-clients.ts';
import { call } from '../support/direct-calls.ts';
import { SimCluster } from '../support/sim-cluster.ts';
import { put } from '../support/sim-member.ts';

const WATCH = services['etcdserverpb.Watch'].Watch.path;
const OBSERVE = services['v3electionpb.Election'].Observe;
const INSISTS = { hasleader: 'true' };

async function ofThree(seed: number): Promise<{ cluster: SimCluster; leader: Member; followers: Member[] }> {
  const cluster = new SimCluster(seed, ['a', 'b', 'c']);
  await cluster.bootstrap();
  await cluster.pass(1000);
  const leader = await cluster.leader();
  for (const member of cluster.running) handlersOf(member);
  return { cluster, leader, followers: [...cluster.others(leader)] };
}

function watch(
  member: Member,
  headers: Record<string, string> = {},
  fields: Init<NonNullable<WatchRequest['createRequest']>> = {},
): TestStreamCall {
  const call = openStream(member, WATCH, headers);
  call.send(WatchRequest.encode({ createRequest: { key: Buffer.from('k'), ...fields } }));
  return call;
}

const responses = (call: TestStreamCall): WatchResponse[] =>
  call.take().map((message) => WatchResponse.decode(message));

describe('callers that insist on a leader', () => {
  test('case-33 sem-008 sem-009 on a member that is cut off their streams end after three election timeouts, others stay', async () => {
    const { cluster, leader, followers } = await ofThree(1);
    const cutOff = followers[0]!;
    await cluster.propose(leader, { kind: 'lease-grant', id: 7n, ttlSec: 600 });
    await cluster.settled();
    const insisting = [watch(cutOff, INSISTS), new KeepAlive(cluster, cutOff, INSISTS).stream];
    const observer = openStream(cutOff, OBSERVE.path, INSISTS);
    observer.send(OBSERVE.request.encode({ name: Buffer.from('e') }));
    insisting.push(observer);
    const patient = [watch(cutOff), new KeepAlive(cluster, cutOff).stream];
    await cluster.pass(100);
    cluster.network.partition([cutOff.memberId], [leader.memberId, followers[1]!.memberId]);
    await cluster.eventually(() => cutOff.leader === 0n);
    const lostMs = cluster.env.monotonicMs();
    await cluster.eventually(() => insisting.some(({ ended }) => ended !== null));
    const endedMs = cluster.env.monotonicMs();
    expect(endedMs - lostMs).toBeGreaterThanOrEqual(2_990);
    expect(endedMs - lostMs).toBeLessThanOrEqual(3_100);
    await cluster.pass(20);
    expect(insisting.map(({ ended }) => ended)).toEqual(
      insisting.map(() => ({ status: 14, message: 'etcdserver: no leader' })),
    );
    expect(patient.map(({ ended }) => ended)).toEqual([null, null]);
    // A new stream is refused at once. Those that do not require a leader continue when it is back.
    expect(watch(cutOff, INSISTS).ended).toEqual({ status: 14, message: 'etcdserver: no leader' });
    await cluster.put(leader, 'k', 'v');
    cluster.network.heal();
    await cluster.settled();
    await cluster.pass(500);
    const events = responses(patient[0]!).flatMap((response) => response.events);
    expect(events.map(({ kv }) => Buffer.from(kv!.value).toString())).toEqual(['v']);
  });

  test('sem-008 an election that takes less than that ends nothing', async () => {
    const { cluster, leader, followers } = await ofThree(2);
    const stream = watch(followers[0]!, INSISTS);
    for (let round = 0; round < 3; round++) {
      const now = await cluster.leader();
      const to = cluster.others(now).find((member) => member !== followers[0])!;
      await cluster.ask((done) => now.cluster.moveLeader(to.memberId, Number.POSITIVE_INFINITY, done));
      await cluster.pass(1500);
    }
    const last = await cluster.leader();
    if (last !== followers[0]) cluster.crash(cluster.nameOf(last));
    await cluster.pass(8000);
    expect(stream.ended).toBeNull();
    expect(leader).toBeDefined();
  });

  test('sem-008 a leader that lost its majority ends them too', async () => {
    const { cluster, leader, followers } = await ofThree(3);
    const stream = watch(leader, INSISTS);
    cluster.network.partition(
      [leader.memberId],
      followers.map(({ memberId }) => memberId),
    );
    await cluster.eventually(() => stream.ended !== null);
    expect(stream.ended!.message).toBe('etcdserver: no leader');
  });
});

test('case-07 a waiter whose key cannot be deleted holds up a stop for a second only', async () => {
  const { cluster, leader, followers } = await ofThree(1);
  const { Lock } = services['v3lockpb.Lock'];
  const name = Buffer.from('lock');
  await ask(cluster, leader, Lock, { name });
  const stopping = createServices(followers[0]!);
  const waiting = refusalOf(call(stopping.handlers, Lock, { name }));
  await cluster.pass(100);
  cluster.network.partition([followers[0]!.memberId], [leader.memberId, followers[1]!.memberId]);
  const beganMs = cluster.env.monotonicMs();
  stopping.close();
  expect(await cluster.until(waiting)).toEqual([14, 'etcdserver: server stopped']);
  await cluster.until(followers[0]!.stop());
  expect(cluster.env.monotonicMs() - beganMs).toBeLessThan(1_300);
});

test('a waiter whose turn has come keeps its place while no leader can confirm it', async () => {
  const { cluster, leader, followers } = await ofThree(1);
  const { Lock, Unlock } = services['v3lockpb.Lock'];
  const follower = followers[0]!;
  const name = Buffer.from('lock');
  const held = await ask(cluster, leader, Lock, { name });
  let answer: unknown = 'none';
  void refusalOf(call(handlersOf(follower), Lock, { name })).then((got) => (answer = got));
  await cluster.pass(100);
  let isCutOff = false;
  follower.onApplied(() => {
    if (!isCutOff) cluster.network.partition([follower.memberId], [leader.memberId, followers[1]!.memberId]);
    isCutOff = true;
  });
  await ask(cluster, leader, Unlock, { key: held.key });
  await cluster.pass(follower.limits.requestTimeoutMs + 1000);
  expect([isCutOff, answer]).toEqual([true, 'none']);
  cluster.network.heal();
  await cluster.pass(3000);
  expect(answer).toBe('no refusal');
});

/** A valid request for each method. */
const key = Buffer.from('k');
const REQUESTS: Record<string, object> = {
  Campaign: { name: key, lease: 7n },
  Proclaim: { leader: { key, rev: 2n, lease: 7n } },
  Leader: { name: key },
  Resign: { leader: { key, rev: 2n, lease: 7n } },
  Lock: { name: key, lease: 7n },
  Unlock: { key },
  Range: { key },
  History: { key },
  Search: { key },
  Put: { key },
  DeleteRange: { key },
  Txn: { success: [{ requestPut: { key } }] },
  Run: { key, add: { delta: 1n } },
  Compact: { revision: 1n },
  LeaseGrant: { TTL: 60n },
  LeaseRevoke: { ID: 7n },
  LeaseTimeToLive: { ID: 7n },
  MemberAdd: { peerURLs: ['http://d:2380'], isLearner: true },
  MemberRemove: { ID: 5n },
  MemberUpdate: { ID: 5n, peerURLs: ['http://e:2380'] },
  MemberList: { linearizable: true },
  MemberPromote: { ID: 5n },
  QuotaSet: { maxKeys: 1 },
  SettingSet: { name: 'warning-unary-request-duration', value: '1s' },
  Downgrade: { version: '3.6.0' },
};
const UNAVAILABLE = 14;
/** These need only local state. MoveLeader is refused away from the leader, and Logout without a login. */
const ANSWERED = [
  'Status',
  'Hash',
  'HashKV',
  'Defragment',
  'LeaseLeases',
  'Logout',
  'Maintain',
  'Members',
  'MemberPromote',
  'MoveLeader',
  'Top',
  'Warnings',
];

describe('without a leader', () => {
  const methods = Object.entries(services)
    .filter(([service]) => !/Auth|grpc/.test(service))
    .flatMap(([, all]) => Object.values(all) as MethodDescriptor<unknown, unknown>[])
    .filter(({ requestStream, responseStream }) => !requestStream && !responseStream);

  test.each(['the leader that was cut off', 'a follower that lost it'])(
    'every method of %s tells its caller to ask again',
    async (who) => {
      const { cluster, leader, followers } = await ofThree(5);
      await cluster.propose(leader, { kind: 'lease-grant', id: 7n, ttlSec: 600 });
      await cluster.put(leader, 'k', 'v');
      await cluster.settled();
      const asked = who.startsWith('the leader') ? leader : followers[0]!;
      const others = [leader, ...followers].filter((member) => member !== asked);
      cluster.network.partition(
        [asked.memberId],
        others.map(({ memberId }) => memberId),
      );
      // Call both before and after the member notices that it has lost its leader.
      const found: Record<string, unknown> = {};
      for (const round of [1, 2]) {
        const answers = methods.map(async (method) => {
          const answer = refusalOf(call(handlersOf(asked), method, REQUESTS[method.name] ?? {}));
          const refusal = await answer;
          if (ANSWERED.includes(method.name) || refusal[0] === UNAVAILABLE) return;
          found[`${method.name}, round ${round}`] = refusal;
        });
        await cluster.until(Promise.all(answers));
        expect(asked.leader).toBe(0n);
      }
      expect(found).toEqual({});
    },
  );
});

describe('bookmarks', () => {
  test('case-60 sem-123 (#15220) at members that are behind, none is ahead of what they delivered', async () => {
    const { cluster, leader, followers } = await ofThree(4);
    for (let n = 0; n < 20; n++) await cluster.put(leader, 'k', `before ${n}`);
    const slow = followers[0]!;
    cluster.host(cluster.nameOf(slow)).diskDelayMs = 40;
    const streams = [leader, ...followers].map((member) => ({
      member,
      call: watch(member, {}, { startRevision: 2n, progressNotify: true }),
      delivered: 0,
      bookmarks: 0,
    }));
    const look = (): void => {
      for (const stream of streams) {
        stream.call.send(WatchRequest.encode({ progressRequest: {} }));
        for (const { events, header, created } of responses(stream.call)) {
          for (const { kv } of events) {
            expect(Number(kv!.modRevision)).toBe(stream.delivered === 0 ? 2 : stream.delivered + 1);
            stream.delivered = Number(kv!.modRevision);
          }
          if (events.length > 0 || created) continue;
          const revision = Number(header!.revision);
          // Every revision changes `k`, so a progress notification implies that all were delivered.
          expect(revision).toBe(stream.delivered);
          expect(revision).toBeLessThanOrEqual(stream.member.store.revision);
          stream.bookmarks++;
        }
      }
    };
    for (let n = 0; n < 200; n++) {
      leader.propose(put('k', `v${n}`), 0, Number.POSITIVE_INFINITY, () => {});
      if (n % 3 === 0) await cluster.pass(10);
      look();
    }
    await cluster.settled();
    await cluster.pass(200);
    look();
    await cluster.pass(50);
    look();
    for (const { delivered, bookmarks } of streams) {
      expect(delivered).toBe(leader.store.revision);
      expect(bookmarks).toBeGreaterThan(0);
    }
  });
});

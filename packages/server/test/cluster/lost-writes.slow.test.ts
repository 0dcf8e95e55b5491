/** Writes that are under way when the leader is replaced take effect once, in order, and are answered. */
import { services } from '@quorate/proto';
import { expect, test } from 'vitest';
import type { Cancellable, DomainError } from '../../src/errors.ts';
import type { Member } from '../../src/member/member.ts';
import { LocalClient } from '../../src/services/local-client.ts';
import { TestUnaryCall } from '../support/calls.ts';
import { handlersOf } from '../support/cluster-clients.ts';
import { callBytes } from '../support/direct-calls.ts';
import { SimCluster } from '../support/sim-cluster.ts';
import { put } from '../support/sim-member.ts';

async function ofThree(seed: number) {
  const shortLog = { snapshotCount: 20, snapshotCatchUpEntries: 10, walSegmentBytes: 4096 };
  const cluster = new SimCluster(seed, ['a', 'b', 'c'], shortLog);
  await cluster.bootstrap();
  await cluster.pass(1000);
  const leader = await cluster.leader();
  const [asked, other] = cluster.others(leader) as [Member, Member];
  return { cluster, leader, asked, other };
}

/** Begins a put of `k`; no time passes. */
function write(
  member: Member,
  value: string,
  call: Cancellable | null = { cancelled: false },
): Promise<string> {
  return new Promise((resolve) => {
    const done = (error: Error | null) => resolve(error === null ? 'written' : (error as DomainError).code);
    member.propose(put('k', value), 0, Number.POSITIVE_INFINITY, done, null, call);
  });
}

/** Crashes the leader, and keeps `member` from finding the next one until it has noticed. */
async function untilLeaderless(cluster: SimCluster, leader: Member, member: Member): Promise<void> {
  cluster.crash(cluster.nameOf(leader));
  for (const other of cluster.others(member)) cluster.network.cut(member.memberId, other.memberId);
  await cluster.eventually(() => member.leader === 0n);
  cluster.network.heal();
}

const versionAt = (member: Member) => member.store.get(Buffer.from('k'))?.version;

test('a write that the leader never passed on goes to the next leader', async () => {
  const { cluster, leader, asked } = await ofThree(1);
  const answer = write(asked, 'v');
  cluster.crash(cluster.nameOf(leader));
  expect(await cluster.until(answer)).toBe('written');
  expect(versionAt(asked)).toBe(1);
});

test('so does one that a deposed leader had appended to its own log', async () => {
  const { cluster, leader, asked, other } = await ofThree(2);
  cluster.network.partition([leader.memberId], [asked.memberId, other.memberId]);
  const answer = write(leader, 'v');
  await cluster.eventually(() => asked.isLeader || other.isLeader);
  cluster.network.heal();
  expect(await cluster.until(answer)).toBe('written');
  expect(versionAt(leader)).toBe(1);
});

const { Lock } = services['v3lockpb.Lock'];
const { Campaign } = services['v3electionpb.Election'];
const { Compact } = services['etcdserverpb.KV'];
const { RoleAdd } = services['etcdserverpb.Auth'];
const name = Buffer.from('m');

test.each([
  [Lock.path, Lock.request.encode({ name })],
  [Campaign.path, Campaign.request.encode({ name, lease: 7n })],
  [Compact.path, Compact.request.encode({ revision: 1n })],
  [RoleAdd.path, RoleAdd.request.encode({ name: 'r' })],
])('so does a call of %s', async (path, request) => {
  const { cluster, leader, asked } = await ofThree(1);
  await cluster.propose(asked, { kind: 'lease-grant', id: 7n, ttlSec: 100 });
  const answer = callBytes(handlersOf(asked), path, request);
  cluster.crash(cluster.nameOf(leader));
  expect(await cluster.until(answer)).toMatchObject({ status: 0 });
});

test('a lost Lock call that is cancelled during the election never joins the queue', async () => {
  const { cluster, leader, asked } = await ofThree(1);
  await cluster.propose(asked, { kind: 'lease-grant', id: 7n, ttlSec: 100 });
  const handler = handlersOf(asked).get(Lock.path);
  const call = new TestUnaryCall(Lock.path, {});
  if (handler?.kind === 'unary') handler.handle(Lock.request.encode({ name, lease: 7n }), call);
  await untilLeaderless(cluster, leader, asked);
  call.cancel();
  await cluster.eventually(() => call.failure !== null);
  expect(asked.store.revision).toBe(1);
});

test('a lost write of the member itself, such as the cleanup of a lock, fails without an effect', async () => {
  const { cluster, leader, asked } = await ofThree(1);
  const answer = write(asked, 'v', null);
  cluster.crash(cluster.nameOf(leader));
  expect(await cluster.until(answer, 5_000)).toBe('NO_LEADER');
  expect(await cluster.get(asked, 'k')).toBeUndefined();
});

test('so do writes that are cancelled during the election, whether lost or still queued', async () => {
  const { cluster, leader, asked } = await ofThree(4);
  const call = { cancelled: false };
  const lost = write(asked, 'lost', call);
  await untilLeaderless(cluster, leader, asked);
  const queued = write(asked, 'queued', call);
  call.cancelled = true;
  expect(await cluster.until(Promise.all([lost, queued]), 5_000)).toEqual(['NO_LEADER', 'NO_LEADER']);
  await cluster.leader();
  expect(await cluster.get(asked, 'k')).toBeUndefined();
});

test('and the write of an HTTP recipe whose caller has disconnected', async () => {
  const { cluster, leader, asked } = await ofThree(1);
  const caller = new AbortController();
  const { env } = asked;
  const { metadata } = new TestUnaryCall('', {});
  const client = new LocalClient({
    handlers: handlersOf(asked),
    env,
    metadata,
    peer: '',
    callerGone: caller.signal,
  });
  const answer = client.kv.put('k', 'v');
  cluster.crash(cluster.nameOf(leader));
  caller.abort();
  await expect(cluster.until(answer)).rejects.toThrow('no leader');
});

test('under a healthy leader a cancelled write takes effect, so a client may unlock and exit', async () => {
  const { cluster, asked } = await ofThree(1);
  expect(await cluster.until(write(asked, 'v', { cancelled: true }))).toBe('written');
});

test('a write that the next leader has inherited is not repeated', async () => {
  const { cluster, leader, asked, other } = await ofThree(3);
  cluster.network.cut(leader.memberId, asked.memberId);
  const answer = write(asked, 'v');
  await cluster.eventually(() => versionAt(other) === 1);
  cluster.crash(cluster.nameOf(leader));
  expect(await cluster.until(answer)).toBe('written');
  await cluster.pass(1000);
  expect(versionAt(asked)).toBe(1);
});

test('a later write does not overtake a lost one', async () => {
  const { cluster, leader, asked } = await ofThree(4);
  const first = write(asked, 'first');
  await untilLeaderless(cluster, leader, asked);
  await cluster.until(Promise.all([first, write(asked, 'second')]));
  expect(await cluster.get(asked, 'k')).toBe('second');
  expect(versionAt(asked)).toBe(2);
});

test('sem-017 err-ErrGRPCTimeoutDueToLeaderFail a write that a snapshot may contain times out instead', async () => {
  const { cluster, leader, asked, other } = await ofThree(5);
  cluster.network.cut(leader.memberId, asked.memberId);
  cluster.network.cut(other.memberId, asked.memberId);
  const answer = write(asked, 'v');
  await cluster.eventually(() => versionAt(other) === 1);
  await cluster.ask((done) => leader.cluster.moveLeader(other.memberId, Number.POSITIVE_INFINITY, done));
  for (let n = 0; n < 40; n++) await cluster.put(other, 'filler', '.'.repeat(400));
  other.store.flush(() => {});
  await cluster.pass(300);
  cluster.network.heal();
  expect(await cluster.until(answer)).toBe('TIMEOUT_DUE_TO_LEADER_FAIL');
  expect(cluster.network.tally.snapshots).toBe(1);
  expect(versionAt(asked)).toBe(1);
});

test('so does a change of members, although its repetition is refused', async () => {
  const { cluster, leader, asked, other } = await ofThree(5);
  await cluster.pass(6000);
  const answer = new Promise((resolve) =>
    asked.cluster.add(['http://d:2380'], true, Number.POSITIVE_INFINITY, resolve),
  );
  cluster.network.cut(leader.memberId, asked.memberId);
  await cluster.eventually(() => other.members().length === 4);
  for (let n = 0; n < 40; n++) await cluster.put(leader, 'filler', '.'.repeat(400));
  leader.store.flush(() => {});
  await cluster.pass(300);
  cluster.network.heal();
  expect(await cluster.until(answer)).toMatchObject({ code: 'REQUEST_TIMED_OUT' });
  expect(asked.members()).toHaveLength(4);
});

test('a change of members is not reported as refused while a repetition can still succeed', async () => {
  const { cluster, leader, asked } = await ofThree(1);
  await cluster.pass(6000);
  const learner = await cluster.add(leader, 'd', true);
  await cluster.pass(2000);
  const host = cluster.host(cluster.nameOf(asked));
  host.stalled = true;
  const answer = new Promise((resolve) =>
    asked.cluster.add(['http://d:2380'], false, Number.POSITIVE_INFINITY, resolve),
  );
  await cluster.pass(300);
  await cluster.remove(leader, learner);
  await cluster.pass(1200);
  host.stalled = false;
  expect(await cluster.until(answer)).toMatchObject({ code: 'REQUEST_TIMED_OUT' });
  await cluster.eventually(() => asked.members().filter(({ isLearner }) => !isLearner).length === 4);
});

test('a follower keeps its writes while it knows that its connection to the leader is down', async () => {
  const { cluster, leader, asked } = await ofThree(1);
  cluster.network.cut(asked.memberId, leader.memberId);
  void write(asked, 'lost');
  await cluster.pass(50);
  const kept = write(asked, 'kept');
  await cluster.pass(200);
  cluster.network.heal();
  expect(await cluster.until(kept, 500)).toBe('written');
  expect(versionAt(asked)).toBe(1);
});

test('it also keeps them when it learns of the leader again before that connection is back', async () => {
  const { cluster, leader, asked, other } = await ofThree(1);
  cluster.network.partition([asked.memberId], [leader.memberId, other.memberId]);
  void write(asked, 'lost');
  await cluster.eventually(() => asked.leader === 0n);
  const kept = write(asked, 'kept');
  cluster.network.mend(leader.memberId, asked.memberId);
  await cluster.eventually(() => asked.leader !== 0n);
  await cluster.pass(200);
  cluster.network.heal();
  expect(await cluster.until(kept)).toBe('written');
});

/** One member that cannot keep up does not hold back the cluster. */
import { StoreBusyError } from '@quorate/mvcc';
import { RawNode } from '@quorate/raft';
import { afterEach, expect, test, vi } from 'vitest';
import type { Member } from '../../src/member/member.ts';
import { SimCluster, stopApplying } from '../support/sim-cluster.ts';
import { put } from '../support/sim-member.ts';

afterEach(() => vi.restoreAllMocks());

async function ofThree() {
  const config = {
    storeLimits: {},
    walSegmentBytes: 1 << 22,
    raftTailBytes: 16 << 10,
    snapshotCount: 100_000,
  };
  const cluster = new SimCluster(1, ['a', 'b', 'c'], config);
  await cluster.bootstrap();
  await cluster.pass(1000);
  const leader = await cluster.leader();
  const [follower, other] = cluster.others(leader) as [Member, Member];
  async function write(member: Member, ticks: number, perTick: number): Promise<void> {
    for (let tick = 0; tick < ticks; tick++) {
      for (let n = 0; n < perTick; n++) member.propose(put('k', 'v'), 0, Number.POSITIVE_INFINITY, () => {});
      await cluster.pass(100);
    }
  }
  return { cluster, leader, follower, other, write };
}

test('a follower with the longest log is elected at once, however much of it is unapplied', async () => {
  const { cluster, leader, follower, other, write } = await ofThree();
  stopApplying(follower);
  await write(leader, 10, 1000);
  cluster.network.cut(leader.memberId, other.memberId);
  await write(leader, 1, 1);
  cluster.crash(cluster.nameOf(leader));
  await cluster.pass(2500);
  expect(follower.isLeader).toBe(true);
});

test.each(['follower', 'other'] as const)(
  'a leader that falls behind with applying hands over to the writer: %s',
  async (role) => {
    const { leader, write, [role]: writer } = await ofThree();
    stopApplying(leader);
    await write(writer, 11, 1000);
    expect(leader.isLeader).toBe(true);
    await write(writer, 35, 1);
    expect(writer.isLeader).toBe(true);
  },
);

test('but not if the others are as far behind', async () => {
  const { cluster, leader, follower, write } = await ofThree();
  cluster.running.forEach(stopApplying);
  await write(follower, 1, 11_000);
  await write(follower, 50, 1);
  expect(leader.committedIndex - leader.appliedIndex).toBeGreaterThan(10_000);
  expect(leader.isLeader).toBe(true);
});

test('nor while its backlog shrinks', async () => {
  const { leader, follower, write } = await ofThree();
  const begin = leader.store.begin.bind(leader.store);
  let lastIndex = leader.appliedIndex;
  leader.store.begin = (index, term) => {
    if (index > lastIndex) throw new StoreBusyError('full');
    return begin(index, term);
  };
  await write(follower, 1, 11_000);
  for (let tick = 0; tick < 40; tick++, lastIndex += 5) await write(follower, 1, 1);
  expect(leader.isLeader).toBe(true);
});

test.each(['follower', 'other'] as const)(
  'case-21 a leader whose store hangs under few writes hands over to the one whose store works: %s',
  async (role) => {
    const { cluster, leader, write, [role]: sound } = await ofThree();
    cluster.others(sound).forEach(stopApplying);
    await write(sound, 90, 1);
    expect(leader.isLeader).toBe(true);
    await write(sound, 20, 1);
    expect(sound.isLeader).toBe(true);
  },
);

test('case-21 a log or a store that hangs is reported while it does, and a slow store is not', async () => {
  const { cluster, leader, follower, other, write } = await ofThree();
  const logs = [leader, follower, other].map((member) => vi.spyOn(member, 'log'));
  const warnings = () =>
    logs.map(({ mock }) => mock.calls.filter(([level]) => level === 'warn').map(([, message]) => message));
  const begin = other.store.begin.bind(other.store);
  let lastIndex = other.appliedIndex;
  other.store.begin = (index, term) => {
    if (index > lastIndex) throw new StoreBusyError('full');
    return begin(index, term);
  };
  for (let round = 0; round < 3; round++, lastIndex++) await write(leader, 60, 1);
  expect(warnings()).toEqual([[], [], []]);
  cluster.host(cluster.nameOf(follower)).stalled = true;
  await write(leader, 110, 1);
  expect(warnings()).toEqual([
    [],
    ['a write to the log has not returned'],
    ['a flush of the store has not returned'],
  ]);
  const overdue = (member: Member) =>
    Object.entries(member.counts().diskWaitMs).flatMap(([part, ms]) => (ms > 10_000 ? [part] : []));
  expect([leader, follower, other].map(overdue)).toEqual([[], ['log'], ['store']]);
});

test('a follower whose disk hangs keeps nothing for the heartbeats meanwhile', async () => {
  const { cluster, leader, follower, write } = await ofThree();
  const host = cluster.host(cluster.nameOf(follower));
  host.stalled = true;
  await write(leader, 1, 1);
  const looks = vi.fn(() => 0);
  const { ready } = RawNode.prototype;
  vi.spyOn(RawNode.prototype, 'ready').mockImplementation(function (this: RawNode) {
    const next = ready.call(this);
    if (next.messagesAfterPersist.length > 0) return next;
    return { ...next, messagesAfterPersist: new Proxy([], { get: looks }) };
  });
  for (let round = 0; round < 200; round++) await cluster.get(leader, 'k');
  looks.mockClear();
  host.stalled = false;
  await cluster.settled();
  expect(looks.mock.calls.length).toBeLessThan(50);
});

test.each([
  ['follower', 'other'],
  ['other', 'follower'],
] as const)('sem-173 a leader that stops passes over a voter whose log is behind: %s', async (slow, fast) => {
  const { cluster, leader, write, ...members } = await ofThree();
  cluster.host(cluster.nameOf(members[slow])).stalled = true;
  await write(leader, 1, 1);
  leader.cluster.handOver(() => {});
  await cluster.pass(100);
  expect(members[fast].isLeader).toBe(true);
});

async function withStalledLearner() {
  const { cluster, leader, follower, write } = await ofThree();
  await cluster.pass(5_000);
  const id = await cluster.add(leader, 'd', true);
  const learner = await cluster.start('d', ['a', 'b', 'c', 'd'], { initialClusterState: 'existing' });
  await cluster.pass(6_000);
  await write(leader, 1, 100);
  const { begin } = learner.store;
  stopApplying(learner);
  const resume = () => Object.assign(learner.store, { begin });
  return { cluster, leader, follower, id, learner, resume };
}

test.each(['leader', 'follower'] as const)(
  'a promotion at the %s is answered once the new voter has applied it',
  async (role) => {
    const { cluster, id, learner, resume, [role]: asked } = await withStalledLearner();
    const done = vi.fn((error: Error | null) => ({ error, isLearner: learner.isLearner }));
    asked.cluster.promote(id, Number.POSITIVE_INFINITY, done);
    await cluster.pass(300);
    resume();
    await cluster.pass(300);
    expect(done).toHaveReturnedWith({ error: null, isLearner: false });
  },
);

test.each([
  { timeoutMs: 600, waitMs: 500 },
  { timeoutMs: Number.POSITIVE_INFINITY, waitMs: 1_200 },
])('a promotion succeeds within $waitMs ms if the new voter hangs', async ({ timeoutMs, waitMs }) => {
  const { cluster, leader, id } = await withStalledLearner();
  const done = vi.fn();
  leader.cluster.promote(id, leader.env.monotonicMs() + timeoutMs, done);
  await cluster.pass(waitMs);
  expect(done.mock.calls).toEqual([[null]]);
});

/** What must still wait for a member's own log, although it applies entries that only others have synced. */
import { services } from '@quorate/proto';
import { EntryType, encodeMessage, MessageType, makeMessage } from '@quorate/raft';
import { describe, expect, test } from 'vitest';
import { LogShipper } from '../../src/backup/log-shipper.ts';
import type { BackupStorage } from '../../src/backup/storage.ts';
import { Tasks } from '../../src/backup/tasks.ts';
import type { MemberConfig } from '../../src/config/member-config.ts';
import { Health } from '../../src/http/health.ts';
import type { Member } from '../../src/member/member.ts';
import { ask, refusalOf } from '../support/cluster-clients.ts';
import { SimCluster, stopApplying } from '../support/sim-cluster.ts';

async function ofThree(config: Partial<MemberConfig> = {}) {
  const cluster = new SimCluster(1, ['a', 'b', 'c'], config);
  await cluster.bootstrap();
  await cluster.pass(1_000);
  const leader = await cluster.leader();
  const [follower, other] = cluster.others(leader) as [Member, Member];
  const hostOf = (member: Member) => cluster.host(cluster.nameOf(member));
  return { cluster, leader, follower, other, hostOf };
}

/** A follower whose next entry comes from one leader after another. Terms count from the present one. */
async function underChangingLeaders(config: Partial<MemberConfig> = {}) {
  const { cluster, leader, follower, other, hostOf } = await ofThree(config);
  const host = hostOf(follower);
  const { term, appliedIndex: index, memberId: to } = follower;
  for (const member of [leader, other]) cluster.crash(cluster.nameOf(member));
  const from = leader.memberId;
  const port = cluster.network.port(from);
  async function append(leaderTerm: number, entryTerm: number, commit: number): Promise<void> {
    const entries = [
      { index: index + 1, term: term + entryTerm, type: EntryType.normal, data: new Uint8Array() },
    ];
    const fields = { from, to, term: term + leaderTerm, index, logTerm: term, entries, commit };
    port.send(to, encodeMessage(makeMessage({ type: MessageType.append, ...fields })), 'append');
    await cluster.pass(100);
  }
  return { cluster, follower, host, term, index, append };
}

test('the store waits for an entry whose index the log holds with an older term', async () => {
  const { follower, host, index, append } = await underChangingLeaders();
  await append(1, 1, index);
  host.stalled = true;
  await append(2, 2, index + 1);
  expect([follower.appliedIndex, follower.store.durableIndex]).toEqual([index + 1, index]);
});

test('and for one that is on disk, but that a pending write replaces for a while', async () => {
  const { cluster, follower, host, term, index, append } = await underChangingLeaders();
  // As in figure 3.7 of the Raft thesis.
  await append(1, 1, index);
  host.stalled = true;
  await append(2, 2, index);
  await append(3, 1, index + 1);
  expect(follower.appliedIndex).toBe(index + 1);
  host.disk.inject({ operation: 'write', nth: 2 });
  host.stalled = false;
  await cluster.until(follower.stopped);
  cluster.crash(host.name);
  await cluster.start(host.name);
  expect(host.wal!.term(index + 1)).toBe(term + 2);
});

test('case-16 nor does a closing store keep that entry if the write has failed, but reached the file', async () => {
  const config = { storeLimits: { flushAfterMs: 60_000 } };
  const { cluster, follower, host, term, index, append } = await underChangingLeaders(config);
  await append(1, 1, index);
  host.stalled = true;
  await append(2, 2, index);
  await append(3, 1, index + 1);
  host.disk.inject({ operation: 'sync' });
  host.stalled = false;
  await cluster.until(follower.stopped);
  host.backend = host.backend.reopen();
  await cluster.start(host.name);
  expect(host.wal!.term(index + 1)).toBe(term + 2);
});

test('the backup does not get ahead of the log, or it would begin anew after a crash', async () => {
  const { cluster, leader, follower, hostOf } = await ofThree();
  const storage = { put: async () => {} } as unknown as BackupStorage;
  const shipper = new LogShipper(follower, storage, new Tasks(follower, new AbortController().signal));
  void shipper.run('stream', null, { onShipped() {}, onGap() {} });
  const host = hostOf(follower);
  host.stalled = true;
  await cluster.put(leader, 'key', 'value');
  await cluster.pass(2_000);
  expect(shipper.shippedIndex).toBe(host.wal!.lastIndex());
  host.stalled = false;
  await cluster.eventually(() => shipper.shippedIndex === leader.appliedIndex, 1_000);
});

test('a segment that waits for the log does not go into a stream that was left meanwhile', async () => {
  const { cluster, leader, follower, hostOf } = await ofThree();
  const folders: string[] = [];
  const put = async (path: string) => void folders.push(path.split('/')[0]!);
  const tasks = new Tasks(follower, new AbortController().signal);
  const shipper = new LogShipper(follower, { put } as unknown as BackupStorage, tasks);
  void shipper.run('shared', null, { onShipped() {}, onGap() {} });
  hostOf(follower).stalled = true;
  await cluster.put(leader, 'key', 'earlier');
  await cluster.pass(1_000);
  shipper.stream = 'own';
  hostOf(follower).stalled = false;
  await cluster.put(leader, 'key', 'later');
  await cluster.pass(1_000);
  expect(folders).toEqual(['own']);
});

test('sem-167 a learner is measured against what is committed, however late the disk of the leader', async () => {
  const { cluster, leader, hostOf } = await ofThree();
  await cluster.pass(5_000);
  const id = await cluster.add(leader, 'd', true);
  const learner = await cluster.start('d', undefined, { initialClusterState: 'existing' });
  await cluster.pass(1_000);
  for (const member of [leader, learner]) hostOf(member).stalled = true;
  for (let key = 0; key < 20; key++) await cluster.put(leader, `${key}`, 'value');
  await expect(cluster.promote(leader, id)).rejects.toMatchObject({ code: 'LEARNER_NOT_READY' });
});

test('case-21 a member whose log hangs is live but not ready, although it still serves', async () => {
  const { cluster, leader, follower, hostOf } = await ofThree();
  const health = new Health(follower);
  const reasons = () =>
    cluster.until(
      Promise.all([
        new Promise(health.checks.livez.get('serializable_read')!),
        new Promise(health.checks.readyz.get('linearizable_read')!),
        new Promise((done) => health.overall({ exclude: [], serializable: false }, done)),
      ]),
    );
  hostOf(follower).stalled = true;
  await cluster.put(leader, 'key', 'value');
  await cluster.pass(9_000);
  expect(await reasons()).toEqual([null, null, null]);
  await cluster.pass(2_000);
  const reason = 'a write to the log has not returned';
  expect(await reasons()).toEqual([null, reason, `RANGE ERROR:${reason}`]);
  expect(await cluster.get(follower, 'key')).toBe('value');
  const { Alarm, Status } = services['etcdserverpb.Maintenance'];
  expect((await ask(cluster, follower, Status, {})).errors).toEqual([reason]);
  expect(await refusalOf(ask(cluster, follower, Alarm, {}))).toEqual([14, 'etcdserver: request timed out']);
  hostOf(follower).stalled = false;
  await cluster.pass(200);
  expect((await ask(cluster, follower, Alarm, {})).alarms).toEqual([]);
  expect(await reasons()).toEqual([null, null, null]);
});

test.each([
  ['follower', 'other'],
  ['other', 'follower'],
] as const)(
  'case-21 a leader whose store hangs passes over a voter whose log hangs: %s',
  async (bad, good) => {
    const { cluster, leader, hostOf, ...members } = await ofThree();
    stopApplying(leader);
    hostOf(members[bad]).stalled = true;
    await cluster.put(members[good], 'key', 'value');
    await cluster.pass(11_000);
    expect(members[good].isLeader).toBe(true);
  },
);

test('sem-165 a voter whose log hangs is not removed while the cluster has no other to go on with', async () => {
  const { cluster, leader, follower, other, hostOf } = await ofThree();
  hostOf(follower).stalled = true;
  await cluster.put(leader, 'key', 'value');
  await cluster.pass(6_000);
  cluster.crash(cluster.nameOf(other));
  await cluster.pass(3_000);
  await expect(cluster.remove(leader, follower.memberId)).rejects.toMatchObject({
    code: 'UNHEALTHY_CLUSTER',
  });
  hostOf(follower).stalled = false;
  await cluster.put(leader, 'key', 'again');
});

describe.each(['leader', 'other'] as const)(
  'sem-165 case-43 beside a voter whose log hangs, the %s',
  (via) => {
    async function withHungFollower() {
      const three = await ofThree();
      three.hostOf(three.follower).stalled = true;
      await three.cluster.put(three.leader, 'key', 'value');
      await three.cluster.pass(6_000);
      return three;
    }

    test('refuses to remove a sound one, until that log goes on', async () => {
      const { cluster, follower, other, hostOf, [via]: asked } = await withHungFollower();
      await expect(cluster.remove(asked, other.memberId)).rejects.toMatchObject({
        code: 'UNHEALTHY_CLUSTER',
      });
      const logged = cluster.env.logged.find(({ message }) => message.startsWith('refused a change'));
      expect(logged?.fields).toMatchObject({ 'stuck-logs': [follower.memberId.toString(16)] });
      await cluster.put(asked, 'key', 'again');
      hostOf(follower).stalled = false;
      await cluster.pass(500);
      await cluster.remove(follower, other.memberId);
    });

    test('removes that voter', async () => {
      const { cluster, follower, [via]: asked } = await withHungFollower();
      await cluster.remove(asked, follower.memberId);
      await cluster.put(asked, 'key', 'again');
    });
  },
);

/** What writes and reads wait for when the disk is slow, in virtual time. */
import { describe, expect, test, vi } from 'vitest';
import type { MemberConfig } from '../../src/config/member-config.ts';
import { MAX_UNSYNCED_APPENDS } from '../../src/consensus/stragglers.ts';
import type { Member } from '../../src/member/member.ts';
import { SimCluster } from '../support/sim-cluster.ts';
import { put } from '../support/sim-member.ts';

const SYNC_MS = 20;

async function start(names: readonly string[]) {
  const cluster = new SimCluster(1, names);
  for (const host of cluster.hosts.values()) host.diskDelayMs = SYNC_MS;
  await cluster.bootstrap();
  const leader = await cluster.leader();
  // Longer than any back-off that the members' own first writes have caused.
  await meanLatencyMs(cluster, leader, 2, 250);
  return { cluster, leader };
}

/** The clients start one after another. Each sends its next put a millisecond after an answer. */
async function meanLatencyMs(cluster: SimCluster, member: Member, clients: number, puts: number) {
  const { env } = cluster;
  const latenciesMs: number[] = [];
  const send = (left: number): void => {
    const sentMs = env.monotonicMs();
    member.propose(put('key', 'value'), 0, Number.POSITIVE_INFINITY, (error) => {
      expect(error).toBeNull();
      latenciesMs.push(env.monotonicMs() - sentMs);
      if (left > 1) env.setTimer(1, () => send(left - 1));
    });
  };
  for (let client = 0; client < clients; client++) env.setTimer(3 * client, () => send(puts));
  await cluster.eventually(() => latenciesMs.length === clients * puts);
  await cluster.pass(2 * SYNC_MS);
  return latenciesMs.reduce((sum, each) => sum + each) / latenciesMs.length;
}

test('a lone client waits for nobody', async () => {
  const { cluster, leader } = await start(['a']);
  expect(await meanLatencyMs(cluster, leader, 1, 20)).toBe(SYNC_MS);
});

test('clients that write again at once share a sync, at the leader and at a follower', async () => {
  const { cluster, leader } = await start(['a', 'b', 'c']);
  for (const member of [leader, cluster.others(leader)[0]!])
    expect(await meanLatencyMs(cluster, member, 5, 50)).toBeLessThan(1.3 * SYNC_MS);
});

test('a write is not held for long if the others do not return', async () => {
  const { cluster, leader } = await start(['a']);
  expect(await meanLatencyMs(cluster, leader, 2, 1)).toBeLessThan(2 * SYNC_MS);
});

test('after a power cut, a sole voter serves only once it has applied its last write again', async () => {
  const { cluster, leader } = await start(['a']);
  await cluster.put(leader, 'last', 'value');
  expect(leader.store.durableIndex).toBeLessThan(leader.appliedIndex);
  cluster.crash('a');
  const again = await cluster.start('a');
  expect(again.store.get(Buffer.from('last'))).not.toBeNull();
});

test('a slow sync may block the main thread only while no other client reads', async () => {
  const { cluster, leader } = await start(['a']);
  const append = vi.spyOn(cluster.host('a').wal!, 'append');
  const mayPutBlock = async () => {
    await cluster.put(leader, 'key', 'value');
    return append.mock.lastCall![0].mayBlock;
  };
  await cluster.get(leader, 'key');
  expect(await mayPutBlock()).toBe(true);
  cluster.env.setTimer(SYNC_MS / 2, () => leader.confirmRead(Number.POSITIVE_INFINITY, () => {}));
  await mayPutBlock();
  expect(await mayPutBlock()).toBe(false);
  await cluster.pass(200);
  expect(await mayPutBlock()).toBe(true);
});

async function withOneSlowDisk(
  role: 'leader' | 'follower',
  config: Partial<MemberConfig> = { storeLimits: { flushAfterMs: 50 } },
) {
  const cluster = new SimCluster(1, ['a', 'b', 'c'], config);
  await cluster.bootstrap();
  const leader = await cluster.leader();
  await cluster.pass(1_000);
  const slow = role === 'leader' ? leader : cluster.others(leader)[0]!;
  const host = cluster.host(cluster.nameOf(slow));
  host.diskDelayMs = 500;
  return { cluster, slow, host };
}

describe.each(['leader', 'follower'] as const)('case-21 the only slow disk is that of the %s', (role) => {
  test('writes and reads at every member do not wait for it', async () => {
    const { cluster, slow } = await withOneSlowDisk(role);
    for (const member of cluster.running) {
      for (const clients of [1, 5])
        expect(await meanLatencyMs(cluster, member, clients, 400)).toBeLessThan(10);
      await cluster.put(member, 'last', cluster.nameOf(member));
      const askedMs = cluster.env.monotonicMs();
      expect(await cluster.get(slow, 'last')).toBe(cluster.nameOf(member));
      expect(cluster.env.monotonicMs() - askedMs).toBeLessThanOrEqual(10);
    }
    expect(slow.isLeader).toBe(role === 'leader');
  });

  test('its store does not get ahead of its log, so it starts again after a power cut', async () => {
    const { cluster, slow, host } = await withOneSlowDisk(role);
    await cluster.put(slow, 'key', 'value');
    await cluster.pass(300);
    expect(slow.appliedIndex).toBeGreaterThan(host.wal!.lastIndex());
    cluster.crash(host.name);
    const again = await cluster.start(host.name);
    await cluster.leader();
    expect(await cluster.get(again, 'key')).toBe('value');
  });

  test('a stop waits for the log, and then flushes the store', async () => {
    const { cluster, slow } = await withOneSlowDisk(role);
    await cluster.put(slow, 'key', 'value');
    void slow.stop();
    expect(await cluster.until(slow.stopped)).toBeNull();
    expect(slow.store.durableIndex).toBe(slow.appliedIndex);
  });

  test('case-16 a failed sync stops the member, whose store keeps nothing that the log has lost', async () => {
    const { cluster, slow, host } = await withOneSlowDisk(role);
    const loggedIndex = host.wal!.lastIndex();
    host.disk.inject({ operation: 'sync' });
    await cluster.put(slow, 'key', 'value');
    expect(await cluster.until(slow.stopped)).toMatchObject({ code: 'WAL_FAILED' });
    expect(slow.store.durableIndex).toBeLessThanOrEqual(loggedIndex);
  });
});

test('a leader whose disk was late once goes back to one append at a time', async () => {
  const { cluster, leader } = await start(['a', 'b', 'c']);
  const host = cluster.host(cluster.nameOf(leader));
  host.diskDelayMs = 200;
  cluster.env.setTimer(100, () => {
    host.diskDelayMs = SYNC_MS + 5;
  });
  const wal = host.wal!;
  const append = wal.append.bind(wal);
  const overlaps: boolean[] = [];
  wal.append = (batch, done) => {
    if (batch.entries.length > 0) overlaps.push(wal.pendingBytes > 0);
    append(batch, done);
  };
  await meanLatencyMs(cluster, leader, 5, 30);
  expect(overlaps.slice(0, 10)).toContain(true);
  expect(overlaps.slice(15)).not.toContain(true);
});

test.each([
  { what: 'appends', valueBytes: 1, puts: MAX_UNSYNCED_APPENDS },
  { what: 'bytes', valueBytes: 1 << 20, puts: 8 },
])('a leader gets ahead of its disk by a bounded number of $what', async ({ valueBytes, puts }) => {
  // No hand-over within the test.
  const cluster = new SimCluster(1, ['a', 'b', 'c'], { electionMs: 50_000, storeLimits: {} });
  await cluster.bootstrap();
  const leader = await cluster.leader();
  await cluster.pass(1_000);
  const host = cluster.host(cluster.nameOf(leader));
  host.stalled = true;
  const follower = cluster.others(leader)[0]!;
  const operation = put('key', 'v'.repeat(valueBytes));
  let answered = 0;
  const send = () =>
    follower.propose(operation, 0, Number.POSITIVE_INFINITY, () => {
      if (++answered <= puts) send();
    });
  send();
  await cluster.eventually(() => answered >= puts);
  await cluster.pass(1_000);
  expect(answered).toBe(puts);
  host.stalled = false;
  await cluster.eventually(() => answered > puts, 100);
});

test('one slow sync is logged once, however many appends have waited for it', async () => {
  const { cluster, slow, host } = await withOneSlowDisk('follower');
  const log = vi.spyOn(slow.env.log, 'log');
  host.diskDelayMs = 2_000;
  await meanLatencyMs(cluster, slow, 1, 20);
  await cluster.pass(2_500);
  expect(log.mock.calls.filter(([, message]) => message === 'slow fdatasync')).toHaveLength(1);
  await cluster.put(slow, 'key', 'value');
  await cluster.pass(2_500);
  expect(log.mock.calls.filter(([, message]) => message === 'slow fdatasync')).toHaveLength(2);
});

test('a follower gets ahead of its disk by a bounded number of appends too', async () => {
  const { cluster, slow, host } = await withOneSlowDisk('follower', { storeLimits: {} });
  const leader = await cluster.leader();
  host.stalled = true;
  await meanLatencyMs(cluster, leader, 1, MAX_UNSYNCED_APPENDS + 10);
  expect(slow.appliedIndex - host.wal!.lastIndex()).toBe(MAX_UNSYNCED_APPENDS);
  host.stalled = false;
  await cluster.settled();
});

test('case-21 among five voters and a learner, three slow disks delay nobody', async () => {
  const cluster = new SimCluster(1, ['a', 'b', 'c', 'd', 'e'], { storeLimits: {} });
  await cluster.bootstrap();
  const leader = await cluster.leader();
  await cluster.pass(6_000);
  await cluster.add(leader, 'f', true);
  const learner = await cluster.start('f', undefined, { initialClusterState: 'existing' });
  await cluster.pass(1_000);
  const slow = [leader, cluster.others(leader)[0]!, learner];
  for (const member of slow) cluster.host(cluster.nameOf(member)).diskDelayMs = 500;
  for (const member of slow) expect(await meanLatencyMs(cluster, member, 1, 100)).toBeLessThan(10);
});

test('a follower whose disk has stalled keeps its syncs off the main thread for ten minutes', async () => {
  const { cluster, slow, host } = await withOneSlowDisk('follower');
  const leader = await cluster.leader();
  const append = vi.spyOn(host.wal!, 'append');
  const maySyncBlock = async () => {
    await cluster.put(leader, 'key', 'value');
    await cluster.eventually(() => host.wal!.lastIndex() === slow.committedIndex);
    return append.mock.calls.findLast(([{ entries }]) => entries.length > 0)![0].mayBlock;
  };
  expect(await maySyncBlock()).toBe(true);
  host.diskDelayMs = 0;
  await cluster.pass(9 * 60_000);
  expect(await maySyncBlock()).toBe(false);
  await cluster.pass(60_000);
  expect(await maySyncBlock()).toBe(true);
});

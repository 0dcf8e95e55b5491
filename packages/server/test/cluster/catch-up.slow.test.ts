/** How much log a member keeps for others. */
import { expect, test, vi } from 'vitest';
import { maxFollowerLogBytes } from '../../src/config/config.ts';
import type { MemberConfig } from '../../src/config/member-config.ts';
import { SimCluster } from '../support/sim-cluster.ts';
import { put } from '../support/sim-member.ts';

const VALUE = 'v'.repeat(4_000);

/** Returns whether a member needed a snapshot after missing `missed` puts on top of `stored`. */
async function needsSnapshot(
  away: 'follower' | 'leader',
  stored: number,
  missed: number,
  maxCatchUpBytes: number | undefined,
): Promise<boolean> {
  const config = {
    snapshotCount: 20,
    snapshotCatchUpEntries: 10,
    walSegmentBytes: 16 * 1024,
    maxCatchUpBytes,
  };
  const cluster = new SimCluster(1, ['a', 'b', 'c'], config);
  await cluster.bootstrap();
  const first = await cluster.leader();
  for (let n = 0; n < stored; n++) await cluster.put(first, `old ${n}`, VALUE);
  const name = cluster.nameOf(away === 'leader' ? first : cluster.others(first)[0]!);
  cluster.crash(name);
  const leader = await cluster.leader();
  for (let n = 0; n < missed; n++) await cluster.put(leader, `new ${n}`, VALUE);
  await cluster.pass(2_000);
  const back = await cluster.start(name);
  await cluster.settled();
  expect(await cluster.hash(back)).toBe(await cluster.hash(leader));
  return cluster.network.tally.snapshots > 0;
}

test.each(['follower', 'leader'] as const)(
  'a %s that missed a small part of the store replays it',
  async (away) => {
    expect(await needsSnapshot(away, 150, 40, 1 << 20)).toBe(false);
  },
);

test.each([
  ['it missed most of the store', 10, 1 << 20],
  ['the log would outgrow its limit', 150, 100_000],
  ['only the configured entries are kept', 150, undefined],
])('a member gets a snapshot if %s', async (_, stored, maxCatchUpBytes) => {
  expect(await needsSnapshot('follower', stored, 40, maxCatchUpBytes)).toBe(true);
  expect(await needsSnapshot('leader', stored, 40, maxCatchUpBytes)).toBe(true);
});

test('a follower deletes the log that a snapshot has replaced', async () => {
  const cluster = new SimCluster(1, ['a', 'b', 'c'], {
    snapshotCatchUpEntries: 30,
    walSegmentBytes: 16 * 1024,
  });
  await cluster.bootstrap();
  const leader = await cluster.leader();
  const follower = cluster.host(cluster.nameOf(cluster.others(leader)[0]!));
  for (let n = 0; n < 30; n++) await cluster.put(leader, `old ${n}`, VALUE);
  expect(follower.wal!.segments().length).toBeGreaterThan(5);
  cluster.crash(follower.name);
  for (let n = 0; n < 60; n++) await cluster.put(leader, `new ${n}`, VALUE);
  await cluster.pass(2_000);
  await cluster.start(follower.name);
  await cluster.settled();
  expect(follower.wal!.segments()).toHaveLength(1);
  cluster.crash(follower.name);
  expect(await cluster.get(await cluster.start(follower.name), 'new 59')).toBe(VALUE);
});

/** Puts 400 kB while a member is away. Returns how many kB the logs of leader and follower then hold. */
async function keptKb(
  config: Partial<MemberConfig>,
  diskBytes = Number.POSITIVE_INFINITY,
): Promise<number[]> {
  const cluster = new SimCluster(1, ['a', 'b', 'c'], { walSegmentBytes: 16 * 1024, ...config });
  await cluster.bootstrap();
  const leader = await cluster.leader();
  const [follower, away] = cluster.others(leader).map((member) => cluster.nameOf(member));
  const present = [cluster.nameOf(leader), follower!];
  const logBytes = (name: string): number => {
    const segments = cluster.host(name).wal!.segments();
    return segments.reduce((sum, { usedBytes }) => sum + usedBytes, 0);
  };
  for (const name of present) cluster.host(name).freeDiskBytes = () => diskBytes - logBytes(name);
  cluster.crash(away!);
  for (let n = 0; n < 100; n++) await cluster.put(leader, `key ${n}`, VALUE);
  await cluster.pass(2_000);
  const kept = present.map((name) => logBytes(name) / 1000);
  const back = await cluster.start(away!);
  await cluster.settled();
  expect(await cluster.hash(back)).toBe(await cluster.hash(leader));
  return kept;
}

const between = (low: number, high: number) => expect.toSatisfy((kb: number) => low < kb && kb <= high);

test('a follower keeps fewer entries if they are large', async () => {
  expect(await keptKb({ maxFollowerLogBytes: 100_000 })).toEqual([between(400, 600), between(100, 120)]);
});

test.each([
  ['an absent member', 256, {}],
  ['a backup', 64, { snapshotCatchUpEntries: 1, maxLogBacklogBytes: 1 << 30 }],
])('the log for %s leaves %i MiB of the disk free', async (_, mib, config) => {
  expect(await keptKb(config, (mib << 20) + 200_000)).toEqual([between(180, 200), between(180, 200)]);
});

test('a few segments stay, however full the disk is', async () => {
  expect(await keptKb({}, 1 << 20)).toEqual([between(25, 50), between(25, 50)]);
});

test.each([
  ['by default', {}],
  ['beside a backup', { maxLogBacklogBytes: 1 << 30 }],
  ['beyond the limit in bytes', { maxFollowerLogBytes: 1 }],
])('so does all that the store has not flushed, %s', async (_, config) => {
  const cluster = new SimCluster(1, ['a', 'b', 'c'], { walSegmentBytes: 16 * 1024, ...config });
  await cluster.bootstrap();
  const leader = await cluster.leader();
  const follower = cluster.others(leader)[0]!;
  const host = cluster.host(cluster.nameOf(follower));
  host.freeDiskBytes = () => 0;
  vi.spyOn(follower.store, 'durableIndex', 'get').mockReturnValue(30);
  for (let n = 0; n < 100; n++) await cluster.put(leader, `key ${n}`, VALUE);
  await cluster.pass(2_000);
  expect(host.wal!.firstIndex()).toEqual(between(25, 31));
});

test.each([
  { freeMib: 250, catchesUp: true },
  { freeMib: 60, catchesUp: false },
])('with $freeMib MiB free, a busy leader does not send snapshot after snapshot', async (row) => {
  const cluster = new SimCluster(1, ['a', 'b', 'c'], {
    walSegmentBytes: 16 * 1024,
    snapshotCatchUpEntries: 100,
  });
  await cluster.bootstrap();
  const leader = await cluster.leader();
  const away = cluster.nameOf(cluster.others(leader)[0]!);
  cluster.host(cluster.nameOf(leader)).freeDiskBytes = () => row.freeMib << 20;
  cluster.crash(away);
  for (let n = 0; n < 400; n++) await cluster.put(leader, `key ${n}`, VALUE);
  await cluster.pass(2_000);
  cluster.network.quality = { delayMs: 100, jitterMs: 0, loss: 0, repeat: 0 };
  const back = await cluster.start(away);
  for (let n = 0; n < 200; n++) {
    leader.propose(put('key', VALUE), 0, Number.POSITIVE_INFINITY, () => {});
    await cluster.pass(50);
  }
  expect(cluster.network.tally.snapshots).toBe(1);
  expect(leader.appliedIndex - back.appliedIndex < 10).toBe(row.catchesUp);
  // The pause must not outlast the quorum.
  cluster.crash(cluster.nameOf(cluster.others(leader).find((member) => member !== back)!));
  await cluster.pass(8_000);
  expect(back.appliedIndex).toBe(leader.appliedIndex);
});

test('a follower has a limit in bytes unless the flag is raised', () => {
  const limits = [10, 5_000, 5_001].map((snapshotCatchUpEntries) =>
    maxFollowerLogBytes({ snapshotCatchUpEntries }),
  );
  expect(limits).toEqual([256 << 20, 256 << 20, undefined]);
});

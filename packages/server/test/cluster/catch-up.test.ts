/** How much log a member keeps for others. */
import { expect, test, vi } from 'vitest';
import type { MemberConfig } from '../../src/member/member-config.ts';
import { SimCluster } from '../support/sim-cluster.ts';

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
  ['an absent member', {}],
  ['a backup', { snapshotCatchUpEntries: 1, maxLogBacklogBytes: 1 << 30 }],
])('the log for %s leaves 256 MiB of the disk free', async (_, config) => {
  expect(await keptKb(config, (256 << 20) + 200_000)).toEqual([between(180, 200), between(180, 200)]);
});

test('a few segments stay, however full the disk is', async () => {
  expect(await keptKb({}, 1 << 20)).toEqual([between(25, 50), between(25, 50)]);
});

test('so does all that the store has not flushed', async () => {
  const cluster = new SimCluster(1, ['a', 'b', 'c'], { walSegmentBytes: 16 * 1024 });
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

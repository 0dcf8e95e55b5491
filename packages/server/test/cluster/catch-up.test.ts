/** How much log a leader keeps for a follower that is away. */
import { expect, test } from 'vitest';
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

/** Catching up by snapshot; compaction and defragmentation. */
import type { ClusterMember } from '../../cluster/member.ts';
import { aFollower, isStopped } from '../fault.ts';
import { padLog, snapshotsInstalledBy } from '../forced-snapshot.ts';
import type { World } from '../world.ts';
import { type Case, faults, put, until } from './script.ts';

/** Gets far ahead of an absent follower, with events that it can only learn of from the snapshot. */
async function runAhead(world: World, through: ClusterMember): Promise<void> {
  for (let round = 0; round < 10; round++)
    await Promise.all(Array.from({ length: 200 }, () => put(world, through, 'k-ahead')));
  await padLog(world.cluster, through);
}

function installsSnapshot(member: ClusterMember): Promise<void> {
  return until('it installs a snapshot', 30_000, () => snapshotsInstalledBy(member) > 0);
}

export const CATCH_UP: readonly Case[] = [
  {
    number: 40,
    holds: 'a follower paused until it needs a snapshot',
    options: { flags: ['--snapshot-count=50'] },
    async script(world) {
      const { cluster } = world;
      const victim = await aFollower(world);
      victim.pause();
      await until('it is stopped', 2000, () => isStopped(victim.pid));
      const other = cluster.members.find((member) => member !== victim)!;
      await runAhead(world, other);
      victim.continue();
      await installsSnapshot(victim);
      await until('it catches up', 30_000, async () => {
        const [own, theirs] = [await cluster.status(victim), await cluster.status(other)];
        return own !== null && theirs !== null && own.appliedIndex + 200 >= theirs.appliedIndex;
      });
    },
  },
  {
    number: 48,
    holds: 'watches on a member that catches up by snapshot neither go back nor miss anything',
    options: { flags: ['--snapshot-count=50'] },
    async script(world) {
      const { cluster } = world;
      const victim = await aFollower(world);
      const other = cluster.members.find((member) => member !== victim)!;
      await world.disturbed(async () => {
        cluster.mesh.cut([victim.name], cluster.others(victim));
        cluster.mesh.cut(cluster.others(victim), [victim.name]);
        await runAhead(world, other);
        await cluster.healAll();
        await installsSnapshot(victim);
      });
    },
  },
  {
    number: 50,
    holds: 'compaction and defragmentation under load, with members falling',
    script: faults('compact', 'defragment', 'kill-follower', 'compact'),
  },
];

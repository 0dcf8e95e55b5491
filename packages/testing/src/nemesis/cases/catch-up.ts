/** Catching up by snapshot; compaction and defragmentation. */
import { readFileSync } from 'node:fs';
import { services } from '@quorate/proto';
import type { ClusterMember } from '../../cluster/member.ts';
import { aFollower, isStopped } from '../fault.ts';
import type { World } from '../world.ts';
import { type Case, faults, put, until } from './script.ts';

const KV = services['etcdserverpb.KV'];

/** Writes more entries than a leader retains for slow followers (5,000 in etcd). */
async function runAhead(world: World, through: ClusterMember): Promise<void> {
  await padLog(world, through);
  const applied = async () => (await world.cluster.status(through, 2000))?.appliedIndex ?? 0;
  const from = await applied();
  await until('the others get far ahead', 90_000, async () => {
    await Promise.all(Array.from({ length: 200 }, () => put(world, through, 'k-ahead')));
    return (await applied()) > from + 6000;
  });
}

/**
 * Quorate deletes its log in whole files of up to 32 MiB, so entries alone do not force a snapshot. The bytes
 * are in a branch that never runs, and stay out of the store and the history.
 */
async function padLog({ cluster }: World, through: ClusterMember): Promise<void> {
  const failure = [{ requestPut: { key: Buffer.from('padding'), value: Buffer.alloc(2 ** 20) } }];
  let mib = 0;
  await until('the log grows', 90_000, async () => {
    if ((await cluster.observer(through).call(KV.Txn, { failure }, 5000)).ok) mib++;
    return mib === 48;
  });
}

function installsSnapshot(member: ClusterMember): Promise<void> {
  // As Quorate, etcd and etcd 3.4 say it.
  const installed = /installed a snapshot|applied snapshot|finished applying incoming snapshot/;
  return until('it installs a snapshot', 30_000, () => installed.test(readFileSync(member.logFile, 'utf8')));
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

/**
 * Power cuts on real file systems. CASE_FILE_SYSTEM chooses ext4, xfs or btrfs, and QUORATE_TEST_SCALE
 * multiplies the rounds.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { services } from '@quorate/proto';
import type { ClusterMember } from '../../cluster/member.ts';
import { Random } from '../../sim/random.ts';
import { aFollower, kill } from '../fault.ts';
import { padLog, snapshotsInstalledBy } from '../forced-snapshot.ts';
import { type FileSystem, VolatileDisk, volatileDiskSkipReason } from '../volatile-disk.ts';
import type { World } from '../world.ts';
import { type Case, faults, must } from './script.ts';

const FILE_SYSTEM = (process.env.CASE_FILE_SYSTEM ?? 'ext4') as FileSystem;
const ROUNDS = Math.ceil(Number(process.env.QUORATE_TEST_SCALE ?? 1));
/** A member without a quorum flushes nothing, and loses its power after this long. */
const ALONE_WAIT_MS = 2000;
const FOLLOWER_WAIT_MS = 30_000;
/** About the flushes from a start to its snapshot, and to the end of the installation. */
const INSTALL_FLUSHES = { first: 15, last: 60 };

const disks = new Map<string, VolatileDisk>();

async function dataDirectoryOf(name: string): Promise<string> {
  const disk = await VolatileDisk.create(FILE_SYSTEM, new Random(name, 'disk'));
  disks.set(name, disk);
  return join(disk.folder, 'data');
}

export async function removeVolatileDisks(): Promise<void> {
  for (const disk of disks.values()) await disk.remove();
  disks.clear();
}

/** Cuts the member's power during the nth flush from now, and mounts what is left of its disk. */
async function cutPower(world: World, member: ClusterMember, nth: number, waitMs: number): Promise<void> {
  const disk = disks.get(member.name)!;
  member.expectEnd();
  await Promise.race([disk.cutAtFlush(nth), sleep(waitMs, null, { ref: false })]);
  await disk.cutNow();
  // Until the kill, the member meets a disk on which everything fails.
  await Promise.race([member.ended, sleep(world.random.pick([0, 300]))]);
  await kill(world, member);
  must(!member.output().includes('an error was not caught'), `${member.name} did not catch an error`);
  await disk.reboot();
}

async function cutAll(world: World, mostFlushes: number): Promise<void> {
  const cut = (member: ClusterMember) =>
    cutPower(world, member, world.random.between(1, mostFlushes), ALONE_WAIT_MS);
  await Promise.all(world.cluster.members.map(cut));
}

/** What the members are doing when the power goes. */
const MOMENTS: Readonly<Record<string, (world: World) => Promise<void>>> = {
  async writing(world) {
    await cutAll(world, 50);
  },
  async recovering(world) {
    const { cluster } = world;
    await cutAll(world, 5);
    for (const member of cluster.members) cluster.restart(member);
    await cutAll(world, 12);
  },
  async compacting(world) {
    await faults('compact')(world);
    await cutAll(world, 20);
  },
  async defragmenting(world) {
    const { cluster } = world;
    for (const member of cluster.members)
      void cluster.observer(member).call(services['etcdserverpb.Maintenance'].Defragment, {}, 5000);
    await cutAll(world, 30);
  },
  async 'receiving a snapshot'(world) {
    const { cluster, random } = world;
    const victim = await aFollower(world);
    const before = snapshotsInstalledBy(victim);
    await cutPower(world, victim, 1, FOLLOWER_WAIT_MS);
    await padLog(cluster, cluster.running()[0]!);
    // Each life gets a little further, so that the cuts fall on one step after another.
    const { first, last } = INSTALL_FLUSHES;
    for (
      let nth = first;
      nth < last && snapshotsInstalledBy(victim) === before;
      nth += random.between(2, 12)
    ) {
      cluster.restart(victim);
      await cutPower(world, victim, nth, FOLLOWER_WAIT_MS);
    }
  },
};

export const POWER: readonly Case[] = [
  {
    number: 22,
    holds: `power cuts of all members on ${FILE_SYSTEM} lose nothing that was acknowledged`,
    skipReason: () => volatileDiskSkipReason(FILE_SYSTEM),
    options: { dataDirectoryOf, flags: ['--snapshot-count=100'] },
    async script(world) {
      for (let round = 0; round < ROUNDS; round++) {
        for (const [name, cut] of Object.entries(MOMENTS)) {
          world.recorder.fault('power', name);
          await world.disturbed(async () => {
            await cut(world);
            await world.cluster.healAll();
          });
          await sleep(world.random.between(200, 1200));
        }
      }
      must(
        [...disks.values()].some(({ lostBlocks }) => lostBlocks > 0),
        'no disk lost a block',
      );
    },
  },
];

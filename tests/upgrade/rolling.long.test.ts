/**
 * A cluster under load goes from an earlier build to this one and back, one member at a time. The checkers
 * of the fault tests judge what its clients saw. On the way back to an older data format, each member is
 * replaced by an empty one.
 */

import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { services } from '@quorate/proto';
import { type ClusterMember, inWorld, serverCommand, type World } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';
import { add, retryUntilAccepted } from '../../packages/testing/src/nemesis/membership.ts';
import { eventually } from '../clients/support/program.ts';

/** The commit that users upgrade from. Move it forward with each release. */
const PREVIOUS = '78973d0166f57ed717c9b9d0e463a1c376228151';
/** A commit that writes data format 1. */
const OLDER_FORMAT = 'f72f5c63d6c1f3ddb3208956e72ac8da0fe820d3';
const ROOT = new URL('../..', import.meta.url).pathname;
const REFUSAL = /.*the store has format 2, this version reads 1.*/;
const WRITES_PER_STEP = Math.ceil(150 * Number(process.env.QUORATE_TEST_SCALE ?? 1));

const hasHistory = spawnSync('git', ['cat-file', '-e', OLDER_FORMAT], { cwd: ROOT }).status === 0;
if (!hasHistory) console.warn(`SKIPPED: rolling upgrade (this clone lacks commit ${OLDER_FORMAT})`);

/** Builds only the executable, with the dependencies of that commit. @returns its path */
function build(commit: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-previous-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const script = `git -C "$0" archive ${commit} | tar -x
    pnpm install --frozen-lockfile --ignore-scripts
    (cd packages/proto && node scripts/generate.ts)
    cd apps/quorate
    tsup
    if [ -f rolldown.config.ts ]; then node_modules/.bin/rolldown -c; else tsup --config program.tsup.config.ts; fi`;
  const env = { ...process.env, PATH: `${ROOT}node_modules/.bin:${process.env.PATH}` };
  execFileSync('sh', ['-ec', script, ROOT], { cwd: folder, env, stdio: 'pipe' });
  return join(folder, 'apps/quorate/bin/quorate.mjs');
}

async function waitForWrites({ cluster }: World, member: ClusterMember): Promise<void> {
  const revision = async () => (await cluster.status(member, 5_000))!.revision;
  const goal = (await eventually(revision)) + WRITES_PER_STEP;
  await eventually(async () => expect(await revision()).toBeGreaterThan(goal));
}

async function makeLeader({ cluster }: World, member: ClusterMember): Promise<void> {
  await eventually(async () => {
    const targetID = BigInt(`0x${(await cluster.status(member, 5_000))!.member}`);
    const leader = cluster.observer(await cluster.waitForLeader());
    await leader.call(services['etcdserverpb.Maintenance'].MoveLeader, { targetID }, 5_000);
    expect((await cluster.waitForLeader()).name).toBe(member.name);
  });
}

/** The older build must refuse the member's folder. The member then leaves, and joins with an empty one. */
async function rejoin(world: World, member: ClusterMember): Promise<void> {
  const { cluster } = world;
  cluster.restart(member);
  member.expectEnd();
  await member.ended;
  expect(member.output()).toMatch(REFUSAL);
  const through = await cluster.waitForLeader(undefined, member);
  const { ID } = (await cluster.memberList(through)).find(({ name }) => name === member.name)!;
  const remove = () =>
    cluster.observer(through).call(services['etcdserverpb.Cluster'].MemberRemove, { ID }, 5_000);
  expect(await retryUntilAccepted(remove)).toBeNull();
  world.memberRemoved(member);
  member.wipe();
  await add(cluster, through, member, false);
  member.start({ initial: cluster.initialCluster(cluster.members), state: 'existing' });
  world.memberAdded(member);
}

test.skipIf(!hasHistory).each([
  ['the previous build', PREVIOUS],
  ['an older format', OLDER_FORMAT],
])('a rolling upgrade from %s and the way back lose nothing', async (_, commit) => {
  const previous = { program: process.execPath, leading: [build(commit)] };
  const load = ['register', 'bank', 'set', 'lock', 'lease'] as const;
  const options = {
    kind: 'quorate',
    size: 3,
    electionMs: 3_000,
    seed: 'upgrade',
    command: previous,
    load,
    // Keeps the way back open. Earlier builds ignore a variable that they do not know, unlike a flag.
    env: { ETCD_HOLD_FEATURE_LEVEL: 'true' },
  } as const;
  const { violations } = await inWorld(options, async (world) => {
    const { cluster } = world;
    await waitForWrites(world, await cluster.waitForLeader());
    for (const command of [serverCommand('quorate'), previous]) {
      for (const [index, member] of cluster.members.entries()) {
        await world.disturbed(async () => {
          // A killed member leaves entries in its log for the other build to replay.
          await member.end(index === 1 ? 'SIGKILL' : 'SIGTERM');
          member.command = command;
          if (command === previous && commit === OLDER_FORMAT) await rejoin(world, member);
          else cluster.restart(member);
          await cluster.waitUntilServing([member]);
          // Each build gets to lead followers of the other one.
          await makeLeader(world, member);
        });
        expect(readFileSync(`/proc/${member.pid}/cmdline`, 'utf8')).toContain(command.leading.at(-1));
        await waitForWrites(world, member);
      }
    }
    for (const member of cluster.members)
      expect(member.output().replace(REFUSAL, '')).not.toMatch(/"level":"fatal"|differ in|differs from/);
  });
  expect(violations).toEqual([]);
});

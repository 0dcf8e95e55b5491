/**
 * A cluster under load goes from the previous release to this build and back, one member at a time. The
 * checkers of the fault tests judge what its clients saw. An older cluster is upgraded as a whole.
 */

import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from '@quorate/client';
import { services } from '@quorate/proto';
import {
  Cluster,
  type ClusterMember,
  inWorld,
  type ServerCommand,
  serverCommand,
  type World,
} from '@quorate/testing';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { DATA_FORMAT } from '../../packages/server/src/data-folder/data-folder.ts';
import { add, retryUntilAccepted } from '../../packages/testing/src/nemesis/membership.ts';
import { eventually } from '../clients/support/program.ts';

/** The commit that users upgrade from, and its data format. Move it forward with each release. */
const PREVIOUS = { commit: 'fef1c54e32d8a42d67e1bb18369ff99968e56aa0', format: 3 };
const OLDER_COMMIT = '8d35b32b32eb194303dac073010b45a802a92f4f';
const ROOT = new URL('../..', import.meta.url).pathname;
const REFUSAL = /.*has (data )?format \d+, (but this release|this version) reads.*/;
const NO_WAY_BACK = /.*cannot keep the way back open.*/;
const WRITES_PER_STEP = Math.ceil(150 * Number(process.env.QUORATE_TEST_SCALE ?? 1));

const CLUSTER = {
  kind: 'quorate',
  size: 3,
  electionMs: 3_000,
  // Keeps the way back open.
  env: { ETCD_HOLD_FEATURE_LEVEL: 'true' },
} as const;

const hasHistory = spawnSync('git', ['cat-file', '-e', OLDER_COMMIT], { cwd: ROOT }).status === 0;
if (!hasHistory) console.warn(`SKIPPED: rolling upgrade (this clone lacks commit ${OLDER_COMMIT})`);

const builds = mkdtempSync(join(tmpdir(), 'quorate-previous-'));
afterAll(() => rmSync(builds, { recursive: true, force: true }));

/** Builds only the executable, with the dependencies of that commit, unless another test has done so. */
function build(commit: string): ServerCommand {
  const folder = join(builds, commit);
  const command = { program: process.execPath, leading: [join(folder, 'apps/quorate/bin/quorate.mjs')] };
  if (existsSync(folder)) return command;
  mkdirSync(folder);
  const script = `git -C "$0" archive ${commit} | tar -x
    pnpm install --frozen-lockfile --ignore-scripts
    (cd packages/proto && node scripts/generate.ts)
    if [ -d packages/console ]; then (cd packages/console && node scripts/generate.ts); fi
    cd apps/quorate
    tsup
    if [ -f rolldown.config.ts ]; then node_modules/.bin/rolldown -c; else tsup --config program.tsup.config.ts; fi`;
  const env = { ...process.env, PATH: `${ROOT}node_modules/.bin:${process.env.PATH}` };
  execFileSync('sh', ['-ec', script, ROOT], { cwd: folder, env, stdio: 'pipe' });
  return command;
}

async function waitForWrites({ cluster }: World, member: ClusterMember): Promise<void> {
  const revision = async () => (await cluster.status(member, 5_000))!.revision;
  const goal = (await eventually(revision)) + WRITES_PER_STEP;
  await eventually(async () => expect(await revision()).toBeGreaterThan(goal));
}

async function makeLeader(cluster: Cluster, member: ClusterMember): Promise<void> {
  await eventually(async () => {
    const targetID = BigInt(`0x${(await cluster.status(member, 5_000))!.member}`);
    const leader = cluster.observer(await cluster.waitForLeader());
    await leader.call(services['etcdserverpb.Maintenance'].MoveLeader, { targetID }, 5_000);
    expect((await cluster.waitForLeader()).name).toBe(member.name);
  });
}

async function expectRefusedFolder(cluster: Cluster, member: ClusterMember, refusal: RegExp): Promise<void> {
  cluster.restart(member);
  member.expectEnd();
  await member.ended;
  expect(member.output()).toMatch(refusal);
}

/** Starts a member once without the flag. The other members hold the level meanwhile. */
async function convert(cluster: Cluster, member: ClusterMember, command: ServerCommand): Promise<void> {
  const leading = ['ETCD_HOLD_FEATURE_LEVEL=false', command.program, ...command.leading];
  member.command = { program: 'env', leading };
  cluster.restart(member);
  await cluster.waitUntilServing([member]);
  await member.end('SIGTERM');
  member.command = command;
}

/** A stopped member leaves, and joins with an empty folder. */
async function rejoin(cluster: Cluster, member: ClusterMember, world?: World): Promise<void> {
  const through = await cluster.waitForLeader(undefined, member);
  const { ID } = (await cluster.memberList(through)).find(({ name }) => name === member.name)!;
  const remove = () =>
    cluster.observer(through).call(services['etcdserverpb.Cluster'].MemberRemove, { ID }, 5_000);
  expect(await retryUntilAccepted(remove)).toBeNull();
  world?.memberRemoved(member);
  member.wipe();
  await add(cluster, through, member, false);
  member.start({ initial: cluster.initialCluster(cluster.members), state: 'existing' });
  world?.memberAdded(member);
}

/** A member whose state hash differs from the others' says so, and stops. */
function expectAgreement(cluster: Cluster): void {
  for (const member of cluster.members)
    expect(member.output().replace(REFUSAL, '').replace(NO_WAY_BACK, '')).not.toMatch(
      /"level":"fatal"|differ in|differs from/,
    );
}

test.skipIf(!hasHistory)(
  'a rolling upgrade from the previous release and the way back lose nothing',
  async () => {
    const { commit, format } = PREVIOUS;
    const previous = build(commit);
    const load = ['register', 'bank', 'set', 'lock', 'lease'] as const;
    const options = { ...CLUSTER, command: previous, seed: 'upgrade', load };
    const { violations } = await inWorld(options, async (world) => {
      const { cluster } = world;
      await waitForWrites(world, await cluster.waitForLeader());
      for (const command of [serverCommand('quorate'), previous]) {
        for (const [index, member] of cluster.members.entries()) {
          await world.disturbed(async () => {
            // A killed member leaves entries in its log for the other build to replay.
            await member.end(index === 1 ? 'SIGKILL' : 'SIGTERM');
            member.command = command;
            if (command !== previous && format < DATA_FORMAT) {
              await expectRefusedFolder(cluster, member, NO_WAY_BACK);
              await convert(cluster, member, command);
            }
            if (command === previous && format < DATA_FORMAT) {
              await expectRefusedFolder(cluster, member, REFUSAL);
              await rejoin(cluster, member, world);
            } else cluster.restart(member);
            await cluster.waitUntilServing([member]);
            // Each build gets to lead followers of the other one.
            await makeLeader(cluster, member);
          });
          expect(readFileSync(`/proc/${member.pid}/cmdline`, 'utf8')).toContain(command.leading.at(-1));
          await waitForWrites(world, member);
        }
      }
      expectAgreement(cluster);
    });
    expect(violations).toEqual([]);
  },
);

test.skipIf(!hasHistory)("this build and the previous release take each other's snapshots", async () => {
  const previous = build(PREVIOUS.commit);
  const flags = ['--snapshot-count=10', '--snapshot-catchup-entries=1'];
  const cluster = await Cluster.start({ ...CLUSTER, command: previous, flags });
  onTestFinished(() => cluster.stop());
  const [first, second, third] = cluster.members as [ClusterMember, ClusterMember, ClusterMember];
  await makeLeader(cluster, first);
  await using client = connect(first.endpoint);
  const patient = { timeoutMs: 30_000 };
  await client.kv.put('leased', 'value', {
    ...patient,
    lease: (await client.lease.grant(3_600, patient)).id,
  });
  // So much that the leader deletes the beginning of its log.
  for (let count = 0; count < 36; count++)
    await client.kv.put('ballast', Buffer.alloc(1 << 20, count), patient);
  await eventually(() =>
    expect(existsSync(join(first.dataDirectory, 'wal/0000000000000001.wal'))).toBe(false),
  );
  for (const [member, command] of [
    [second, serverCommand('quorate')],
    [third, previous],
  ] as const) {
    await member.end('SIGTERM');
    member.command = command;
    await rejoin(cluster, member);
    await cluster.waitUntilServing([member]);
    expect(member.output()).toContain('installed a snapshot');
    await makeLeader(cluster, member);
    await eventually(() => client.kv.put('through', member.name));
  }
  const { hash, hashRevision } = await client.maintenance.hashKv();
  for (const member of [second, third]) {
    await using other = connect(member.endpoint);
    await eventually(async () => expect((await other.maintenance.hashKv(hashRevision)).hash).toBe(hash));
    expect(await other.lease.list()).toHaveLength(1);
  }
  expectAgreement(cluster);
});

test.skipIf(!hasHistory)(
  'an older cluster refuses to mix with this build, and is upgraded as a whole',
  async () => {
    const cluster = await Cluster.start({ kind: 'quorate', size: 3, command: build(OLDER_COMMIT) });
    onTestFinished(() => cluster.stop());
    const [first, ...others] = cluster.members as [ClusterMember, ClusterMember, ClusterMember];
    await using client = connect(first.endpoint);
    await eventually(() => client.kv.put('kept', 'value'));
    const upgrade = async (members: readonly ClusterMember[]) => {
      await Promise.all(members.map((member) => member.end('SIGTERM')));
      for (const member of members) {
        member.command = serverCommand('quorate');
        cluster.restart(member);
      }
    };
    await upgrade([first]);
    await eventually(() => expect(first.output()).toContain('upgrade every member to the release of level'));
    await cluster.waitUntilServing(others);
    await upgrade(others);
    await cluster.waitUntilServing(cluster.members);
    expect(await client.kv.get('kept')).not.toBeNull();
    expectAgreement(cluster);
  },
);

/** The folders and the running nodes of the first release. */
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import {
  decodeRows,
  encodeRows,
  jsonCodec,
  MemoryNetwork,
  recoverCluster,
  startRaftNode,
} from '@quorate/raft-node';
import { expect, onTestFinished, test } from 'vitest';
import { peers, ROWS } from './support/keep-folder.ts';
import { spawnNode, startClients } from './support/processes.ts';
import { loopbackPeers, temporaryFolder } from './support/real.ts';

const RELEASE = 'dcebb105';
const ROOT = join(import.meta.dirname, '../../..');

function unpackSample() {
  const [folder, network] = [temporaryFolder(), new MemoryNetwork()];
  execFileSync('tar', ['-xzf', join(import.meta.dirname, `folders/${RELEASE}.tar.gz`), '-C', folder]);
  const optionsOf = (id: bigint) => ({
    ...{ id, peers, dir: join(folder, `${id}`), electionTimeoutMs: 200 },
    transport: network.transport(`node-${id}`),
  });
  return { folder, optionsOf };
}

async function startRows(options) {
  let rows = [];
  const machine = {
    apply: (row, { index }) => rows.push(row) && index,
    snapshot: () => encodeRows(rows),
    restore: async (content) => (rows = await Array.fromAsync(decodeRows(content))),
  };
  const node = await startRaftNode({ ...options, machine, codec: jsonCodec() });
  onTestFinished(() => node.stop());
  return Object.assign(node, { rows: () => node.read(() => rows) });
}

test('its folders open whole', async () => {
  const { optionsOf } = unpackSample();
  const nodes = await Promise.all([1n, 2n, 4n].map((id) => startRows(optionsOf(id))));
  for (const node of nodes) expect(await node.rows()).toEqual(ROWS);
  expect(nodes[0].status().members.map(({ id, role }) => `${id} ${role}`)).toEqual([
    '1 voter',
    '2 voter',
    '4 voter',
  ]);
  expect(await nodes[2].propose('new')).toBe(ROWS.length + 1);
  await expect(startRows(optionsOf(3n)).then((node) => node.read())).rejects.toMatchObject({
    code: 'REMOVED',
  });
});

test('one of its folders is enough for a recovery', async () => {
  const { folder, optionsOf } = unpackSample();
  const dir = join(folder, 'new');
  const cluster = await recoverCluster(optionsOf(4n), { dir });
  expect(await (await startRows({ ...optionsOf(4n), dir, ...cluster })).rows()).toEqual(ROWS);
});

/** Lays out the release's sources so that they run unbuilt, and returns the program for a node. */
function checkOutRelease(): string {
  const folder = temporaryFolder();
  const names = ['raft-node', 'raft', 'wal', 'grpc-server', 'runtime'];
  const script = 'git archive "$0" $1 | tar -x -C "$2"';
  execFileSync('sh', ['-ec', script, RELEASE, names.map((name) => `packages/${name}`).join(' '), folder], {
    cwd: ROOT,
  });
  mkdirSync(join(folder, 'node_modules/@quorate'), { recursive: true });
  for (const name of names)
    symlinkSync(join(folder, 'packages', name), join(folder, 'node_modules/@quorate', name));
  symlinkSync(join(ROOT, 'packages/wal/node_modules/@node-rs'), join(folder, 'node_modules/@node-rs'));
  const support = join(folder, 'packages/raft-node/test/support');
  cpSync(join(import.meta.dirname, 'support'), support, { recursive: true });
  return join(support, 'node-process.ts');
}

const hasHistory = spawnSync('git', ['cat-file', '-e', RELEASE], { cwd: ROOT }).status === 0;
if (!hasHistory) console.warn(`SKIPPED: rolling upgrade of raft-node (this clone lacks commit ${RELEASE})`);

test.skipIf(!hasHistory)('its nodes are upgraded one at a time under load, and can go back', async () => {
  const [folder, released, founders] = [temporaryFolder(), checkOutRelease(), await loopbackPeers(3)];
  const optionsOf = (peer) => ({ ...peer, peers: founders, dir: join(folder, `${peer.id}`) });
  const nodes = await Promise.all(founders.map((peer) => spawnNode(optionsOf(peer), released)));
  const clients = startClients(nodes, 'upgrade');
  const replace = async (at: number, program?: string) => {
    await clients.awaitAnswers(60);
    await nodes[at].kill();
    await clients.awaitAnswers(60);
    nodes[at] = await spawnNode({ ...optionsOf(founders[at]), hasDigest: true }, program);
    await expect.poll(() => nodes[at].ask('lead')).toBe(true);
  };
  await replace(0);
  // The nodes of the release must pass over the checks that the new leader writes.
  const checks = () => nodes[0].ask('digests');
  const goal = (await checks()) + 1;
  await expect.poll(async () => (await nodes[0].ask('lead')) && checks()).toBeGreaterThanOrEqual(goal);
  for (const at of [1, 2]) await replace(at);
  await replace(0, released);
  await clients.stopAndCheck();
});

/** Real processes, folders and sockets under the faults of machines, networks and operators. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { FileStorage, recoverCluster } from '@quorate/raft-node';
import { Random } from '@quorate/testing';
import { expect } from 'vitest';
import { spawnNode, startClients } from './processes.ts';
import { loopbackPeers, temporaryFolder } from './real.ts';

const SEGMENTS = { segmentBytes: 16_384 };
const poll = (read) => expect.poll(read, { timeout: 60_000 });

/** @param names the faults to cause, by default all */
export async function checkProcesses(seed: string, names?: readonly string[]) {
  const random = new Random(seed);
  const folder = temporaryFolder();
  const spare = await loopbackPeers(6);
  let cluster = { peers: spare.splice(0, 3) };
  let version = 1;
  const start = ({ id, address, dir = join(folder, `${id}`) }) =>
    spawnNode({ id, address, dir, version, ...cluster });
  const nodes = await Promise.all(cluster.peers.map(start));
  const clients = startClients(nodes, seed);
  const addVoter = async (through) => {
    const peer = spare.shift();
    await through.ask('addMember', peer);
    const joiner = await start(peer);
    await poll(async () => (await joiner.ask('status')).members).toContainEqual({ ...peer, role: 'voter' });
    return joiner;
  };

  const faults = {
    async kill(victim) {
      await victim.kill();
      nodes[nodes.indexOf(victim)] = await start(victim);
    },
    async killAll() {
      await Promise.all(nodes.map(faults.kill));
    },
    async pause(victim) {
      victim.child.kill('SIGSTOP');
      await sleep(1_000);
      victim.child.kill('SIGCONT');
    },
    async partition(victim) {
      const others = nodes.filter((node) => node !== victim);
      await victim.ask(
        'cutOff',
        others.map(({ address }) => address),
      );
      for (const node of others) await node.ask('cutOff', [victim.address]);
      await sleep(1_000);
      for (const node of nodes) await node.ask('cutOff', []);
    },
    async replace(victim) {
      const joiner = await addVoter(victim);
      await joiner.ask('removeMember', victim.id);
      await expect.poll(async () => (await victim.ask('status')).role).toBe('stopped');
      nodes[nodes.indexOf(victim)] = joiner;
    },
    async upgrade() {
      version += 1;
      for (const node of [...nodes]) {
        await poll(async () => (await node.ask('status')).canStop).toBe(true);
        expect((await node.ask('status')).version).toBeLessThan(version);
        await faults.kill(node);
      }
      await poll(async () => (await nodes[0].ask('status')).version).toBe(version);
    },
    async slowMachine(victim) {
      await victim.ask('slowDown', 100);
      await clients.awaitAnswers(20);
      await victim.ask('slowDown', 0);
    },
    async loseMajority(survivor) {
      const lost = nodes.filter((node) => node !== survivor);
      await lost[0].kill();
      // From this write on, nothing is committed without the survivor.
      await survivor.swap({ key: -2, value: -100 - spare.length });
      for (const node of [lost[1], survivor]) await node.kill();
      const { id, address } = survivor;
      const dir = `${survivor.dir}-recovered`;
      const storage = new FileStorage(survivor.dir, SEGMENTS);
      const options = { id, storage, listen: address, electionTimeoutMs: 300, ...cluster };
      cluster = await recoverCluster(options, { storage: new FileStorage(dir, SEGMENTS) });
      nodes.splice(0, 3, await start({ id, address, dir }));
      for (const returned of await Promise.all(lost.map(({ options: old }) => spawnNode(old)))) {
        await poll(async () => (await returned.ask('status')).role).toBe('stopped');
        await returned.kill();
      }
      while (nodes.length < 3) nodes.push(await addVoter(nodes[0]));
    },
  };
  for (const fault of random.shuffle((names ?? Object.keys(faults)).map((name) => faults[name]))) {
    // The cluster has to make progress between any two faults.
    await clients.awaitAnswers(60);
    const wanted = random.pick(['leader', 'leader', 'follower']);
    const statuses = await Promise.all(nodes.map((node) => node.ask('status')));
    await fault(nodes[statuses.findIndex(({ role }) => role === wanted)] ?? nodes[0]);
  }
  await clients.awaitAnswers(60);
  await clients.stopAndCheck();
}

/** Real processes, folders and sockets under kills, pauses, partitions and changes of members. */
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Random, spawnBound } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';
import { History } from './support/history.ts';
import { loopbackPeers, temporaryFolder } from './support/real.ts';
import { seeds } from './support/seeds.ts';

async function spawnNode(options) {
  const program = join(import.meta.dirname, 'support/node-process.ts');
  const child = spawnBound(process.execPath, ['--conditions=@quorate/source', program], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
    serialization: 'advanced',
  });
  const calls = [];
  const gone = Object.assign(new Error('the process has ended'), { code: 'STOPPED' });
  const exited = once(child, 'exit').finally(() => calls.map((call) => call.reject(gone)));
  const kill = async () => {
    child.kill('SIGKILL');
    expect(await exited, `node ${options.id} did not end by itself`).toEqual([null, 'SIGKILL']);
  };
  onTestFinished(kill);
  await Promise.race([once(child, 'message'), exited]);
  child.send(options);
  expect(await Promise.race([once(child, 'message'), exited])).toContain('started');
  child.on('message', ({ call, value, error }) =>
    error ? calls[call].reject(error) : calls[call].resolve(value),
  );
  const ask = (method: string, argument?: unknown) => {
    const call = calls.push(Promise.withResolvers()) - 1;
    child.send({ call, method, argument }, (error) => error && calls[call].reject(gone));
    return calls[call].promise;
  };
  return {
    ...options,
    child,
    kill,
    ask,
    swap: (command) => ask('swap', command),
    get: (key) => ask('get', key),
  };
}

test.each(seeds('processes', 1))('is linearizable: %s', async (seed) => {
  const [random, clientRandom] = [new Random(seed), new Random(seed, 'clients')];
  const folder = temporaryFolder();
  const spare = await loopbackPeers(5);
  const peers = spare.splice(0, 3);
  const start = ({ id, address }) => spawnNode({ id, address, peers, dir: join(folder, `${id}`) });
  const nodes = await Promise.all(peers.map(start));
  const history = new History();
  let isRunning = true;
  onTestFinished(() => {
    isRunning = false;
  });
  const clients = Array.from({ length: 6 }, async () => {
    for (; isRunning; await sleep(10)) await history.call(clientRandom.pick(nodes), clientRandom);
  });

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
      const peer = spare.shift();
      await victim.ask('addMember', peer);
      const joiner = await start(peer);
      const voter = { ...peer, role: 'voter' };
      await expect
        .poll(async () => (await joiner.ask('status')).members, { timeout: 60_000 })
        .toContainEqual(voter);
      await joiner.ask('removeMember', victim.id);
      await expect.poll(async () => (await victim.ask('status')).role).toBe('stopped');
      nodes[nodes.indexOf(victim)] = joiner;
    },
  };
  for (const wanted of ['leader', 'follower']) {
    for (const fault of random.shuffle(Object.values(faults))) {
      // The cluster has to make progress between any two faults.
      const goal = history.answered + 60;
      await expect.poll(() => history.answered, { timeout: 90_000 }).toBeGreaterThan(goal);
      const statuses = await Promise.all(nodes.map((node) => node.ask('status')));
      await fault(nodes[statuses.findIndex(({ role }) => role === wanted)] ?? nodes[0]);
    }
  }
  isRunning = false;
  await Promise.all(clients);
  await Promise.all(nodes.map((node) => node.get(0)));
  // A command whose node was killed is committed or gone once a later one has been committed.
  for (const node of nodes) await node.swap({ key: -1, value: -Number(node.id) });
  history.check(await Promise.all(nodes.map((node) => node.ask('dump'))));
});

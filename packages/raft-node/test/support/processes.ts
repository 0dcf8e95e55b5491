/** Nodes as child processes, and clients that keep them busy. */
import { once } from 'node:events';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { Random, spawnBound } from '@quorate/testing';
import { expect, onTestFinished } from 'vitest';
import { History } from './history.ts';

/** @param program a copy of `node-process.ts` that runs on another release */
export async function spawnNode(options, program = join(import.meta.dirname, 'node-process.ts')) {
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
    options,
    child,
    kill,
    ask,
    swap: (command) => ask('swap', command),
    get: (key) => ask('get', key),
  };
}

/** @param nodes read anew for each call, so that the test may replace them */
export function startClients(nodes, seed: string) {
  const random = new Random(seed, 'clients');
  const history = new History();
  let isRunning = true;
  onTestFinished(() => {
    isRunning = false;
  });
  const clients = Array.from({ length: 6 }, async () => {
    for (; isRunning; await sleep(10)) await history.call(random.pick(nodes), random);
  });
  return {
    async awaitAnswers(count: number) {
      const goal = history.answered + count;
      await expect.poll(() => history.answered, { timeout: 90_000 }).toBeGreaterThan(goal);
    },
    async stopAndCheck() {
      isRunning = false;
      await Promise.all(clients);
      await Promise.all(nodes.map((node) => node.get(0)));
      // A command whose node was killed is committed or gone once a later one has been committed.
      for (const node of nodes) await node.swap({ key: -1, value: -Number(node.id) });
      history.check(await Promise.all(nodes.map((node) => node.ask('dump'))));
    },
  };
}

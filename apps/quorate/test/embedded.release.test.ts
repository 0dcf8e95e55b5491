/** What `startQuorate` needs, and does not need, of the program around it. */
import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { Worker } from 'node:worker_threads';
import { build } from 'rolldown';
import { afterEach, beforeEach, expect, onTestFinished, test } from 'vitest';
import { startQuorate } from '../src/index.ts';

const home = process.cwd();
let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'quorate-embedded-'));
  process.chdir(folder);
});
afterEach(() => {
  process.chdir(home);
  rmSync(folder, { recursive: true, force: true });
});

/** Runs a module that can call `startQuorate`, in a process of its own. */
function runHost(program: string, variables: Record<string, string> = {}) {
  const source = `import { startQuorate } from '${new URL('../src/index.ts', import.meta.url)}';${program}`;
  const args = ['--conditions=@quorate/source', '--input-type=module', '-e', source];
  const env = { ...process.env, ...variables };
  return spawnSync(process.execPath, args, { env, encoding: 'utf8', timeout: 60_000 });
}

test("its threads run neither the host's preloads nor its entry options", () => {
  writeFileSync('agent.cjs', "require('node:assert')(require('node:worker_threads').isMainThread);");
  const program = `
    const server = await startQuorate({ dataDir: 'data', flags: { 'transport-threads': 1 } });
    await server.stop();
    console.log(await server.stopped);`;
  const ended = runHost(program, { NODE_OPTIONS: '--require ./agent.cjs' });
  expect(ended).toMatchObject({ status: 0, stdout: 'null\n' });
});

test('bundled into its host, it refuses to start instead of failing at the first flush', async () => {
  const input = fileURLToPath(new URL('../src/index.ts', import.meta.url));
  await build({
    input,
    platform: 'node',
    external: ['lmdb', '@node-rs/crc32'],
    resolve: { conditionNames: ['@quorate/source', 'node'] },
    output: { file: join(folder, 'bundle.mjs'), codeSplitting: false },
  });
  symlinkSync(join(input, '../../node_modules'), 'node_modules');
  const program = "await (await import('./bundle.mjs')).startQuorate({ dataDir: 'data' }); process.exit(0);";
  const ended = spawnSync(process.execPath, ['--input-type=module', '-e', program], { encoding: 'utf8' });
  expect(ended.stderr).toContain("keep Quorate's packages out of your bundle");
});

test('an error in one of its timers ends the server and frees its folder, while the host goes on', () => {
  // The timer that expires v2 keys reads the clock twice a second.
  const ended = runHost(`
    const server = await startQuorate({ dataDir: 'data' });
    const now = performance.now.bind(performance);
    performance.now = () => {
      const error = new Error('no clock');
      if (error.stack.includes('v2/expiry')) throw error;
      return now();
    };
    console.log((await server.stopped).message);
    performance.now = now;
    await (await startQuorate({ dataDir: 'data' })).stop();`);
  expect(ended).toMatchObject({ status: 0, stdout: 'no clock\n' });
});

test('servers in workers of node:cluster do not share a port', () => {
  writeFileSync(
    'worker.mjs',
    `import { startQuorate } from '${new URL('../src/index.ts', import.meta.url)}';
    process.send((await startQuorate({ dataDir: 'data-' + process.pid })).addresses[0]);`,
  );
  const ended = runHost(`
    import cluster from 'node:cluster';
    import { once } from 'node:events';
    cluster.setupPrimary({ exec: 'worker.mjs', execArgv: ['--conditions=@quorate/source'] });
    const workers = [cluster.fork(), cluster.fork()];
    const addresses = await Promise.all(workers.map(async (worker) => (await once(worker, 'message'))[0]));
    console.log(String(new Set(addresses).size));
    for (const worker of workers) worker.process.kill('SIGKILL');`);
  expect(ended).toMatchObject({ status: 0, stdout: '2\n' });
});

test('a stop closes an HTTP connection that arrived while HTTP was loading', () => {
  const ended = runHost(`
    import { connect } from 'node:net';
    import { setTimeout as sleep } from 'node:timers/promises';
    const server = await startQuorate({ dataDir: 'data' });
    const socket = connect(server.addresses[0].split(':')[1], '127.0.0.1').on('error', () => {}).resume();
    await new Promise((written) => socket.write('GET / HT', written));
    await sleep(30);
    await server.stop();
    if (!socket.closed) await new Promise((closed) => socket.on('close', closed));
    console.log('closed');`);
  expect(ended).toMatchObject({ status: 0, stdout: 'closed\n' });
});

test('a logger that rejects does not end the host', () => {
  const ended = runHost(`
    const log = { async log() { throw new Error('lost'); } };
    await (await startQuorate({ dataDir: 'data', log })).stop();`);
  expect(ended.status).toBe(0);
});

test('a flag without a value is refused', async () => {
  const flags = { 'wal-dir': undefined as never };
  await expect(startQuorate({ dataDir: 'data', flags })).rejects.toThrow('"wal-dir" has no value');
});

test('client URLs that are given as a flag are advertised', async () => {
  const server = await startQuorate({
    dataDir: 'data',
    flags: { 'listen-client-urls': 'http://localhost:0' },
  });
  onTestFinished(() => server.stop());
  const [address] = server.addresses;
  const list = await fetch(`http://${address}/v3/cluster/member/list`, { method: 'POST' });
  expect(await list.text()).toContain(`"clientURLs":["http://localhost:${address!.split(':').at(-1)}"]`);
});

test('relative paths keep their meaning when the host changes its working folder', async () => {
  mkdirSync('elsewhere');
  const starting = startQuorate({
    dataDir: 'data',
    listenClientUrls: ['unix://q.sock'],
    flags: { 'wal-dir': 'wal', 'backup-to': 'backup' },
  });
  process.chdir('elsewhere');
  const server = await starting;
  await server.stop();
  expect(await server.stopped).toBe(null);
  expect(readdirSync('.')).toEqual([]);
  expect(readdirSync('..')).toEqual(expect.arrayContaining(['data', 'wal']));
});

test('no thread is left when `stop` has finished', async () => {
  const threads: Worker[] = [];
  const note = (thread: Worker) => threads.push(thread);
  process.on('worker', note);
  onTestFinished(() => void process.off('worker', note));
  const server = await startQuorate({ dataDir: 'data', flags: { 'transport-threads': 1 } });
  await server.stop();
  // The id of a thread that has ended is -1.
  expect(new Set(threads.map(({ threadId }) => threadId))).toEqual(new Set([-1]));
});

test('a logger that throws keeps the server neither from starting nor from stopping', async () => {
  const log = () => {
    throw new Error('the log is closed');
  };
  const server = await startQuorate({ dataDir: 'data', log: { log } });
  await server.stop();
  expect(await server.stopped).toBe(null);
});

test.each(['config-file', 'log-outputs', 'log-level'])('%s, a flag of the executable, is refused', (name) =>
  expect(startQuorate({ dataDir: 'data', flags: { [name]: 'info' } })).rejects.toThrow(
    new TypeError(`the flag "${name}" applies only to the executable, not to an embedded server`),
  ),
);

test.each([undefined, ''])('a dataDir of %j is refused', (dataDir) =>
  expect(startQuorate({ dataDir: dataDir as string })).rejects.toThrow(
    new TypeError('dataDir must name a folder, as a string'),
  ),
);

test('`await using` stops it, and a URL is not taken for its folder', async () => {
  let stopped: Promise<Error | null>;
  {
    await using server = await startQuorate({ dataDir: 'data' });
    stopped = server.stopped;
  }
  expect(await stopped).toBeNull();
  await expect(startQuorate({ dataDir: new URL('file:///data') as never })).rejects.toThrow('as a string');
});

/** Time limits, size limits and signals reach every path of the commands. */
import { once } from 'node:events';
import { createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { Readable } from 'node:stream';
import { fileURLToPath } from 'node:url';
import { type Client, connect, prefix } from '@quorate/client';
import { freePorts, type ServerProcess, startQuorate } from '@quorate/testing';
import { spawnBound } from '@quorate/testing/child';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { run } from '../src/index.ts';
import { ours } from './harness.ts';

const LARGE = 5_000_000;
const PATIENT = { timeout: 30_000 };

let server: ServerProcess;
let client: Client;
beforeAll(async () => {
  server = await startQuorate({ flags: [`--max-request-bytes=${LARGE}`] });
  client = connect({ endpoints: server.endpoint, maxSendBytes: LARGE });
}, 60_000);
afterAll(async () => {
  client?.close();
  await server?.stop();
});

/** @returns a function that interrupts the command, and resolves with its exit code */
function begin(...words: string[]): () => Promise<number> {
  const interrupt = new AbortController();
  const io = { stdin: Readable.from([]), env: {}, stdout() {}, stderr() {}, interrupt: interrupt.signal };
  const ended = run(['--endpoints', server.endpoint, ...words], io);
  return () => {
    interrupt.abort();
    return ended;
  };
}

describe('a server that takes calls and never answers', () => {
  async function startSilent() {
    const silent = createServer().listen(0, '127.0.0.1');
    silent.on('stream', (stream) => stream.on('error', () => {}));
    onTestFinished(() => void silent.close());
    await once(silent, 'listening');
    return { silent, endpoint: `127.0.0.1:${(silent.address() as AddressInfo).port}` };
  }

  test.each(['get k --stream', 'compaction 1 --physical'])('%s ends at its timeout', async (command) => {
    const { endpoint } = await startSilent();
    const args = ['--endpoints', endpoint, '--command-timeout=300ms', ...command.split(' ')];
    expect(await ours({ args })).toMatchObject({ code: 1 });
  });

  test('SIGINT ends a recipe that writes', async () => {
    const { silent, endpoint } = await startSilent();
    const main = fileURLToPath(new URL('../src/main.ts', import.meta.url));
    const words = ['--endpoints', endpoint, '--command-timeout=20s', 'barrier', 'release', 'b'];
    const child = spawnBound(process.execPath, ['--conditions=@quorate/source', main, ...words]);
    await once(silent, 'stream');
    child.kill('SIGINT');
    expect(await once(child, 'exit')).toEqual([null, 'SIGINT']);
  });
});

test('compaction --physical gives up on a server that is not there', async () => {
  const args = ['--endpoints', `127.0.0.1:${(await freePorts(1))[0]}`, 'compaction', '1', '--physical'];
  expect(await ours({ args })).toMatchObject({ code: 1 });
});

test('--max-request-bytes applies to the destination of a mirror', async () => {
  await client.kv.put('from/large', Buffer.alloc(3_000_000));
  const flags = [`--max-request-bytes=${LARGE}`, '--prefix=from/', '--dest-prefix=to/'];
  const interrupt = begin('make-mirror', server.endpoint, ...flags);
  await expect.poll(() => client.kv.count('to/large'), PATIENT).toBe(1);
  expect(await interrupt()).toBe(0);
});

test('an interrupted check deletes its keys', async () => {
  const interrupt = begin('check', 'perf', '--prefix=check/');
  await expect.poll(() => client.kv.count(prefix('check/')), PATIENT).toBeGreaterThan(0);
  expect(await interrupt()).toBe(5);
  expect(await client.kv.count(prefix('check/'))).toBe(0);
});

test('a lock with a TTL of 0 gets the default of 60 s', async () => {
  const interrupt = begin('lock', 'job', '--ttl=0');
  await expect.poll(() => client.kv.count(prefix('job/')), PATIENT).toBe(1);
  const { kvs } = await client.kv.range(prefix('job/'));
  expect(await client.lease.keepAliveOnce(kvs[0]!.lease)).toMatchObject({ ttlSec: 60 });
  await interrupt();
});

test.each(['create', 'sequence'])('%s refuses a key that is not UTF-8', async (command) => {
  expect(await ours({ args: ['--endpoints', server.endpoint, command, 'k\udcff'] })).toMatchObject({
    code: 128,
    stderr: expect.stringContaining('valid UTF-8'),
  });
});

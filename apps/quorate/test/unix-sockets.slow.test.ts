/** Clients on Unix domain sockets, against the built program and the real etcd. */
import { mkdtempSync, rmSync, statSync } from 'node:fs';
import { request } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findEtcd, freePorts } from '@quorate/testing';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { endAll, programs, start } from './support/built.ts';
import { run } from './support/run.ts';

const etcdctl = findEtcd('etcdctl');

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'quorate-socket-'));
});
afterEach(async () => {
  await endAll();
  rmSync(folder, { recursive: true, force: true });
});

/** The JSON gateway over a socket. */
function post(socketPath: string, path: string, body: object): Promise<Record<string, unknown>> {
  return new Promise((resolve, reject) => {
    const asked = request({ socketPath, path, method: 'POST' }, (response) => {
      let text = '';
      response.on('data', (chunk: Buffer) => {
        text += chunk.toString();
      });
      response.on('end', () => resolve(JSON.parse(text) as Record<string, unknown>));
    });
    asked.on('error', reject);
    asked.end(JSON.stringify(body));
  });
}

const untilServing = (socketPath: string) =>
  vi.waitFor(
    async () => expect(await post(socketPath, '/v3/kv/range', { key: 'YQ==' })).toHaveProperty('header'),
    {
      timeout: 60_000,
      interval: 100,
    },
  );

describe.each(programs)('%s', (_name, command) => {
  const it = test.skipIf(command === null || etcdctl === null);

  async function begin(clientUrls: string): Promise<ReturnType<typeof start>> {
    const [peerPort] = await freePorts(1);
    const peer = `http://127.0.0.1:${peerPort}`;
    const args = [
      `--data-dir=${folder}/data`,
      `--listen-client-urls=${clientUrls}`,
      `--advertise-client-urls=${clientUrls}`,
      `--listen-peer-urls=${peer}`,
      `--initial-advertise-peer-urls=${peer}`,
      `--initial-cluster=default=${peer}`,
    ];
    return start(command!, args, { cwd: folder });
  }
  const ctl = (endpoint: string, ...args: string[]) =>
    run(etcdctl!, ['--endpoints', endpoint, ...args], { cwd: folder, timeoutMs: 60_000 });

  it('a file, given by its path: gRPC and the gateway, beside a port, and again where an old one was left', async () => {
    const path = join(folder, 'q.sock');
    const [port] = await freePorts(1);
    const urls = `http://127.0.0.1:${port},unix://${path}`;
    const first = await begin(urls);
    await untilServing(path);
    expect(statSync(path).mode & 0o600).toBe(0o600);
    expect(await ctl(`unix://${path}`, 'put', 'a', '1')).toMatchObject({ code: 0, stdout: 'OK\n' });
    expect(await ctl(`127.0.0.1:${port}`, 'get', 'a')).toMatchObject({ code: 0, stdout: 'a\n1\n' });
    process.kill(first.pid, 'SIGKILL');
    await first.ended;
    expect(statSync(path).isSocket()).toBe(true);
    await begin(urls);
    await untilServing(path);
    expect(await post(path, '/v3/kv/range', { key: 'YQ==' })).toMatchObject({ kvs: [{ value: 'MQ==' }] });
  });

  it('nothing but a file, in the working folder', async () => {
    await begin('unix://q.sock');
    await untilServing(join(folder, 'q.sock'));
    expect(await ctl('unix://q.sock', 'put', 'a', '1')).toMatchObject({ code: 0, stdout: 'OK\n' });
  });
});

/** A member behind nginx and HAProxy, whose HTTP/2 is unlike that of any gRPC client. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { connect as dial } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, prefix } from '@quorate/client';
import { freePorts, startQuorate } from '@quorate/testing';
import { describe, expect, onTestFinished, test } from 'vitest';

interface Places {
  readonly folder: string;
  readonly member: string;
  readonly grpcPort: number;
  readonly httpPort: number;
}

const PROXIES = [
  {
    program: 'nginx',
    flags: ['-e', 'stderr', '-c'],
    configure: ({ folder, member, grpcPort, httpPort }: Places) => `
      daemon off;
      master_process off;
      pid ${folder}/pid;
      events {}
      http {
        ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${folder};`).join(' ')}
        access_log off;
        client_max_body_size 0;
        upstream member { server ${member}; keepalive 8; }
        server { listen 127.0.0.1:${grpcPort} http2; location / { grpc_pass member; } }
        server { listen 127.0.0.1:${httpPort}; location / { proxy_pass http://${member}; } }
      }
`,
  },
  {
    program: 'haproxy',
    flags: ['-db', '-f'],
    configure: ({ member, grpcPort, httpPort }: Places) => `
      global
        maxconn 200
      defaults
        mode http
        timeout connect 1m
        timeout client 1h
        timeout server 1h
      listen member
        bind 127.0.0.1:${grpcPort} proto h2
        bind 127.0.0.1:${httpPort}
        server member ${member} proto h2
`,
  },
];

function isInstalled(program: string): boolean {
  if (spawnSync(program, ['-v']).error === undefined) return true;
  console.warn(`SKIPPED: ${program} is not installed`);
  return false;
}

function isListening(port: number): Promise<boolean> {
  const socket = dial(port, '127.0.0.1');
  return once(socket, 'connect')
    .then(
      () => true,
      () => false,
    )
    .finally(() => socket.destroy());
}

async function startBehind({ program, flags, configure }: (typeof PROXIES)[number], threads: number) {
  const server = await startQuorate({ flags: [`--transport-threads=${threads}`] });
  onTestFinished(() => server.stop());
  const folder = mkdtempSync(join(tmpdir(), 'proxy-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const [grpcPort, httpPort] = (await freePorts(2)) as [number, number];
  const file = join(folder, 'configuration');
  writeFileSync(file, configure({ folder, member: server.endpoint, grpcPort, httpPort }));
  const proxy = spawn(program, [...flags, file], { stdio: ['ignore', 'ignore', 'inherit'] });
  const exited = once(proxy, 'exit');
  onTestFinished(async () => {
    proxy.kill('SIGKILL');
    await exited;
  });
  for (const port of [grpcPort, httpPort]) await expect.poll(() => isListening(port)).toBe(true);
  const client = connect({ endpoints: [`127.0.0.1:${grpcPort}`], callTimeoutMs: 120_000 });
  onTestFinished(() => client.close());
  return { server, client, url: `http://127.0.0.1:${httpPort}` };
}

for (const proxy of PROXIES) {
  describe.skipIf(!isInstalled(proxy.program))(`behind ${proxy.program}`, () => {
    test.each([0, 2])('a member with %i connection threads serves gRPC and JSON', async (threads) => {
      const { server, client, url } = await startBehind(proxy, threads);
      const watch = client.watch(prefix('key/'));
      await watch.created;
      const sizes = Array.from({ length: 60 }, (_, index) => (index % 10 === 0 ? 1_000_000 : index));
      await Promise.all(sizes.map((bytes, index) => client.kv.put(`key/${index}`, 'x'.repeat(bytes))));
      const seen = new Set<string>();
      for await (const { kv } of watch.events()) if (seen.add(kv.name).size === sizes.length) break;
      const { kvs } = await client.kv.range(prefix('key/'));
      expect(kvs.map(({ value }) => value.length).sort()).toEqual(sizes.toSorted());

      const { id } = await client.lease.grant(600);
      expect(await client.lease.keepAliveOnce(id)).toMatchObject({ id });
      await expect(client.kv.put('key', '', { lease: id + 1n })).rejects.toMatchObject({
        code: 'LEASE_NOT_FOUND',
      });

      const body = JSON.stringify({ key: btoa('json'), value: btoa('x'.repeat(1_000_000)) });
      expect((await fetch(`${url}/v3/kv/put`, { method: 'POST', body })).status).toBe(200);
      expect(await (await fetch(`${url}/health`)).json()).toMatchObject({ health: 'true' });
      expect(server.output()).not.toContain('refused a client');
    });
  });
}

/**
 * The transport relies on details of Node's sockets, so the executable is tried on its lowest Node too.
 */
import { once } from 'node:events';
import { request } from 'node:http';
import { connect as connectTcp } from 'node:net';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect, prefix } from '@quorate/client';
import { type ServerProcess, serverCommand, startQuorate } from '@quorate/testing';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { installNode } from '../support/node.ts';

describe.each([
  { version: '26.13.0', threads: 0 },
  { version: '26.13.0', threads: 2 },
])('Node $version with $threads threads', ({ version, threads }) => {
  let server: ServerProcess;
  beforeAll(async () => {
    const command = { ...serverCommand('quorate'), program: installNode(version) };
    server = await startQuorate({ command, flags: [`--transport-threads=${threads}`] });
  }, 300_000);
  afterAll(() => server.stop());

  test('takes bursts over gRPC and JSON, and gives all of them back', async () => {
    await using client = connect({ endpoints: server.endpoint, callTimeoutMs: 60_000 });
    const values = Array.from({ length: 40 }, (_, index) => `${index},`.repeat(100_000));
    await Promise.all(
      values.map((value, index) => {
        const key = `burst/${100 + index}`;
        if (index % 2 === 0) return client.kv.put(key, value);
        const body = JSON.stringify({ key: btoa(key), value: btoa(value) });
        return fetch(`http://${server.endpoint}/v3/kv/put`, { method: 'POST', body });
      }),
    );
    const { kvs } = await client.kv.range(prefix('burst/'));
    expect(values.filter((value, index) => kvs[index]?.text !== value).length).toBe(0);
  });

  test('serves a request that offers h2c and sends its body later', async () => {
    const headers = { connection: 'upgrade', upgrade: 'h2c', expect: '100-continue' };
    const put = request(`http://${server.endpoint}/v3/kv/put`, { method: 'POST', headers, agent: false });
    await once(put, 'continue');
    const [response] = await once(put.end(JSON.stringify({ key: btoa('a') })), 'response');
    expect(await text(response)).toContain('"revision"');
  });

  test('streams JSON in chunks that the gateway frames itself', async () => {
    const body = '{"ID":1}{"ID":2}';
    const response = await fetch(`http://${server.endpoint}/v3/lease/keepalive`, { method: 'POST', body });
    const lines = (await response.text()).trimEnd().split('\n');
    expect(lines.map((line) => JSON.parse(line).result.ID)).toEqual(['1', '2']);
  });

  test('watches over a WebSocket', async () => {
    const socket = new WebSocket(`ws://${server.endpoint}/v3/watch`);
    await once(socket, 'open');
    socket.send(JSON.stringify({ create_request: { key: btoa('a') } }));
    const [{ data }] = await once(socket, 'message');
    socket.close();
    expect(data).toContain('"created":true');
  });
});

test('a connection is moved that has sent several chunks while its thread started', async () => {
  const { leading } = serverCommand('quorate');
  const manyCores = `data:text/javascript,import os from "node:os"; import module from "node:module";
    os.availableParallelism = () => 8; module.syncBuiltinESMExports()`;
  const command = { program: process.execPath, leading: ['--import', manyCores, ...leading] };
  const server = await startQuorate({ command, flags: ['--transport-threads=-1'] });
  onTestFinished(() => server.stop());
  // The first connection stays on the main thread.
  await using client = connect({ endpoints: server.endpoint });
  await client.kv.put('k', 'v');

  const { hostname: host, port } = new URL(`http://${server.endpoint}`);
  const socket = connectTcp({ host, port: Number(port), noDelay: true });
  // HTTP/2 begins with the same letter.
  for (const chunk of ['P', 'OST ', '/v3/maintenance/status ', 'HTTP/1.0\r\n', '\r\n']) {
    socket.write(chunk);
    await sleep(5);
  }
  expect(await text(socket)).toContain('200 OK');
}, 300_000);

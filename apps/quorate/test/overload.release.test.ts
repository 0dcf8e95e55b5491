/**
 * What a member promises under overload: it stays below `--memory-limit`, and clients that read are served.
 */
import { Agent, request } from 'node:http';
import { connect as connectHttp2 } from 'node:http2';
import { connect as connectTcp } from 'node:net';
import { text } from 'node:stream/consumers';
import { connect, prefix } from '@quorate/client';
import { services } from '@quorate/proto';
import { processUsage, startQuorate } from '@quorate/testing';
import { expect, onTestFinished, test, vi } from 'vitest';

const LIMIT_BYTES = 256e6;
const PATIENCE = { timeout: 600_000, interval: 250 };
const MEGABYTE = Buffer.alloc(1_000_000, 'v');
const { Range } = services['etcdserverpb.KV'];

const times = <T>(count: number, make: (index: number) => T): T[] =>
  Array.from({ length: count }, (_, index) => make(index));

async function start() {
  const server = await startQuorate({ flags: [`--memory-limit=${LIMIT_BYTES}`] });
  const agent = new Agent({ keepAlive: true, maxFreeSockets: 8 });
  let peakBytes = 0;
  const sampling = setInterval(() => {
    peakBytes = Math.max(peakBytes, processUsage(server.pid).anonymousBytes);
  }, 10);
  onTestFinished(async () => {
    clearInterval(sampling);
    agent.destroy();
    await server.stop();
  });
  function client() {
    const made = connect({ endpoints: server.endpoint, callTimeoutMs: PATIENCE.timeout });
    onTestFinished(() => made.close());
    return made;
  }
  const http = (method: string, path: string, body?: object) =>
    new Promise<{ status: number; body: string }>((resolve, reject) => {
      const sent = request(`http://${server.endpoint}${path}`, { method, agent }, (response) =>
        text(response).then((received) => resolve({ status: response.statusCode!, body: received }), reject),
      );
      sent.on('error', reject).end(body && JSON.stringify(body));
    });
  async function metric(series: string): Promise<number> {
    const lines = (await http('GET', '/metrics')).body.split('\n');
    return Number(lines.find((line) => line.startsWith(`${series} `))?.slice(series.length));
  }
  function expectWithinLimit(): void {
    console.log(`peak: ${Math.round(peakBytes / 1e6)} MB`);
    expect(peakBytes).toBeLessThan(LIMIT_BYTES);
  }
  return { server, client, http, metric, expectWithinLimit };
}

test('2,000 long polls, 1,000 barrier waiters, 200 queue takers and 200 listers of 1 MB', async () => {
  const { client, http, metric, expectWithinLimit } = await start();
  const { kv } = client();
  await Promise.all(times(100, (index) => kv.put(`list/${index}`, MEGABYTE.subarray(0, 10_000))));
  await http('POST', '/barriers/b');
  const { version } = JSON.parse((await http('GET', '/services/web')).body);
  const heldBytes = () => metric('quorate_memory_bytes{consumer="recipes"}');
  const waiters = [http('GET', '/barriers/b?wait=600').then(({ status }) => status)];
  const bytesEach = await vi.waitUntil(heldBytes, PATIENCE);
  let refused = 0;
  async function wait(count: number, method: string, path: string): Promise<void> {
    const one = async () => {
      const { status } = await http(method, path);
      if (status === 429) refused++;
      return status;
    };
    // They come in batches that fit into the kernel's queue of new connections.
    for (let sent = 0; sent < count; sent += 200) {
      waiters.push(...times(200, one));
      const taken = async () => (await heldBytes()) / bytesEach + refused;
      await expect.poll(taken, PATIENCE).toBe(waiters.length);
    }
  }
  await wait(200, 'POST', '/queues/q/take?wait=600');
  await wait(1_000, 'GET', '/barriers/b?wait=600');
  await wait(2_000, 'GET', `/services/web?version=${version}&wait=600`);

  const range = { key: btoa('list/'), range_end: btoa('list0') };
  const lists = times(200, async () => (await http('POST', '/v3/kv/range', range)).body.length);
  for (const length of await Promise.all(lists)) expect(length).toBeGreaterThan(MEGABYTE.length);

  const instance = { name: 'web', id: 'a', address: '10.0.0.1', port: 80, ttlSec: 600 };
  expect((await http('POST', '/services', instance)).status).toBe(200);
  await http('DELETE', '/barriers/b');
  for (let item = 0; item < 200; item++) await http('POST', '/queues/q', { value: 'v' });
  const served = (await Promise.all(waiters)).filter((status) => status === 200 || status === 204);
  console.log(`served: ${served.length}`);
  expect(served.length + refused).toBe(waiters.length);
  expect(served.length).toBeGreaterThan(1_500);
  expectWithinLimit();
});

test('400 puts that return previous values of 1 MB', async () => {
  const { client, expectWithinLimit } = await start();
  const { kv } = client();
  for (let key = 0; key < 400; key += 4) await Promise.all(times(4, (at) => kv.put(`${key + at}`, MEGABYTE)));
  const swaps = times(
    400,
    async (key) => (await kv.put(`${key}`, 'v', { previous: true })).previous?.value.length,
  );
  expect(new Set(await Promise.all(swaps))).toEqual(new Set([MEGABYTE.length]));
  expectWithinLimit();
});

test('10,000 gets of 50 kB on 50 connections', async () => {
  const { client, expectWithinLimit } = await start();
  const clients = times(50, client);
  const value = MEGABYTE.subarray(0, 50_000);
  for (let key = 0; key < 1_000; key += 50)
    await Promise.all(clients.map(({ kv }, at) => kv.put(`${key + at}`, value)));
  const gets = times(
    10_000,
    async (at) => (await clients[at % 50]!.kv.get(`${(at * 7) % 1_000}`))?.value.length,
  );
  expect(new Set(await Promise.all(gets))).toEqual(new Set([value.length]));
  expectWithinLimit();
});

test('clients that ask for a gigabyte and read nothing stop nobody else', async () => {
  const { server, client, http, metric, expectWithinLimit } = await start();
  const { kv } = client();
  for (let key = 0; key < 10; key++) await kv.put(`list/${key}`, MEGABYTE);
  const [host, port] = server.endpoint.split(':');
  const message = Range.request.encode({ key: Buffer.from('list/'), rangeEnd: Buffer.from('list0') });
  const framed = Buffer.concat([Buffer.of(0, 0, 0, 0, message.length), message]);
  const sessions = times(10, () => connectHttp2(`http://${server.endpoint}`).on('error', () => {}));
  const head = { ':method': 'POST', ':path': Range.path, 'content-type': 'application/grpc' };
  for (const session of sessions)
    times(5, () =>
      session
        .request(head)
        .on('error', () => {})
        .end(framed),
    );
  const body = JSON.stringify({ key: btoa('list/'), range_end: btoa('list0') });
  const post = `POST /v3/kv/range HTTP/1.1\r\nHost: ${host}\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
  const sockets = times(50, () => connectTcp(Number(port), host).on('error', () => {}));
  for (const socket of sockets) socket.write(post);
  await expect.poll(() => metric('quorate_memory_waiters{consumer="reads"}'), PATIENCE).toBeGreaterThan(20);

  await kv.put('small', 'v');
  expect((await http('POST', '/v3/kv/range', { key: btoa('small') })).status).toBe(200);
  expect((await kv.get('list/0'))?.value.length).toBe(MEGABYTE.length);
  expect((await kv.range(prefix('list/'))).kvs).toHaveLength(10);
  for (const connection of [...sessions, ...sockets]) connection.destroy();
  for (const account of ['reads', 'responses', 'http_responses'])
    await expect.poll(() => metric(`quorate_memory_bytes{consumer="${account}"}`), PATIENCE).toBe(0);
  expectWithinLimit();
});

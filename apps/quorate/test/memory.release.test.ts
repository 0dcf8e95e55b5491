/** The built executable's memory, as the kernel and the metrics report it. */
import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { findProgram, processUsage, startQuorate } from '@quorate/testing';
import { Etcd3 } from 'etcd3';
import { expect, onTestFinished, test } from 'vitest';

const PATIENCE = { timeout: 60_000, interval: 250 };

async function start(flags: string[] = []) {
  // Each connection thread has a heap of its own.
  const server = await startQuorate({ flags: ['--transport-threads=0', ...flags] });
  const client = new Etcd3({ hosts: server.endpoint });
  onTestFinished(async () => {
    client.close();
    await server.stop();
  });
  async function metric(series: string): Promise<number> {
    const lines = (await (await fetch(`http://${server.endpoint}/metrics`)).text()).split('\n');
    return Number(lines.find((line) => line.startsWith(`${series} `))?.slice(series.length));
  }
  return { server, client, metric };
}

test('the memory of a burst of writes is returned when the member is idle', async () => {
  const { server, client } = await start();
  const value = Buffer.alloc(500_000);
  const anonymousMb = () => processUsage(server.pid).anonymousBytes / 1e6;
  for (let round = 0; round < 16; round++) {
    await Promise.all(Array.from({ length: 8 }, (_, key) => client.put(`${key}`).value(value).exec()));
  }
  await expect.poll(anonymousMb, PATIENCE).toBeLessThan(70);
});

test('connection threads return their key cache and their garbage when the member is idle', async () => {
  const { server, client, metric } = await start(['--transport-threads=2']);
  const anonymousMb = () => processUsage(server.pid).anonymousBytes / 1e6;
  const value = Buffer.alloc(8_000, 'value');
  let peakBytes = 0;
  for (let round = 0; round < 60; round++) {
    const keys = Array.from({ length: 100 }, (_, key) => Buffer.from(`${round}/${key}`));
    await client.kv.txn({ success: keys.map((key) => ({ request_put: { key, value } })) });
    await Promise.all(keys.map((key) => client.kv.range({ key })));
    peakBytes = Math.max(peakBytes, await metric('quorate_memory_bytes{consumer="key_cache"}'));
  }
  expect(peakBytes).toBeGreaterThan(10e6);
  // Seldom, or the scrapes alone would keep a slow machine from resting.
  const seldom = { ...PATIENCE, interval: 6_000 };
  await expect.poll(() => metric('quorate_memory_bytes{consumer="key_cache"}'), seldom).toBe(0);
  await expect.poll(anonymousMb, PATIENCE).toBeLessThan(95);
  await expect
    .poll(() => metric('quorate_memory_bytes{consumer="connection_threads"}'), PATIENCE)
    .toBeLessThan(44e6);
  const cachedGets = await metric('quorate_transport_cached_gets_total');
  expect(value.equals((await client.get('0/0').buffer())!)).toBe(true);
  expect(await metric('quorate_transport_cached_gets_total')).toBe(cachedGets + 1);
});

test("no loop makes V8 compile the script's top level, which runs only once", async () => {
  const { metric } = await start();
  expect(await metric('quorate_heap_space_bytes{space="code_large_object_space"}')).toBe(0);
});

test('--memory-limit bounds the range cache', async () => {
  const { client, metric } = await start(['--memory-limit=128MB']);
  const value = Buffer.alloc(2_000);
  for (let page = 100; page < 130; page++) {
    const puts = Array.from({ length: 100 }, (_, key) => ({
      request_put: { key: Buffer.from(`${page}/${key}`), value },
    }));
    await client.kv.txn({ success: puts });
  }
  let cachedBytes = 0;
  // A pause of this process could let the member become idle and empty its cache.
  for (let attempt = 0; attempt < 5 && cachedBytes === 0; attempt++) {
    for (let read = 0; read < 150; read++)
      await client
        .getAll()
        .prefix(`${100 + (read % 30)}/`)
        .exec();
    cachedBytes = await metric('quorate_memory_bytes{consumer="range_cache"}');
  }
  expect(cachedBytes).toBeGreaterThan(3e6);
  expect(cachedBytes).toBeLessThanOrEqual(4e6);
  expect(await metric('quorate_memory_limit_bytes')).toBe(128e6);
});

test.skipIf(findProgram('prlimit') === null)(
  'case-69 the first HTTP request needs no file descriptor',
  async () => {
    const { server, client } = await start();
    const socket = connect(Number(server.endpoint.split(':')[1]), '127.0.0.1');
    await once(socket, 'connect');
    // After this, the earlier connection has been accepted and the store's thread is running.
    await client.maintenance.defragment();
    execFileSync('prlimit', ['--pid', String(server.pid), '--nofile=3:3']);
    socket.write('GET /health HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n');
    expect(await text(socket)).toContain('"health":"true"');
  },
);

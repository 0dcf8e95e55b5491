/** The client and the logger of an embedded server. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect, prefix } from '@quorate/client';
import { pino } from 'pino';
import { expect, onTestFinished, test } from 'vitest';
import { type QuorateOptions, startQuorate } from '../src/index.ts';

async function start(options: Partial<QuorateOptions> = {}) {
  const dataDir = mkdtempSync(join(tmpdir(), 'quorate-local-'));
  onTestFinished(() => rmSync(dataDir, { recursive: true, force: true }));
  const flags = { 'unsafe-no-fsync': true, 'bcrypt-cost': 4, ...options.flags };
  const server = await startQuorate({ dataDir, ...options, flags });
  onTestFinished(() => server.stop());
  return server;
}

test('it shares keys, watches and leases with clients on sockets, and ends with the server', async () => {
  const { client, addresses, stop } = await start();
  await using remote = connect(addresses[0]!);
  const watch = client.watch(prefix('k'));
  await watch.created;
  const events = watch.events();
  const lease = await client.lease.grant(60);
  await remote.kv.put('k', 'remote', { lease: lease.id });
  expect((await client.kv.get('k'))?.text).toBe('remote');
  expect((await client.lease.keepAliveOnce(lease.id)).ttlSec).toBe(60);
  await client.lease.revoke(lease.id);
  expect([(await events.next()).value?.type, (await events.next()).value?.type]).toEqual(['put', 'delete']);
  await expect(client.kv.get('k', { revision: 99 })).rejects.toMatchObject({ code: 'FUTURE_REVISION' });
  await stop();
  await expect(client.kv.get('k')).rejects.toMatchObject({ code: 'CLOSED' });
});

test('bytes that it was given or has returned are not those of the store', async () => {
  const { client } = await start();
  for (const length of [10, 100_000]) {
    const value = Buffer.alloc(length, 1);
    await using watch = client.watch('k');
    await watch.created;
    await client.kv.put('k', value);
    value.fill(2);
    (await watch.events().next()).value!.kv.value.fill(3);
    for (const keys of ['k', prefix('k'), prefix('k'), prefix('k'), 'k']) {
      const [found] = (await client.kv.range(keys)).kvs;
      expect(found!.value.every((byte) => byte === 1)).toBe(true);
      found!.value.fill(4);
    }
  }
});

test('a stream that is larger than its queue arrives whole', async () => {
  const { client, addresses } = await start();
  await using remote = connect(addresses[0]!);
  for (const key of 'abc') await client.kv.put(key, Buffer.alloc(1_000_000, key));
  const sizeAt = async (from: typeof client) =>
    (await Array.fromAsync(from.maintenance.snapshot())).reduce((sum, { bytes }) => sum + bytes.length, 0);
  expect(await sizeAt(client)).toBe(await sizeAt(remote));
});

test('a loop of local reads lets the member run', async () => {
  const { client } = await start();
  const written = client.kv.put('k', 'v');
  let found = null;
  for (let tries = 0; found === null && tries < 1e6; tries++)
    found = await client.kv.get('k', { serializable: true });
  expect(found?.text).toBe('v');
  await written;
});

test('it needs a login like any other client', async () => {
  const server = await start();
  const { auth } = server.client;
  await auth.addRole('root');
  await auth.addUser('root', 'secret');
  await auth.grantRole('root', 'root');
  await auth.enable();
  await expect(server.client.kv.put('k', 'v')).rejects.toMatchObject({ code: 'USER_EMPTY' });
  const root = server.connect({ auth: { username: 'root', password: 'secret' } });
  await root.kv.put('k', 'v');
  expect((await root.kv.get('k'))?.text).toBe('v');
});

test('a pino logger gets levels, messages and fields', async () => {
  const lines: object[] = [];
  const { addresses } = await start({ log: pino({}, { write: (line) => lines.push(JSON.parse(line)) }) });
  expect(lines).toContainEqual(
    expect.objectContaining({ level: 30, msg: 'serving client requests', addresses }),
  );
  await expect(start({ log: {} as never })).rejects.toThrow('log must be a pino logger');
});

/** Concurrent gets to etcd, which has no pipeline service. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { findEtcd, type ServerProcess, startEtcd } from '@quorate/testing';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { type Client, connect, prefix } from '../src/index.ts';

/** Counts the streams that this process opens, by method. */
function countStreams(): Map<string, number> {
  const counts = new Map<string, number>();
  const count = (message: unknown) => {
    const method = (message as { headers: Record<string, string> }).headers[':path']!.split('/').at(-1)!;
    counts.set(method, (counts.get(method) ?? 0) + 1);
  };
  subscribe('http2.client.stream.created', count);
  onTestFinished(() => void unsubscribe('http2.client.stream.created', count));
  return counts;
}

const keys = Array.from({ length: 100 }, (_, i) => `open/${i}`);
const getAll = (client: Client, names = keys) => Promise.allSettled(names.map((key) => client.kv.range(key)));

/** Until the client has found out that the server has no pipeline, and what its transactions may hold. */
async function warmUp(client: Client, streams: Map<string, number>): Promise<void> {
  while (!streams.has('Txn')) await getAll(client);
  await getAll(client);
  streams.clear();
}

describe.skipIf(findEtcd() === null)('against etcd', () => {
  let server: ServerProcess;
  beforeAll(async () => {
    server = await startEtcd({ flags: ['--max-txn-ops=50', '--bcrypt-cost=4'] });
  });
  afterAll(() => server?.stop());

  test('the gets of a turn share transactions and see what they would alone; writes never do', async () => {
    const streams = countStreams();
    await using client = connect({ endpoints: server.endpoint, callTimeoutMs: 60_000 });
    await warmUp(client, streams);
    const puts = await Promise.all(keys.slice(1).map((key) => client.kv.put(key, key)));
    expect(new Set(puts.map(({ header }) => header.revision)).size).toBe(99);
    const together = await getAll(client);
    expect([streams.get('Put'), streams.get('Range'), streams.get('Txn')]).toEqual([99, undefined, 2]);
    for (const i of [0, 1, 99])
      expect(together[i]).toEqual({ status: 'fulfilled', value: await client.kv.range(keys[i]!) });
  });

  test('a get that fails or is cancelled does not fail the others', async () => {
    await using admin = connect(server.endpoint);
    await admin.auth.addRole('reader');
    await admin.auth.grantPermission('reader', 'read', prefix('open/'));
    for (const name of ['root', 'reader']) {
      await admin.auth.addUser(name, 'secret');
      await admin.auth.grantRole(name, name);
    }
    await admin.auth.enable();
    const streams = countStreams();
    const auth = { username: 'reader', password: 'secret' };
    await using client = connect({ endpoints: server.endpoint, auth, callTimeoutMs: 60_000 });
    await warmUp(client, streams);
    const aborter = new AbortController();
    const results = Promise.allSettled([
      client.kv.get('open/1', { signal: aborter.signal }),
      client.kv.get('closed'),
      client.kv.get('open/2', { revision: 1_000_000 }),
      client.kv.count('open/3'),
      client.kv.get('open/none'),
    ]);
    setImmediate(() => aborter.abort());
    expect((await results).map((one) => (one.status === 'rejected' ? one.reason.code : one.value))).toEqual([
      'CANCELLED',
      'PERMISSION_DENIED',
      'FUTURE_REVISION',
      1,
      null,
    ]);
    expect(streams.get('Txn')).toBe(1);
  });
});

/** A client stays with one cluster, and follows that cluster's successor. */
import { findEtcd, stablePorts, startEtcd, startQuorate } from '@quorate/testing';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { type Client, connect } from '../src/index.ts';

const eventually = (assertion: () => unknown) => vi.waitFor(assertion, 60_000);
const namesSeenBy = async (client: Client) => {
  const names = new Set<string | undefined>();
  for (let read = 0; read < 20; read++) names.add((await client.kv.get('name'))?.text);
  return [...names];
};

describe.each(['quorate', ...(findEtcd() === null ? [] : ['etcd'])])('on %s', (kind) => {
  /** A cluster of one member, whose key `name` tells which it is. */
  async function start(name: string, { flags = [], ...options }: Parameters<typeof startQuorate>[0] = {}) {
    const server = await (kind === 'etcd' ? startEtcd : startQuorate)({
      ...options,
      flags: [`--initial-cluster-token=${name}`, ...flags],
    });
    onTestFinished(() => server.stop());
    await using client = connect({ endpoints: server.endpoint, callTimeoutMs: 60_000 });
    await client.kv.put('name', name);
    return server;
  }

  test('an advertised address of another cluster gets no call, also when ours is down', async () => {
    const other = await start('other');
    await using admin = connect({ endpoints: other.endpoint, callTimeoutMs: 60_000 });
    await admin.auth.addUser('root', null);
    await admin.auth.addRole('root');
    await admin.auth.grantRole('root', 'root');
    await admin.auth.enable();
    const ours = await start('ours', { flags: [`--advertise-client-urls=http://${other.endpoint}`] });
    await using client = connect({ endpoints: ours.endpoint, followMembers: true, callTimeoutMs: 60_000 });
    await eventually(async () => {
      await client.kv.put('k', '');
      expect(client.connection.endpoints[1]?.failure).toMatch(
        /^it belongs to cluster \w+, and this client uses/,
      );
    });
    expect(await namesSeenBy(client)).toEqual(['ours']);
    await ours.end('SIGKILL');
    await eventually(() =>
      expect(client.kv.get('name', { timeoutMs: 200 })).rejects.toThrow('it belongs to cluster'),
    );
  });

  test('no write lands in a second cluster, in a first burst or when an address changes hands', async () => {
    const [clientPort] = (await stablePorts(1)) as [number];
    const servers = [await start('a'), await start('b', { clientPort })];
    const endpoints = servers.map(({ endpoint }) => endpoint);
    const burst = (client: Client) =>
      Promise.all(Array.from({ length: 20 }, (_, n) => client.kv.put(`k${n}`, '')));
    const hasBurst = async (endpoint: string) => {
      await using one = connect({ endpoints: endpoint, callTimeoutMs: 60_000 });
      return (await one.kv.get('k0')) !== null || (await one.kv.get('k1')) !== null;
    };
    await using client = connect({ endpoints, callTimeoutMs: 60_000 });
    for (let round = 0; round < 3; round++) await burst(client);
    expect((await Promise.all(endpoints.map(hasBurst))).sort()).toEqual([false, true]);

    await servers[1]!.end('SIGKILL');
    await using ofA = connect({ endpoints, callTimeoutMs: 60_000 });
    await burst(ofA);
    await start('c', { clientPort });
    await eventually(async () => {
      await burst(ofA);
      expect(ofA.connection.endpoints[1]?.failure).toContain('it belongs to cluster');
    });
    expect(await hasBurst(endpoints[1]!)).toBe(false);
  });

  test('of two clusters that it is given, it leaves one only when that is down, and does not return', async () => {
    const ports = await stablePorts(2);
    const old = await start('old', { clientPort: ports[0]! });
    const endpoints = ports.map((port) => `127.0.0.1:${port}`);
    await using client = connect({ endpoints, callTimeoutMs: 60_000 });
    await using view = await client.view('name');
    await start('new', { clientPort: ports[1]! });
    await eventually(async () => {
      expect(await namesSeenBy(client)).toEqual(['old']);
      expect(client.connection.endpoints[1]?.failure).toContain('it belongs to cluster');
    });
    await old.end('SIGKILL');
    expect(await namesSeenBy(client)).toEqual(['new']);
    await view.sync();
    expect(view.get('name')?.text).toBe('new');
    await start('old', { clientPort: ports[0]!, dataDirectory: old.dataDirectory });
    await eventually(() =>
      expect(client.connection.endpoints[0]?.failure).toContain('it belongs to cluster'),
    );
    expect(await namesSeenBy(client)).toEqual(['new']);
  });

  test('it follows a cluster that replaces its own at the same address, and the way back', async () => {
    const [clientPort] = (await stablePorts(1)) as [number];
    const first = await start('first', { clientPort });
    await using client = connect({ endpoints: first.endpoint, callTimeoutMs: 60_000 });
    expect(await namesSeenBy(client)).toEqual(['first']);
    await first.end('SIGKILL');
    const restored = await start('restored', { clientPort });
    await client.kv.put('k', '');
    expect(await namesSeenBy(client)).toEqual(['restored']);
    await restored.end('SIGKILL');
    await start('first', { clientPort, dataDirectory: first.dataDirectory });
    await client.kv.put('k', '');
    expect(await namesSeenBy(client)).toEqual(['first']);
  });
});

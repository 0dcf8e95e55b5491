/** Whole servers with authentication on and plain peer URLs: members come and go, and strangers stay out. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { connect } from '@quorate/client';
import { parseInitialCluster, restoreSnapshot } from '@quorate/offline';
import { freePorts } from '@quorate/testing';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { type HttpServer, startHttpServer } from '../support/http-server.ts';
import { loggingEnv, openPeer, until } from '../support/peer-networks.ts';

const ROOT = { username: 'root', password: 'secret' };
const folder = mkdtempSync(join(tmpdir(), 'quorate-peer-port-'));
const running = new Map<string, HttpServer>();
const urls = new Map<string, string>();
const logged: string[] = [];

const initialCluster = (names: string) => [...names].map((name) => `${name}=${urls.get(name)}`).join(',');
const memberOf = (name: string) => running.get(name)!.server.member;
const asRoot = (name: string) => connect({ endpoints: running.get(name)!.server.addresses, auth: ROOT });

async function start(name: string, among: string, flags: Record<string, string> = {}): Promise<void> {
  const all = {
    name,
    'data-dir': join(folder, name),
    'listen-peer-urls': urls.get(name)!,
    'initial-advertise-peer-urls': urls.get(name)!,
    'initial-cluster': initialCluster(among),
    'strict-reconfig-check': 'false',
    'heartbeat-interval': '50',
    'bcrypt-cost': '4',
    ...flags,
  };
  running.set(
    name,
    await startHttpServer(all, { log: (_level, _message, fields) => logged.push(`${fields?.reason}`) }),
  );
}

async function stop(...names: string[]): Promise<void> {
  for (const name of names) {
    await running.get(name)!.stop();
    running.delete(name);
  }
}

async function expectWrites(name: string): Promise<void> {
  await new Promise<void>((resolve) => running.get(name)!.server.whenJoined(resolve));
  await until(() => memberOf(name).auth.isEnabled);
  await using client = asRoot(name);
  await client.kv.put(`through ${name}`, '1');
  expect(await client.kv.count('kept')).toBe(1);
}

/** Calls as an unknown member and as `absent`, with the ids that `/members` tells anybody. */
async function expectStrangersRefused(name: string, absent: bigint): Promise<void> {
  const { clusterId, memberId } = memberOf(name);
  for (const id of [7n, absent]) {
    const { env, lines } = loggingEnv();
    const initialPeerUrls: string[] = [];
    const stranger = await openPeer(id, { env, clusterId, initialPeerUrls, electionMs: 30_000 });
    initialPeerUrls.push(`http://${stranger.addresses[0]}`);
    stranger.setPeers(new Map([[memberId, [urls.get(name)!]]]));
    await until(() => lines.length > 0);
    await stranger.close();
    expect(lines[0]!.fields.code).toBe('PEER_UNPROVEN');
  }
}

function keysAreRegistered(name: string): boolean {
  const member = memberOf(name);
  const isRegistered = (id: bigint) =>
    (id === member.memberId || member.network.connectedSince(id) !== null) &&
    !member.network.keyToRegister!(id);
  return member.members().every(({ id }) => isRegistered(id));
}

beforeAll(async () => {
  for (const [index, port] of (await freePorts(4)).entries())
    urls.set('abcd'[index]!, `http://127.0.0.1:${port}`);
  await Promise.all([...'abc'].map((name) => start(name, 'abc')));
});
afterAll(async () => {
  await Promise.all([...running.values()].map((server) => server.stop()));
  rmSync(folder, { recursive: true });
});

test('strangers are refused from `auth enable` on, and a member that was down meanwhile returns', async () => {
  await until(() => [...'abc'].every(keysAreRegistered));
  const absent = memberOf('c').memberId;
  await stop('c');
  {
    await using client = connect(running.get('a')!.server.addresses[0]!);
    await client.kv.put('kept', '1');
    await client.auth.addUser(ROOT.username, ROOT.password);
    await client.auth.grantRole(ROOT.username, 'root');
    await client.auth.enable();
  }
  await expectStrangersRefused('a', absent);
  await start('c', 'abc');
  await expectWrites('c');
});

test('a member joins with the usual flags, and one that missed that follows it', async () => {
  await stop('c');
  await new Promise((resolve) =>
    memberOf('a').cluster.add([urls.get('d')!], false, Number.POSITIVE_INFINITY, resolve),
  );
  await start('d', 'abcd', { 'initial-cluster-state': 'existing' });
  await expectWrites('d');
  await until(() => !memberOf('d').network.keyToRegister!(memberOf('d').memberId));
  const [gone, newcomer] = [memberOf('a').memberId, memberOf('d').memberId];
  await stop('a', 'b');
  await start('c', 'abc');
  await until(() => memberOf('c').network.connectedSince(newcomer) !== null);
  await expectStrangersRefused('d', gone);
  await Promise.all([start('a', 'abc'), start('b', 'abc')]);
  await expectWrites('c');
});

test('a member that has lost its key is told so, and is back with the file', async () => {
  await stop('b');
  const file = join(folder, 'b/wal/peer-key');
  const key = readFileSync(file);
  writeFileSync(file, key.subarray(1));
  await expect(start('b', 'abc')).rejects.toThrow('peer-key is damaged');
  rmSync(file);
  await start('b', 'abc');
  await until(() => logged.some((reason) => reason.includes('if it has lost the file peer-key')));
  await stop('b');
  writeFileSync(file, key);
  await start('b', 'abc');
  await expectWrites('b');
});

test('a restored cluster refuses strangers from its start, also while one of its members is missing', async () => {
  const snapshotPath = join(folder, 'snapshot.db');
  {
    await using client = asRoot('a');
    const parts = await Array.fromAsync(client.maintenance.snapshot(), ({ bytes }) => bytes);
    writeFileSync(snapshotPath, Buffer.concat(parts));
  }
  await stop(...'abcd');
  let missing = 0n;
  for (const name of 'abc') {
    rmSync(join(folder, name), { recursive: true });
    ({ memberId: missing } = await restoreSnapshot({
      snapshotPath,
      dataDirectory: join(folder, name),
      walDirectory: null,
      name,
      initialCluster: parseInitialCluster(initialCluster('abc')),
      initialClusterToken: 'restored',
      peerUrls: [urls.get(name)!],
      skipHashCheck: false,
    }));
  }
  await start('a', 'abc');
  await expectStrangersRefused('a', missing);
  await start('b', 'abc');
  await expectWrites('b');
  await until(() => memberOf('a').clusterVersion !== null);
  await expectStrangersRefused('a', missing);
  await start('c', 'abc');
  await expectWrites('c');
});

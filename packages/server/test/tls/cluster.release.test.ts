/** The procedures of docs/operations/security.md on three members, while clients write and watch. */
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { connect as connectTcp } from 'node:net';
import { connect, prefix } from '@quorate/client';
import { services } from '@quorate/proto';
import { Connection, stablePorts, TestCertificate } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';
import { ask, portOf } from '../support/http-server.ts';
import { until } from '../support/peer-networks.ts';
import {
  ca,
  dial,
  exchange,
  type Flags,
  folder,
  HTTP,
  HTTPS,
  isServed,
  mutualTls,
  newPath,
  own,
  save,
  serve,
} from './support.ts';

const cluster = services['etcdserverpb.Cluster'];
const urls = (port: number, ...schemes: string[]) =>
  schemes.map((scheme) => `${scheme}://127.0.0.1:${port}`).join(',');

async function places() {
  const ports = await stablePorts(6);
  return [0, 1, 2].map((index) => ({
    name: `m${index}`,
    dataDir: newPath(),
    client: ports[index]!,
    peer: ports[index + 3]!,
  }));
}

type Place = Awaited<ReturnType<typeof places>>[number];

/** Listens with all of `schemes`, and advertises the last. */
function start(place: Place, all: readonly Place[], schemes: string[], flags: Flags = {}) {
  const scheme = schemes.at(-1)!;
  return serve({
    name: place.name,
    'data-dir': place.dataDir,
    'listen-client-urls': urls(place.client, ...schemes),
    'advertise-client-urls': urls(place.client, scheme),
    'listen-peer-urls': urls(place.peer, ...schemes),
    'initial-advertise-peer-urls': urls(place.peer, scheme),
    'initial-cluster': all.map(({ name, peer }) => `${name}=${urls(peer, scheme)}`).join(','),
    ...flags,
  });
}

function clientOf(members: readonly Place[], scheme: string, caller = own, trusted = ca) {
  const tls = { ca: Buffer.from(trusted.cert), cert: Buffer.from(caller.cert), key: Buffer.from(caller.key) };
  const endpoints = members.map(({ client }) => urls(client, scheme));
  const client = connect({ endpoints, ...(scheme === 'https' ? { tls } : {}) });
  onTestFinished(() => client.close());
  return client;
}

/** A write may be refused during an election. One that never succeeds is an outage. */
async function write(client: ReturnType<typeof connect>, key: string): Promise<void> {
  await expect.poll(() => client.kv.put(key, 'v'), { timeout: 60_000 }).toBeDefined();
}

test('a cluster moves from http to https and takes writes at every step, also while a member is down', async () => {
  const all = await places();
  const members = await Promise.all(all.map((place) => start(place, all, ['http'])));
  let client = clientOf(all, 'http');
  let written = 0;
  const restartEach = async (schemes: string[]): Promise<void> => {
    for (const [index, place] of all.entries()) {
      await members[index]!.server.stop();
      await write(client, `k${written++}`);
      members[index] = await start(place, all, schemes, mutualTls());
      await write(clientOf([place], 'https'), `k${written++}`);
    }
  };
  await write(client, `k${written++}`);
  await restartEach(['http', 'https']);

  client = clientOf(all, 'https');
  const admin = new Connection(members[0]!.address);
  onTestFinished(() => admin.close());
  for (const [index, { peer }] of all.entries()) {
    const request = { ID: members[index]!.server.member.memberId, peerURLs: [urls(peer, 'https')] };
    await expect
      .poll(() => admin.call(cluster.MemberUpdate, request, 10_000), { timeout: 60_000 })
      .toMatchObject({ ok: true });
    await write(client, `k${written++}`);
  }
  await restartEach(['https']);

  for (const place of all) {
    expect(await clientOf([place], 'https').kv.count(prefix('k'))).toBe(written);
    for (const port of [place.client, place.peer]) await expect(ask(port, '/version')).rejects.toThrow();
  }
});

test('the CA of a running cluster is replaced without losing a connection or an event', async () => {
  const newCa = TestCertificate.authority(folder, 'new ca');
  const renewed = newCa.issue('member');
  const [certFile, keyFile, caFile] = [save(own.cert), save(own.key), save(ca.cert)];
  const flags = mutualTls(certFile, keyFile, caFile);
  const all = await places();
  const members = await Promise.all(all.map((place) => start(place, all, ['https'], flags)));
  // It knows only the old CA, so it could not reconnect after the second step.
  const old = clientOf([all[0]!], 'https');
  await write(old, 'ready');
  const watch = old.watch(prefix('step'));
  await watch.created;
  const events = watch.events();
  const steps = [
    () => save(ca.cert + newCa.cert, caFile),
    () => [save(renewed.key, keyFile), save(renewed.cert, certFile)],
    () => save(newCa.cert, caFile),
  ];
  for (const [index, step] of steps.entries()) {
    step();
    const reloads = 2 * (index + 1);
    await until(() =>
      members.every(
        ({ lines }) => lines.filter(({ message }) => message === 'reloaded TLS files').length === reloads,
      ),
    );
    await write(old, `step${index}`);
    expect((await events.next()).value?.kv.name).toBe(`step${index}`);
  }
  expect(await isServed(dial(members[0]!.address, own, { ca: newCa.cert }))).toBe(false);
  // The members that never restarted must accept and dial this one with the new files.
  await members[2]!.server.stop();
  await start(all[2]!, all, ['https'], flags);
  await write(clientOf([all[2]!], 'https', renewed, newCa), 'after');
});

test.each([
  ['certificates', mutualTls()],
  ['--peer-auto-tls', { 'cert-file': own.certFile, 'key-file': own.keyFile, 'peer-auto-tls': 'true' }],
])('a member joins and gets a snapshot with %s', async (_, tls) => {
  const [first, second] = (await places()) as [Place, Place, Place];
  const flags = { ...tls, 'snapshot-count': '5', 'snapshot-catchup-entries': '1' };
  const { server } = await start(first, [first], ['https'], {
    ...flags,
    'listen-client-urls': `${urls(first.client, 'https')},${HTTP}`,
  });
  const client = clientOf([first], 'https');
  const value = 'v'.repeat(1_000_000);
  const oldestSegment = () =>
    readdirSync(`${first.dataDir}/wal`)
      .filter((name) => name.endsWith('.wal'))
      .sort()[0];
  // A snapshot is sent only once the start of the log is gone.
  const initial = oldestSegment();
  let written = 0;
  while (oldestSegment() === initial) {
    expect(written).toBeLessThan(200);
    await client.kv.put(`k${written++}`, value);
    await new Promise((resolve) => server.member.store.flush(resolve));
  }
  const admin = new Connection(server.addresses[1]!);
  onTestFinished(() => admin.close());
  expect(
    await admin.call(cluster.MemberAdd, { peerURLs: [urls(second.peer, 'https')] }, 60_000),
  ).toMatchObject({ ok: true });
  const joined = await start(second, [first, second], ['https'], {
    ...flags,
    'initial-cluster-state': 'existing',
  });
  const reader = clientOf([second], 'https');
  await write(reader, 'joined');
  expect(await reader.kv.count(prefix('k'))).toBe(written);
  expect((await ask(portOf(joined.server.metricsAddresses[0]!), '/metrics')).body).toMatch(
    /snapshot_receive_success\{.*\} [1-9]/,
  );
});

test('GHSA-6vch 2,000 stalled handshakes over all listeners are closed, and others are served meanwhile', async () => {
  const { server, address, peerAddresses } = await serve({
    ...mutualTls(),
    'listen-metrics-urls': HTTPS,
    'listen-client-http-urls': HTTPS,
  });
  const addresses = [address, ...server.httpAddresses, ...server.metricsAddresses, ...peerAddresses];
  const rssBefore = process.memoryUsage.rss();
  const closed: Promise<string>[] = [];
  for (let round = 0; round < 500; round++) {
    const sockets = addresses.map((each) => connectTcp(portOf(each), '127.0.0.1'));
    closed.push(...sockets.map((socket) => exchange(socket, round % 2 === 0 ? '' : '\x16\x03')));
    await Promise.all(sockets.map((socket) => once(socket, 'connect')));
  }
  const first = await Promise.race([
    Promise.all(addresses.map((each) => isServed(dial(each, own)))),
    closed.at(-1),
  ]);
  expect(first).toEqual([true, true, true, true]);
  expect(process.memoryUsage.rss() - rssBefore).toBeLessThan(256 * 1024 * 1024);
  await Promise.all(closed);
  const metrics = await exchange(dial(server.metricsAddresses[0]!, own), 'GET /metrics HTTP/1.0\r\n\r\n');
  expect(metrics).toContain('quorate_tls_refused_total{reason="timeout",scope="client"} 1500\n');
  expect(metrics).toContain('quorate_tls_refused_total{reason="timeout",scope="peer"} 500\n');
});

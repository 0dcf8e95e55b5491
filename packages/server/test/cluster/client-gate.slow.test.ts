/** What clients get from a member that has just started. */
import { Socket } from 'node:net';
import { type Init, type MethodDescriptor, services } from '@quorate/proto';
import { freePorts } from '@quorate/testing';
import { expect, onTestFinished, test, vi } from 'vitest';
import { ClientGate } from '../../src/member/client-gate.ts';
import type { Member } from '../../src/member/member.ts';
import { TestStreamCall } from '../support/calls.ts';
import { handlersOf } from '../support/cluster-clients.ts';
import { callBytes } from '../support/direct-calls.ts';
import { call, startHttpServer } from '../support/http-server.ts';
import { SimCluster } from '../support/sim-cluster.ts';

/** A follower that has missed a put of `k`, and hears nothing until the network heals. */
async function restarted() {
  const cluster = new SimCluster(1, ['a', 'b', 'c']);
  await cluster.bootstrap();
  await cluster.pass(1_000);
  const leader = await cluster.leader();
  const [absent, other] = cluster.others(leader) as [Member, Member];
  const name = cluster.nameOf(absent);
  cluster.crash(name);
  await cluster.put(leader, 'k', 'v');
  const cutOff = () => cluster.network.partition([absent.memberId], [leader.memberId, other.memberId]);
  cutOff();
  const member = await cluster.start(name);
  const socket = new Socket();
  const serve = vi.fn(() => member.store.get(Buffer.from('k')) !== null);
  const gate = new ClientGate(member);
  gate.pass(socket, serve);
  return { cluster, member, gate, socket, serve, cutOff };
}

const ELSEWHERE = 'there is no connection available';
const { Put } = services['etcdserverpb.KV'];

/** The text of the error that a call gets, or an empty one. */
async function errorOf<Q, R>(
  { cluster, member }: { cluster: SimCluster; member: Member },
  method: MethodDescriptor<Q, R>,
  request: Init<Q>,
): Promise<string> {
  const answer = callBytes(handlersOf(member), method.path, method.request.encode(request));
  return (await cluster.until(answer)).message;
}

test('a connection is served once the member has what it missed', async () => {
  const { cluster, serve } = await restarted();
  await cluster.pass(1_000);
  cluster.network.heal();
  await cluster.pass(1_000);
  expect(serve.mock.results).toEqual([{ type: 'return', value: true }]);
});

test('whoever is told that the gate is open is served at once', async () => {
  const { cluster, gate } = await restarted();
  const serve = vi.fn();
  gate.whenOpen(() => {
    gate.pass(new Socket(), serve);
    expect(serve).toHaveBeenCalledOnce();
  });
  await cluster.pass(1_000);
  cluster.network.heal();
  await cluster.pass(1_000);
  gate.whenOpen(serve);
  expect(serve).toHaveBeenCalledTimes(2);
});

test.each([
  ['has published its name', false, 'd'],
  ['has tried that for an election timeout', true, ''],
])('a new member serves once it %s', async (_name, hangs, name) => {
  const cluster = new SimCluster(1, ['a', 'b', 'c']);
  await cluster.bootstrap();
  await cluster.pass(6_000);
  cluster.addHost('d');
  const id = await cluster.add(await cluster.leader(), 'd');
  const member = await cluster.start('d', ['a', 'b', 'c', 'd'], { initialClusterState: 'existing' });
  const propose = member.proposeInternal.bind(member);
  vi.spyOn(member, 'proposeInternal').mockImplementation((...args) => {
    if (!hangs) member.env.setTimer(300, () => propose(...args));
  });
  const serve = vi.fn(() => member.members().find((each) => each.id === id)?.name);
  new ClientGate(member).pass(new Socket(), serve);
  await cluster.pass(2_500);
  expect(serve.mock.results).toEqual([{ type: 'return', value: name }]);
});

test('without a leader, it is served after three election timeouts', async () => {
  const { cluster, serve } = await restarted();
  await cluster.pass(2_900);
  expect(serve).not.toHaveBeenCalled();
  await cluster.pass(200);
  expect(serve).toHaveBeenCalledOnce();
});

test('but it shows no old keys until it has caught up, and from then on needs no leader for that', async () => {
  const { cluster, member, cutOff } = await restarted();
  const handlers = handlersOf(member);
  const { Range, RangeStream, Txn } = services['etcdserverpb.KV'];
  const { Watch } = services['etcdserverpb.Watch'];
  const range = { key: Buffer.from('k'), serializable: true };
  async function stream(path: string, request: Uint8Array) {
    const opened = new TestStreamCall(path, {}).open(handlers.get(path)!);
    opened.send(request);
    await cluster.pass(10);
    return opened.ended?.message ?? '';
  }
  const refusals = async () => [
    await errorOf({ cluster, member }, Range, range),
    await errorOf({ cluster, member }, Txn, { success: [{ requestRange: range }] }),
    await stream(RangeStream.path, RangeStream.request.encode(range)),
    await stream(Watch.path, Watch.request.encode({ createRequest: { key: range.key } })),
  ];
  for (const waitMs of [0, 5_000]) {
    await cluster.pass(waitMs);
    expect(await refusals()).toEqual(Array(4).fill(ELSEWHERE));
  }
  cluster.network.heal();
  await cluster.pass(1_000);
  cutOff();
  await cluster.eventually(() => member.leader === 0n);
  expect(await refusals()).toEqual(['', '', '', '']);
});

test('while it is cut off, it sends calls elsewhere, except those about itself', async () => {
  const rig = await restarted();
  const { MemberList } = services['etcdserverpb.Cluster'];
  const { Status, HashKV } = services['etcdserverpb.Maintenance'];
  await rig.cluster.pass(3_100);
  expect(await errorOf(rig, Put, { key: Buffer.from('k') })).toBe(ELSEWHERE);
  expect(await errorOf(rig, MemberList, { linearizable: true })).toBe(ELSEWHERE);
  expect(await errorOf(rig, services['etcdserverpb.Auth'].Authenticate, { name: 'root' })).toBe(ELSEWHERE);
  expect(await errorOf(rig, MemberList, {})).toBe('');
  expect(await errorOf(rig, Status, {})).toBe('');
  expect(await errorOf(rig, HashKV, {})).toBe('');
});

test('once it reaches the others, a write waits for a leader', async () => {
  const rig = await restarted();
  await rig.cluster.pass(20_000);
  rig.cluster.network.heal();
  expect(rig.member.leader).toBe(0n);
  expect(await errorOf(rig, Put, { key: Buffer.from('k') })).toBe('');
});

test('an answered write proves that it has caught up', async () => {
  const { cluster, member } = await restarted();
  vi.spyOn(member, 'confirmRead').mockImplementation(() => {});
  cluster.network.heal();
  await cluster.pass(1_000);
  expect(member.isStale).toBe(true);
  await cluster.put(member, 'k', 'w');
  expect(member.isStale).toBe(false);
});

test('a member that never catches up closes old connections, and serves after a minute', async () => {
  const { cluster, member, gate, socket, serve } = await restarted();
  vi.spyOn(member, 'confirmRead').mockImplementation((_deadlineMs, done) => done(new Error('timed out')));
  cluster.network.heal();
  await cluster.pass(59_000);
  expect(socket.destroyed).toBe(true);
  gate.pass(new Socket(), serve);
  expect(serve).not.toHaveBeenCalled();
  await cluster.pass(2_000);
  expect(serve).toHaveBeenCalledOnce();
  expect(await errorOf({ cluster, member }, Put, { key: Buffer.from('k') })).toBe(ELSEWHERE);
});

test('a member that stops meanwhile closes it', async () => {
  const { cluster, member, socket, serve } = await restarted();
  await cluster.until(member.stop());
  await cluster.pass(5_000);
  expect(socket.destroyed).toBe(true);
  expect(serve).not.toHaveBeenCalled();
});

test.each([services['etcdserverpb.Watch'].Watch, services['etcdserverpb.Lease'].LeaseKeepAlive])(
  'a $path that requires a leader is ended for good only once there has been one',
  async ({ path }) => {
    const { cluster, member, cutOff } = await restarted();
    const refusal = () =>
      new TestStreamCall(path, { hasleader: 'true' }).open(handlersOf(member).get(path)!).ended?.message;
    expect(refusal()).toBe(ELSEWHERE);
    cluster.network.heal();
    await cluster.eventually(() => !member.isStale);
    cutOff();
    await cluster.eventually(() => member.leader === 0n);
    expect(refusal()).toBe('etcdserver: no leader');
  },
);

test.each(['0', '1'])(
  'a real request waits for the cluster to form, with %s threads',
  async (threads) => {
    const urls = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
    async function start(index: number): Promise<number> {
      const server = await startHttpServer({
        name: `m${index}`,
        'listen-peer-urls': urls[index]!,
        'initial-advertise-peer-urls': urls[index]!,
        'initial-cluster': `m0=${urls[0]},m1=${urls[1]}`,
        'election-timeout': '5000',
        'transport-threads': threads,
      });
      onTestFinished(() => server.stop());
      return server.port;
    }
    const status = call(await start(0), 'maintenance/status', {});
    await start(1);
    expect(JSON.stringify(await status)).toContain('"leader":');
  },
  60_000,
);

test('v2 refuses reads while stale, and writes while stranded', async () => {
  const server = await startHttpServer({ 'enable-v2': 'true' });
  onTestFinished(() => server.stop());
  const statusOf = async (method: string) =>
    (await fetch(`http://127.0.0.1:${server.port}/v2/keys/`, { method })).status;
  expect(await statusOf('GET')).toBe(200);
  vi.spyOn(server.server.member, 'isStale', 'get').mockReturnValue(true);
  expect([await statusOf('GET'), await statusOf('HEAD')]).toEqual([503, 503]);
  expect(await statusOf('POST')).toBe(201);
  vi.spyOn(server.server.member, 'isCutOff', 'get').mockReturnValue(true);
  expect(await statusOf('POST')).toBe(503);
});

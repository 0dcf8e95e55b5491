/** What clients get from a member that has just started. */
import { Socket } from 'node:net';
import { services } from '@quorate/proto';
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

test('a connection is served once the member has what it missed', async () => {
  const { cluster, serve } = await restarted();
  await cluster.pass(1_000);
  cluster.network.heal();
  await cluster.pass(1_000);
  expect(serve.mock.results).toEqual([{ type: 'return', value: true }]);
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
  const unary = async (path: string, request: Uint8Array) =>
    (await cluster.until(callBytes(handlers, path, request))).message;
  async function stream(path: string, request: Uint8Array) {
    const opened = new TestStreamCall(path, {}).open(handlers.get(path)!);
    opened.send(request);
    await cluster.pass(10);
    return opened.ended?.message ?? '';
  }
  const refusals = async () => [
    await unary(Range.path, Range.request.encode(range)),
    await unary(Txn.path, Txn.request.encode({ success: [{ requestRange: range }] })),
    await stream(RangeStream.path, RangeStream.request.encode(range)),
    await stream(Watch.path, Watch.request.encode({ createRequest: { key: range.key } })),
  ];
  await cluster.pass(5_000);
  expect(await refusals()).toEqual(Array(4).fill('there is no connection available'));
  cluster.network.heal();
  await cluster.pass(1_000);
  cutOff();
  await cluster.eventually(() => member.leader === 0n);
  expect(await refusals()).toEqual(['', '', '', '']);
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
    expect(refusal()).toBe('there is no connection available');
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

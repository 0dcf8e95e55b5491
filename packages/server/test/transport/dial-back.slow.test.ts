/** When a peer is asked to dial back, and who may. `network.test.ts` shows that such connections work. */
import { connect } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { Connection } from '../../src/transport/connection.ts';
import { decodeFrames, encodeFrames, FrameKind, numberFrame } from '../../src/transport/frames.ts';
import { handshakeMetadata, type Identity, Path } from '../../src/transport/handshake.ts';
import type { PeerNetworkOptions } from '../../src/transport/options.ts';
import type { PeerNetwork } from '../../src/transport/peer-network.ts';
import { portOf } from '../support/http-server.ts';
import { CLUSTER_ID, loggingEnv, openPeer, until, urlOf } from '../support/peer-networks.ts';
import { TcpProxy } from '../support/tcp-proxy.ts';
import { securePeerOptions } from '../tls/support.ts';

const NOWHERE = 'http://127.0.0.1:1';
const DIALLED_BACK = 'a peer that could not be dialled has dialled back';
const TWO: Identity = { clusterId: CLUSTER_ID, memberId: 2n, serverVersion: '3.7.0' };

async function open(id: bigint, options: Partial<PeerNetworkOptions> = {}) {
  const { env, lines } = loggingEnv();
  const limits = {
    reconnectMs: 2,
    maxReconnectMs: 2,
    pingIntervalMs: 5,
    silenceMs: 60_000,
    handshakeMs: 60_000,
    ...options.limits,
  };
  const network = await openPeer(id, { env, ...options, limits });
  onTestFinished(() => network.close());
  return { network, hasReversed: () => lines.some(({ message }) => message === DIALLED_BACK) };
}

/** Member 2 has connected to member 1, which has no URL for it yet. */
async function pair(first: Partial<PeerNetworkOptions> = {}, second: Partial<PeerNetworkOptions> = {}) {
  const { network: one, hasReversed } = await open(1n, first);
  const { network: two } = await open(2n, second);
  one.setPeers(new Map([[2n, []]]));
  two.setPeers(new Map([[1n, [urlOf(one)]]]));
  await until(() => two.connectedSince(1n) !== null);
  const dial = (...urls: string[]) => one.setPeers(new Map([[2n, urls]]));
  const connected = () => until(() => one.connectedSince(2n) !== null && !one.isLogDown(2n));
  return { one, two, hasReversed, dial, connected };
}

async function proxyTo(port: number): Promise<TcpProxy> {
  const proxy = await TcpProxy.open(port);
  onTestFinished(() => proxy.close());
  return proxy;
}

test('a peer dials back when its old address swallows everything', async () => {
  const { two, dial, connected, hasReversed } = await pair({ limits: { handshakeMs: 300 } });
  const proxy = await proxyTo(portOf(two.addresses[0]!));
  proxy.faults.swallow = true;
  dial(proxy.url);
  await connected();
  expect(hasReversed()).toBe(true);
});

test('a peer that is not in its own list yet is dialled at its initial URL, and need not dial back', async () => {
  const proxy = await proxyTo(1);
  const { two, dial, connected } = await pair(
    {},
    { initialPeerUrls: [proxy.url], limits: { maxDialBacks: 0 } },
  );
  proxy.targetPort = portOf(two.addresses[0]!);
  dial(NOWHERE);
  await connected();
});

test('a peer that is heard is not said to be gone, although nothing listens at its URL', async () => {
  const { one, two, dial, connected } = await pair();
  const told: string[] = [];
  one.onPresence((_peer, presence) => told.push(presence));
  dial(NOWHERE);
  await connected();
  expect(told).toEqual(['connected']);
  await two.close();
  await until(() => told.includes('gone'));
});

test('after a reset, a peer is not said to be gone while one of its URLs still answers', async () => {
  const { network: one } = await open(1n);
  const { network: two } = await open(2n);
  two.setPeers(new Map([[1n, []]]));
  const proxy = await proxyTo(portOf(two.addresses[0]!));
  const told: string[] = [];
  one.onPresence((_peer, presence) => told.push(presence));
  one.setPeers(new Map([[2n, [proxy.url, NOWHERE]]]));
  await until(() => told.length > 0);
  proxy.resetAll();
  await until(() => told.length > 1);
  expect(told).toEqual(['connected', 'connected']);
  await proxy.close();
  await until(() => told.includes('gone'));
});

test('a peer dials back when its old address belongs to another member', async () => {
  const { dial, connected, hasReversed } = await pair();
  dial(urlOf((await open(3n)).network));
  await connected();
  expect(hasReversed()).toBe(true);
});

test('when the other side becomes the one that can dial, snapshots and then the links follow', async () => {
  const { network: one } = await open(1n, { limits: { handshakeMs: 300 } });
  const { network: two } = await open(2n);
  const [toOne, toTwo] = [await proxyTo(portOf(one.addresses[0]!)), await proxyTo(1)];
  one.setPeers(new Map([[2n, [toTwo.url]]]));
  two.setPeers(new Map([[1n, [toOne.url]]]));
  await until(() => one.connectedSince(2n) !== null);

  toOne.targetPort = 1;
  toTwo.targetPort = portOf(two.addresses[0]!);
  let isDelivered = false;
  const send = () => one.sendSnapshot(2n, Buffer.from('s'), { next: (done) => done(null, null), close() {} });
  two.onSnapshot((_from, _message, _content, done) => done(null));
  one.onReport(({ what }) => {
    if (what === 'snapshot-failed') send();
    isDelivered ||= what === 'snapshot-ok';
  });
  send();
  await until(() => isDelivered);

  two.setPeers(new Map([[1n, [NOWHERE]]]));
  expect(two.connectedSince(1n)).toBeNull();
  await until(() => one.connectedSince(2n) !== null && two.connectedSince(1n) !== null);
});

test('every URL is tried first', async () => {
  const { two, dial, connected, hasReversed } = await pair();
  dial(NOWHERE, urlOf(two));
  await connected();
  expect(hasReversed()).toBe(false);
});

test.each([
  ['does not offer it, as older ones', async () => ({ limits: { maxDialBacks: 0 } })],
  ['has been silent since the dials began to fail', async () => ({ limits: { pingIntervalMs: 60_000 } })],
  ['has TLS, and reaches this member without', securePeerOptions],
])('a peer is not asked if it %s', async (_, options) => {
  const { one, dial } = await pair({}, await options());
  const deadEnd = await proxyTo(1);
  dial(deadEnd.url);
  await until(() => deadEnd.dialledCount > 10);
  expect(one.connectedSince(2n)).toBeNull();
});

/** @returns the status line of the answer to a dial-back, or null if the connection is closed */
function dialBack(to: PeerNetwork, own: Identity, path: string = Path.dialBack): Promise<string | null> {
  const socket = connect(portOf(to.addresses[0]!), '127.0.0.1');
  onTestFinished(() => void socket.destroy());
  const headers = [...handshakeMetadata(own, to.memberId)].map(([name, value]) => `${name}: ${value}\r\n`);
  socket.write(`CONNECT ${path} HTTP/1.1\r\nHost: peer\r\n${headers.join('')}\r\n`);
  return new Promise((resolve) => {
    socket.on('data', (bytes) => resolve(bytes.toString().split('\r\n')[0]!));
    socket.on('error', () => {}).on('close', () => resolve(null));
  });
}

/** Member 2 offers to dial back, but leaves that to the test. Resolves when it has been asked repeatedly. */
async function askingMember(urlOfTwo: string): Promise<PeerNetwork> {
  const { network: one } = await open(1n);
  one.setPeers(new Map([2n, 3n].map((id) => [id, [urlOfTwo]])));
  let requests = 0;
  const control = new Connection(urlOf(one), { maxMessageBytes: 1_000 });
  onTestFinished(() => control.destroy());
  const stream = control.stream(Path.messages, handshakeMetadata(TWO, 1n, 'control', true), {
    onMessage(message) {
      requests += decodeFrames(message).filter(({ kind }) => kind === FrameKind.dialBack).length;
    },
    onEnd() {},
  });
  await until(() => {
    stream.write(encodeFrames([numberFrame(FrameKind.ping, 1)]));
    return requests > 20;
  });
  return one;
}

test('only the connections that were asked for are taken, and only from that peer', async () => {
  const one = await askingMember(NOWHERE);
  expect(await dialBack(one, { ...TWO, memberId: 3n })).toBeNull();
  expect(await dialBack(one, { ...TWO, clusterId: 0xc2n })).toBeNull();
  expect(await dialBack(one, TWO, '/other')).toBeNull();
  expect(await dialBack(one, TWO)).toBe('HTTP/1.1 200 OK');
  expect(await dialBack(one, TWO)).toBe('HTTP/1.1 200 OK');
  expect(await dialBack(one, TWO)).toBeNull();
});

test('none is taken for a link that has stopped waiting', async () => {
  const one = await askingMember(NOWHERE);
  one.setPeers(new Map([[2n, []]]));
  expect(await dialBack(one, TWO)).toBeNull();
});

test('a plain connection does not replace one with TLS', async () => {
  expect(await dialBack(await askingMember('https://127.0.0.1:1'), TWO)).toBeNull();
});

test('a member makes only a few attempts at a time, and ends them when it closes', async () => {
  const { one, two, dial } = await pair();
  const proxy = await proxyTo(portOf(one.addresses[0]!));
  two.setPeers(new Map([[1n, [proxy.url]]]));
  await until(() => two.connectedSince(1n) !== null && !two.isLogDown(1n));
  const silent = await proxyTo(1);
  silent.faults.swallow = true;
  proxy.targetPort = silent.port;
  dial(NOWHERE);
  await until(() => silent.dialled.size >= 3);
  await new Promise((resolve) => setTimeout(resolve, 50));
  expect(silent.dialled.size).toBe(3);
  await two.close();
  await until(() => silent.dialled.size === 0);
});

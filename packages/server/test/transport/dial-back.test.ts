/** When a peer is asked to dial back, and who may. `network.test.ts` shows that such connections work. */
import { connect } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { Connection } from '../../src/transport/connection.ts';
import { decodeFrames, FrameKind } from '../../src/transport/frames.ts';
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

test('a peer dials back when its old address belongs to another member', async () => {
  const { dial, connected, hasReversed } = await pair();
  dial(urlOf((await open(3n)).network));
  await connected();
  expect(hasReversed()).toBe(true);
});

test('every URL is tried first', async () => {
  const { two, dial, connected, hasReversed } = await pair();
  dial(NOWHERE, urlOf(two));
  await connected();
  expect(hasReversed()).toBe(false);
});

test.each([
  ['does not offer it, as older ones', async () => ({ limits: { maxDialBacks: 0 } })],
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

test('only the connections that were asked for are taken, and only from that peer', async () => {
  const { network: one } = await open(1n);
  one.setPeers(new Map([2n, 3n].map((id) => [id, [NOWHERE]])));
  expect(await dialBack(one, TWO)).toBeNull();

  let requests = 0;
  const control = new Connection(urlOf(one), { maxMessageBytes: 1_000 });
  onTestFinished(() => control.destroy());
  control.stream(Path.messages, handshakeMetadata(TWO, 1n, 'control', true), {
    onMessage(message) {
      requests += decodeFrames(message).filter(({ kind }) => kind === FrameKind.dialBack).length;
    },
    onEnd() {},
  });
  await until(() => requests === 2);
  expect(await dialBack(one, { ...TWO, memberId: 3n })).toBeNull();
  expect(await dialBack(one, { ...TWO, clusterId: 0xc2n })).toBeNull();
  expect(await dialBack(one, TWO, '/other')).toBeNull();
  expect(await dialBack(one, TWO)).toBe('HTTP/1.1 200 OK');
  expect(await dialBack(one, TWO)).toBe('HTTP/1.1 200 OK');
  expect(await dialBack(one, TWO)).toBeNull();
});

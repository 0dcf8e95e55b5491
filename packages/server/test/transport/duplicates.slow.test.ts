/** A second process with a member's id, as when a copy of its data folder is started. */
import { expect, onTestFinished, test } from 'vitest';
import type { PeerLimits } from '../../src/transport/options.ts';
import type { PeerNetwork } from '../../src/transport/peer-network.ts';
import { portOf } from '../support/http-server.ts';
import { loggingEnv, openPeer, until, urlOf } from '../support/peer-networks.ts';
import { TcpProxy } from '../support/tcp-proxy.ts';

const NOWHERE = 'http://127.0.0.1:1';
const QUICK = {
  reconnectMs: 2,
  maxReconnectMs: 2,
  pingIntervalMs: 5,
  silenceMs: 60_000,
  handshakeMs: 60_000,
};

async function start(id: bigint, limits: Partial<PeerLimits> = {}) {
  const { env, lines } = loggingEnv();
  const network = await openPeer(id, { env, limits: { ...QUICK, ...limits } });
  onTestFinished(() => network.close());
  const logged = (code: string) => lines.filter(({ fields }) => fields.code === code);
  return { network, lines, logged };
}

/** Member 1, which dials member 2 through a proxy, and a way to start processes of member 2. */
async function cluster() {
  const one = await start(1n);
  const proxy = await TcpProxy.open(1);
  onTestFinished(() => proxy.close());
  one.network.setPeers(new Map([[2n, [proxy.url]]]));
  const heard = new Set<string>();
  one.network.onMessage((_from, message) => heard.add(Buffer.from(message).toString()));
  const startTwo = async (where: 'at its URL' | 'elsewhere', limits: Partial<PeerLimits> = {}) => {
    const two = await start(2n, limits);
    if (where === 'at its URL') proxy.targetPort = portOf(two.network.addresses[0]!);
    two.network.setPeers(new Map([[1n, [urlOf(one.network)]]]));
    return two;
  };
  const isLinked = () => one.network.connectedSince(2n) !== null;
  const getsThrough = (from: PeerNetwork, text: string) =>
    until(() => {
      from.send(1n, Buffer.from(text), 'vote');
      return heard.has(text);
    });
  return { one, proxy, startTwo, isLinked, getsThrough };
}

/** Waits for `count` further failed attempts of `network` to connect to member 1, or for a success. */
async function attempts(network: PeerNetwork, count: number): Promise<'refused' | 'connected'> {
  let drops = 0;
  network.onReport(() => drops++);
  await until(() => {
    network.send(1n, Buffer.from('copy'), 'vote');
    return drops >= count || network.connectedSince(1n) !== null;
  });
  return network.connectedSince(1n) === null ? 'refused' : 'connected';
}

test('a copy is refused and told why, and the member keeps its streams', async () => {
  const { one, startTwo, isLinked, getsThrough } = await cluster();
  const member = await startTwo('at its URL', { maxDialBacks: 0 });
  await until(() => isLinked() && member.network.connectedSince(1n) !== null);
  const connectedSince = member.network.connectedSince(1n);

  const copy = await startTwo('elsewhere');
  await until(() => copy.logged('PEER_DUPLICATE').some(({ level }) => level === 'error'));
  expect(one.logged('PEER_DUPLICATE')[0]?.fields).toMatchObject({
    'remote-address': expect.stringContaining('127.0.0.1'),
    reason: expect.stringContaining('two processes have run as member 2'),
  });
  await getsThrough(member.network, 'member');
  expect(member.network.connectedSince(1n)).toBe(connectedSince);
});

test('a copy does not stand in while the member restarts', async () => {
  const { one, startTwo, isLinked, getsThrough } = await cluster();
  const member = await startTwo('at its URL', { maxDialBacks: 0 });
  await until(isLinked);
  const copy = await startTwo('elsewhere');
  await until(() => one.logged('PEER_DUPLICATE').length > 0);

  await member.network.close();
  await until(() => !isLinked());
  expect(await attempts(copy.network, 30)).toBe('refused');
  await getsThrough((await startTwo('at its URL')).network, 'restarted');
});

test('a member is let in once a copy that has dialled back is stopped', async () => {
  const { one, startTwo, isLinked, getsThrough } = await cluster();
  one.network.setPeers(new Map([[2n, [NOWHERE]]]));
  const copy = await startTwo('elsewhere');
  await until(isLinked);
  const member = await startTwo('at its URL');
  await until(() => one.logged('PEER_DUPLICATE').length > 0);

  await copy.network.close();
  await getsThrough(member.network, 'member');
});

test('a successor waits for a connection that died unnoticed, and is then let in without a backoff', async () => {
  const { one, proxy, startTwo, isLinked, getsThrough } = await cluster();
  const former = await startTwo('at its URL', { maxDialBacks: 0 });
  await until(isLinked);
  proxy.faults.swallow = true;
  await former.network.close();

  const successor = await startTwo('elsewhere', { reconnectMs: 600_000, maxReconnectMs: 600_000 });
  await until(() => successor.logged('PEER_BUSY').length > 0);
  one.network.setPeers(new Map([[2n, [urlOf(successor.network)]]]));
  await getsThrough(successor.network, 'successor');
  expect(one.logged('PEER_DUPLICATE')).toEqual([]);
});

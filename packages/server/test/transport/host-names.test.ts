/** Peers that are dialled by name. */
import { SimEnv } from '@quorate/testing';
import { expect, onTestFinished, test } from 'vitest';
import { PeerError } from '../../src/transport/errors.ts';
import { HostResolver } from '../../src/transport/host-resolver.ts';
import { peerLimits } from '../../src/transport/options.ts';
import { OutgoingStream } from '../../src/transport/outgoing-stream.ts';
import { ThrottledLog } from '../../src/transport/throttled-log.ts';
import { PeerTraffic } from '../../src/transport/traffic.ts';
import { CLUSTER_ID, openPeer, until, urlOf } from '../support/peer-networks.ts';

test('a slow look-up does not use up the time for the handshake, and is not repeated', async () => {
  const two = await openPeer(2n);
  onTestFinished(() => two.close());
  two.setPeers(new Map([[1n, ['http://127.0.0.1:1']]]));
  const env = new SimEnv();
  const limits = peerLimits(1_000);
  const lookupMs = 2 * limits.handshakeMs;
  const context = {
    env,
    own: { clusterId: CLUSTER_ID, memberId: 1n, serverVersion: '3.7.0', peerUrls: () => [] },
    to: 2n,
    limits,
    logger: new ThrottledLog(env, 0),
    resolver: new HostResolver((_host, done) => {
      env.setTimer(lookupMs, () => done(null, [{ address: '127.0.0.1', family: 4 }]));
    }),
    tls: null,
    snapshotBytesPerSec: Number.POSITIVE_INFINITY,
    traffic: new PeerTraffic(),
  };
  const events: string[] = [];
  // Only the resolver above knows this name.
  const stream = new OutgoingStream(context, urlOf(two).replace('127.0.0.1', 'two.invalid'), 'log', {
    onOpen: () => events.push('open'),
    onFrame() {},
    onRoom() {},
    onEnd: (error) => events.push(error.message),
  });
  onTestFinished(() => stream.end(new PeerError('PEER_CLOSED', 'the test is over')));
  env.advance(lookupMs);
  await until(() => events.length > 0);
  expect(events).toEqual(['open']);
});

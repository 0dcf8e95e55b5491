import type { Socket } from 'node:net';
import { expect, test } from 'vitest';
import { identifyPeer } from './peer.ts';

test.each([
  ['10.0.0.1', '10.0.0.1:7'],
  ['::ffff:10.0.0.1', '10.0.0.1:7'],
  ['::ffff:1', '[::ffff:1]:7'],
  [undefined, 'local'],
])('a caller from %s is known as %s', (remoteAddress, address) => {
  expect(identifyPeer({ remoteAddress, remotePort: 7 } as Socket).address).toBe(address);
});

test.each([
  ['ann', 'ann'],
  [['Users', 'ann'], 'ann'],
  [undefined, ''],
])('a certificate with the common name %j stands for "%s"', (CN, commonName) => {
  const socket = { encrypted: true, authorized: true, getPeerCertificate: () => ({ subject: { CN } }) };
  expect(identifyPeer(socket as unknown as Socket).commonName).toBe(commonName);
});

import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createSecureServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TestCertificate } from '@quorate/testing';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { connect } from '../src/index.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorate-server-name-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const authority = TestCertificate.authority(folder, 'ca');

test.each([
  ['IP:127.0.0.1', {}, 'ip-address.invalid', true],
  ['IP:127.0.0.2,DNS:ip-address.invalid', {}, 'ip-address.invalid', false],
  ['IP:127.0.0.2', { serverName: '127.0.0.2' }, 'ip-address.invalid', true],
  ['DNS:member.test', { serverName: 'member.test' }, 'member.test', true],
  ['IP:127.0.0.1', { serverName: 'member.test' }, 'member.test', false],
  ['DNS:*.test', { serverName: 'member.test' }, 'member.test', true],
  ['DNS:*.test', { serverName: 'a.member.test' }, 'a.member.test', false],
  ['DNS:*.test', { serverName: 'member.other' }, 'member.other', false],
  ['DNS:*.invalid', {}, 'ip-address.invalid', false],
  ['DNS:m*.etcd.test', { serverName: 'member.etcd.test' }, 'member.etcd.test', false],
  ['DNS:member.test.', { serverName: 'member.test.' }, 'member.test.', true],
  // The common name is `server`.
  ['', { serverName: 'server' }, 'server', false],
  ['IP:127.0.0.1', { serverName: 'server' }, 'server', false],
])('a certificate for %s with options %j: sends %s, connects: %s', async (names, tls, sent, connects) => {
  const { cert, key } = authority.issue('server', { names });
  const seen = new Set<string>();
  const server = createSecureServer({
    cert,
    key,
    SNICallback(name, done) {
      seen.add(name);
      done(null);
    },
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  await using client = connect({ endpoints: url, tls: { ca: Buffer.from(authority.cert), ...tls } });
  onTestFinished(() => void server.close());
  const settled = new Promise((resolve) =>
    client.onConnectionChange(({ state }) => state !== 'connecting' && resolve(state)),
  );
  expect(await settled).toBe(connects ? 'connected' : 'failed');
  expect([...seen]).toEqual([sent]);
});

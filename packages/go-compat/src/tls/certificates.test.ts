import { createPrivateKey, X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { DetailedPeerCertificate } from 'node:tls';
import { TestCertificate } from '@quorate/testing';
import { afterAll, expect, test } from 'vitest';
import { coversHost, encodePem, parseBundle, parseKeyPair, signedChain } from '../tls.ts';
import { withoutEnd } from './certificates.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorate-names-'));
afterAll(() => rmSync(folder, { recursive: true }));
const names = 'DNS:*.etcd,DNS:*.example.test,DNS:a*.partial,DNS:*';
const ca = TestCertificate.authority(folder, 'ca');
const member = ca.issue('m', { names });
const certificate = new X509Certificate(member.cert);

test.each([
  ['etcd-0.etcd', true],
  ['ETCD-0.Etcd.', true],
  ['etcd_0.example.test', true],
  ['etcd', false],
  ['.etcd', false],
  ['a.b.etcd', false],
  ['a.etcd.other', false],
  ['ab.partial', false],
])('a wildcard stands for exactly one whole label: %s is covered: %s', (host, isCovered) => {
  expect(coversHost(certificate, host)).toBe(isCovered);
});

test('only an IPv6 address can have a zone', () => {
  const addresses = new X509Certificate(ca.issue('ip', { names: 'IP:127.0.0.1,IP:fe80::1' }).cert);
  const hosts = ['127.0.0.1', '127.0.0.1%eth0', 'fe80::1', 'fe80::1%br_lan', 'fe80::2%eth0'];
  expect(hosts.filter((host) => coversHost(addresses, host))).toEqual([
    '127.0.0.1',
    'fe80::1',
    'fe80::1%br_lan',
  ]);
});

const other = TestCertificate.authority(folder, 'other');
const subjectsIn = (bundle: string) => parseBundle(Buffer.from(bundle)).map(({ subject }) => subject);

test('a CA that is commented out is not trusted', () => {
  expect(subjectsIn(ca.cert + other.cert.replaceAll(/^/gm, '# '))).toEqual(['CN=ca']);
});

test.each([
  ['a byte order mark', `\ufeff${ca.cert}${other.cert}`],
  ['no line break between its blocks', ca.cert.trim() + other.cert],
  ['indentation', (ca.cert + other.cert).replaceAll(/^/gm, '  ')],
  [
    'a certificate of one CA from the other',
    ca.cert + ca.issue('other', { isCa: true, key: other.key }).cert,
  ],
])('a bundle may have %s', (_what, bundle) => {
  expect(subjectsIn(bundle)).toEqual(['CN=ca', 'CN=other']);
});

test.each([
  [[0, 0, 1], []],
  [[1, 2, 9], []],
  [
    [0, 2, 3, 2],
    [1, 2, 3],
  ],
])('where item i follows from item %j[i], those without an end are %j', (issuers, expected) => {
  const items = issuers.map((issuer, id) => ({
    id,
    checkIssued: (other: { id: number }) => other.id === issuer,
  }));
  expect(withoutEnd(items).map(({ id }) => id)).toEqual(expected);
});

const labelled = (type: 'pkcs8' | 'sec1', label: string) =>
  encodePem(createPrivateKey(member.key).export({ type, format: 'der' }), label);

test.each([
  ['blank lines', member.cert.replaceAll('\n', '\n\n'), member.key.replaceAll('\n', '\n\n')],
  ['PKCS #8 under the label of RSA', member.cert, labelled('pkcs8', 'RSA PRIVATE KEY')],
  ['SEC 1 under an unknown label', member.cert, labelled('sec1', 'ECDSA PRIVATE KEY')],
])('a key pair with %s loads, as in Go', (_what, cert, key) => {
  expect(parseKeyPair(Buffer.from(cert), Buffer.from(key)).key.toString()).toBe(member.key);
});

test.each([
  [0, 3],
  [-2, undefined],
  [11, undefined],
])(
  'on day %i, the chain through an intermediate that is valid for ten days has the length %s',
  (day, length) => {
    const intermediate = ca.issue('intermediate', { isCa: true, days: [-1, 10] });
    const rawOf = ({ cert }: TestCertificate) => new X509Certificate(cert).raw;
    const peer = { raw: rawOf(intermediate.issue('leaf')), issuerCertificate: { raw: rawOf(intermediate) } };
    const nowMs = Date.now() + day * 86_400_000;
    const chain = signedChain(peer as DetailedPeerCertificate, [new X509Certificate(ca.cert)], nowMs);
    expect(chain?.length).toBe(length);
  },
);

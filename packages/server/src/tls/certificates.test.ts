import { X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TestCertificate } from '@quorate/testing';
import { afterAll, expect, test } from 'vitest';
import { coversHost } from './certificates.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorate-names-'));
afterAll(() => rmSync(folder, { recursive: true }));
const names = 'DNS:*.etcd,DNS:*.example.test,DNS:a*.partial,DNS:*';
const certificate = new X509Certificate(TestCertificate.authority(folder, 'ca').issue('m', { names }).cert);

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

import { X509Certificate } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { TestCertificate } from '@quorate/testing';
import { afterAll, expect, test } from 'vitest';
import { dialOptions } from './dial.ts';

const folder = mkdtempSync(join(tmpdir(), 'quorate-dial-'));
afterAll(() => rmSync(folder, { recursive: true }));
const root = TestCertificate.authority(folder, 'root');
const peer = new X509Certificate(root.issue('member').cert).toLegacyObject();

test('the issuer is found among several trusted certificates', () => {
  const { checkServerIdentity } = dialOptions({ ca: Buffer.from(root.issue('no CA').cert + root.cert) });
  expect(checkServerIdentity('localhost', peer)).toBeUndefined();
});

test('a check that cannot be made refuses the server, and does not throw', () => {
  expect(dialOptions({}).checkServerIdentity('local\0host', peer)).toBeInstanceOf(Error);
});

test.each([new Uint8Array(), ''])("an empty CA (%j) does not stand for Node's own", (ca) => {
  expect(() => dialOptions({ ca: ca as Uint8Array })).toThrow('no PEM certificate');
});

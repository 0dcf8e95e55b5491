import { generateKeyPairSync } from 'node:crypto';
import { expect, test } from 'vitest';
import { parseCertificates } from './certificates.ts';
import { parsePrivateKey, parsePublicKey } from './keys.ts';

const { privateKey, publicKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
const pem = String(privateKey.export({ type: 'pkcs8', format: 'pem' }));
const encrypted = (type: 'pkcs8' | 'sec1') =>
  privateKey.export({ type, format: 'pem', cipher: 'aes-128-cbc', passphrase: 'secret' });

test.each([
  ['empty', '', 'the file is empty'],
  ['a line end alone', '\n', 'the file is empty'],
  ['still base64-encoded', btoa(pem), 'not base64-encoded'],
  ['in UTF-16', Buffer.from(pem, 'utf16le'), 'must be PEM in UTF-8'],
])('a key or certificate file that is %s is refused with the cause', (_what, content, cause) => {
  for (const parse of [parsePrivateKey, parsePublicKey, parseCertificates])
    expect(() => parse(Buffer.from(content))).toThrow(cause);
});

test.each([
  ['a public key', publicKey.export({ type: 'spki', format: 'pem' }), 'a block labelled PUBLIC KEY'],
  ['encrypted', encrypted('pkcs8'), 'remove its passphrase'],
  ['encrypted in the older way', encrypted('sec1'), 'remove its passphrase'],
  ['cut short', pem.slice(0, 100), 'block is truncated'],
  ['without its first line', pem.replace(/\n.*/, ''), 'block is damaged'],
])('so is a private key that is %s', (_what, content, cause) => {
  expect(() => parsePrivateKey(Buffer.from(content))).toThrow(cause);
});

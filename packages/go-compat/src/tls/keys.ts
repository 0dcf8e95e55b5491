/**
 * Keys in PEM files. Go tries every format, whatever the label says, so its programs often write a wrong one.
 */
import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import { decodePem, notFoundIn } from './pem.ts';

/** @throws Error if the file holds none */
export function parsePrivateKey(file: Buffer): KeyObject {
  const formats = (['pkcs8', 'pkcs1', 'sec1'] as const).map(
    (type) => (key: Buffer) => createPrivateKey({ key, format: 'der', type }),
  );
  return parseKey(file, 'PRIVATE', createPrivateKey, formats);
}

/** Also takes the key of a certificate. @throws Error if the file holds none */
export function parsePublicKey(file: Buffer): KeyObject {
  const formats = (['spki', 'pkcs1'] as const).map(
    (type) => (key: Buffer) => createPublicKey({ key, format: 'der', type }),
  );
  return parseKey(file, 'PUBLIC', createPublicKey, formats);
}

type Parse = (bytes: Buffer) => KeyObject;

function parseKey(file: Buffer, kind: string, byLabel: Parse, formats: readonly Parse[]): KeyObject {
  try {
    return byLabel(file);
  } catch (error) {
    const text = file.toString('latin1');
    const label = new RegExp(`-----BEGIN ((?:\\w+ )?${kind} KEY)-----`).exec(text)?.[1];
    const name = `${kind.toLowerCase()} key`;
    if (label === undefined) throw notFoundIn(file, name);
    if (/^ENCRYPTED/.test(label) || text.includes('Proc-Type: 4,ENCRYPTED'))
      throw new Error(`the ${name} is encrypted: remove its passphrase with "openssl pkey"`);
    const [der] = decodePem(file, label);
    if (der === undefined) throw notFoundIn(file, name);
    for (const parse of formats) {
      try {
        return parse(der);
      } catch {
        // It may be in the next format.
      }
    }
    throw new Error(`the ${label} block is damaged, or in a format that TLS does not use`, { cause: error });
  }
}

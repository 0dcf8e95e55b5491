/**
 * Keys in PEM files. Go tries every format, whatever the label says, so its programs often write a wrong one.
 */
import { createPrivateKey, createPublicKey, type KeyObject } from 'node:crypto';
import { decodePem } from './pem.ts';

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
    const label = new RegExp(`-----BEGIN ((?:\\w+ )?${kind} KEY)-----`).exec(file.toString('latin1'))?.[1];
    const [der] = label === undefined ? [] : decodePem(file, label);
    for (const parse of formats) {
      try {
        if (der !== undefined) return parse(der);
      } catch {
        // The first error says most.
      }
    }
    throw error;
  }
}

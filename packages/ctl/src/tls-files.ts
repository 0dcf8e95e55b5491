/** Reads and validates the certificate and key files named by flags, with etcdctl's error messages. */
import type { KeyObject, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { parseCertificates, parsePrivateKey } from '@quorate/proto/tls';
import { badArgs, systemErrorText } from './exit.ts';

export interface TlsPaths {
  /** Empty: none. */
  readonly cert: string;
  readonly key: string;
  readonly cacert: string;
}

export interface TlsFiles {
  readonly cert?: Uint8Array;
  readonly key?: Uint8Array;
  readonly ca?: Uint8Array;
  /** Whether `cert` has expired. */
  readonly isExpired?: boolean;
}

/** @throws CommandError if a file is unreadable or malformed, or the key does not match the certificate */
export function readTlsFiles({ cert, key, cacert }: TlsPaths): TlsFiles {
  if ((cert === '') !== (key === ''))
    throw badArgs(`KeyFile and CertFile must both be present[key: ${key}, cert: ${cert}]`);
  const ca = cacert === '' ? undefined : read(cacert);
  if (ca !== undefined) certificateIn(ca, cacert);
  if (cert === '') return ca === undefined ? {} : { ca };
  const pair = { cert: read(cert), key: read(key) };
  const certificate = certificateIn(pair.cert, cert);
  if (!certificate.checkPrivateKey(privateKeyIn(pair.key, key)))
    throw badArgs('tls: private key does not match public key');
  return { ...pair, ...(ca && { ca }), isExpired: certificate.validToDate.getTime() < Date.now() };
}

function read(path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    throw badArgs(systemErrorText(error) ?? String(error));
  }
}

function certificateIn(bytes: Buffer, path: string): X509Certificate {
  try {
    return parseCertificates(bytes)[0]!;
  } catch {
    throw badArgs(`tls: failed to find a certificate in ${path}`);
  }
}

function privateKeyIn(bytes: Buffer, path: string): KeyObject {
  try {
    return parsePrivateKey(bytes);
  } catch {
    throw badArgs(`tls: failed to find an unencrypted private key in ${path}`);
  }
}

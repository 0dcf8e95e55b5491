/** Reads and validates the certificate and key files that flags and variables name. */
import { readFileSync } from 'node:fs';
import type { ConnectOptions } from '@quorate/client/core';
import { parseCertificates, parsePrivateKey } from '@quorate/go-compat/tls';
import { badArgs, systemErrorText } from '../exit.ts';
import type { Io } from '../io/io.ts';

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
  if (ca !== undefined) parsed(ca, cacert, parseCertificates);
  if (cert === '') return ca === undefined ? {} : { ca };
  const pair = { cert: read(cert), key: read(key) };
  const certificate = parsed(pair.cert, cert, parseCertificates)[0]!;
  if (!certificate.checkPrivateKey(parsed(pair.key, key, parsePrivateKey)))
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

function parsed<T>(bytes: Buffer, path: string, parse: (bytes: Buffer) => T): T {
  try {
    return parse(bytes);
  } catch (error) {
    throw badArgs(`tls: ${path}: ${(error as Error).message}`);
  }
}

/**
 * Node's authorities and those in `SSL_CERT_FILE`; null without that variable. Reading them takes tens of
 * milliseconds, so callers ask only when TLS is on.
 */
function authoritiesWithCertFile({ env, stderr }: Io): string[] | null {
  const path = env.SSL_CERT_FILE;
  if (!path) return null;
  try {
    const named = parsed(read(path), path, parseCertificates).map(String);
    return [...process.getBuiltinModule('node:tls').getCACertificates(), ...named];
  } catch (error) {
    // As in Go, the other authorities still count.
    stderr(`Warning: SSL_CERT_FILE is ignored: ${(error as Error).message}\n`);
    return null;
  }
}

/** Lets `SSL_CERT_FILE` stand in for a missing `--cacert`, without turning TLS on. */
export function withCertFile(io: Io, options: ConnectOptions): ConnectOptions {
  const { tls, endpoints } = options;
  const usesTls = tls !== undefined || [endpoints].flat().every((url) => /^(https|unixs):/i.test(url));
  const trusted = usesTls && tls?.ca === undefined ? authoritiesWithCertFile(io) : null;
  return trusted === null ? options : { ...options, tls: { ...tls, ca: Buffer.from(trusted.join('\n')) } };
}

/** Makes all HTTPS requests of this process that name no authority trust `SSL_CERT_FILE` too. */
export function trustCertFile(io: Io): void {
  const trusted = authoritiesWithCertFile(io);
  if (trusted !== null) process.getBuiltinModule('node:tls').setDefaultCACertificates(trusted);
}

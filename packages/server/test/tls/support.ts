/** A CA, servers that use it, and callers. Whatever a test starts here is closed when that test ends. */
import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ConnectionOptions, connect, type TLSSocket } from 'node:tls';
import { TestCertificate } from '@quorate/testing';
import { nodeDisk } from '@quorate/wal';
import { afterAll, onTestFinished } from 'vitest';
import { resolveConfig, type ServerConfig } from '../../src/config/config.ts';
import { type FlagName, findFlag } from '../../src/config/flags.ts';
import { parseValue, Settings } from '../../src/config/settings.ts';
import { parseUrl } from '../../src/config/urls.ts';
import type { Env } from '../../src/env.ts';
import { nodeWorld } from '../../src/node/world.ts';
import { startServer } from '../../src/server.ts';
import { RELOAD_INTERVAL_MS } from '../../src/tls/credentials.ts';
import { openTlsEndpoint } from '../../src/tls/endpoint.ts';
import { portOf } from '../support/http-server.ts';
import { loggingEnv } from '../support/peer-networks.ts';

export type Flags = Partial<Record<FlagName, string>>;

export const folder = mkdtempSync(join(tmpdir(), 'quorate-tls-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

export const ca = TestCertificate.authority(folder, 'ca', { serial: '01' });
export const own = ca.issue('member');
export const HTTP = 'http://127.0.0.1:0';
export const HTTPS = 'https://127.0.0.1:0';

let paths = 0;
export const newPath = (): string => join(folder, `file-${paths++}`);

/** Writes or replaces a file atomically. @returns its path */
export function save(content: string | Buffer, path = newPath()): string {
  writeFileSync(`${path}.new`, content);
  renameSync(`${path}.new`, path);
  return path;
}

/** Mutual TLS for clients and for peers, from the same files. */
export function mutualTls(certFile = own.certFile, keyFile = own.keyFile, caFile = ca.certFile): Flags {
  return {
    'cert-file': certFile,
    'key-file': keyFile,
    'trusted-ca-file': caFile,
    'peer-cert-file': certFile,
    'peer-key-file': keyFile,
    'peer-trusted-ca-file': caFile,
  };
}

export function configOf(flags: Flags): ServerConfig {
  const texts = {
    'data-dir': newPath(),
    'listen-client-urls': HTTPS,
    'advertise-client-urls': 'https://127.0.0.1:1',
    'listen-peer-urls': HTTPS,
    'listen-metrics-urls': HTTP,
    ...flags,
  };
  const given = Object.entries(texts).map(
    ([name, text]) => [name, parseValue(findFlag(name)!, text)] as const,
  );
  return resolveConfig(new Settings(new Map(given)));
}

/** What makes `openPeer` use mutual TLS. */
export async function securePeerOptions() {
  const tls = await openTlsEndpoint(configOf(mutualTls()).tls.peer!, {
    env: loggingEnv().env,
    disk: nodeDisk,
  });
  onTestFinished(() => tls.close());
  return { tls, listenUrls: [parseUrl(HTTPS)] };
}

/** An environment that polls files quickly, and whose wall clock a test can move. */
export function hurriedEnv() {
  const { env: real, lines } = loggingEnv();
  const clock = { offsetMs: 0, polls: 0 };
  const env: Env = {
    ...real,
    wallMs: () => real.wallMs() + clock.offsetMs,
    setTimer(delayMs, callback) {
      if (delayMs !== RELOAD_INTERVAL_MS) return real.setTimer(delayMs, callback);
      clock.polls++;
      return real.setTimer(5, callback);
    },
  };
  return { env, lines, clock };
}

export async function serve(flags: Flags) {
  const { env, lines } = loggingEnv();
  const server = await startServer(configOf(flags), nodeWorld(env.log));
  onTestFinished(() => server.stop());
  const peerAddresses = lines.find(({ message }) => message === 'listening for peers')!.fields
    .addresses as string[];
  return { server, lines, address: server.addresses[0]!, peerAddresses };
}

/** @param address `127.0.0.1:PORT`, or the path of a socket */
export function dial(
  address: string,
  caller: { cert: string; key: string } | null,
  options: ConnectionOptions = {},
): TLSSocket {
  const socket = connect({
    ...(address.startsWith('/') ? { path: address } : { host: '127.0.0.1', port: portOf(address) }),
    ...(caller === null ? {} : { cert: caller.cert, key: caller.key }),
    ca: ca.cert,
    ...options,
  });
  socket.on('error', () => socket.destroy());
  onTestFinished(() => void socket.destroy());
  return socket;
}

/** Whether the server sends any application data. Every kind of listener answers the preface of HTTP/2. */
export function isServed(socket: Socket): Promise<boolean> {
  socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0');
  return new Promise((resolve) => {
    socket.on('data', () => resolve(true));
    socket.on('close', () => resolve(false));
  });
}

/** Sends a request and returns all that arrives until the connection closes. */
export function exchange(socket: Socket, request: string | Buffer): Promise<string> {
  let received = '';
  socket.on('error', () => {});
  socket.on('data', (bytes) => {
    received += bytes;
  });
  socket.write(request);
  return new Promise((resolve) => socket.on('close', () => resolve(received)));
}

/**
 * Opens the listeners for a list of URLs. Every port of a member is opened here, so none can miss a check.
 */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { createServer, type Server, type Socket } from 'node:net';
import { dirname } from 'node:path';
import type { GrpcServer, ListenOptions } from '@quorate/grpc-server';
import { ConfigError } from '../config/errors.ts';
import { type EndpointUrl, isSecure } from '../config/urls.ts';
import type { TlsEndpoint } from './endpoint.ts';
import { firstAddress } from './first-address.ts';
import { admitsPeer } from './node/descriptor-reserve.ts';
import { removeStaleSocket } from './socket-file.ts';

/** What a listener accepts. */
export type Security = 'plain' | 'tls' | 'either';

export interface ConnectionTaker {
  /** Takes a new, paused TCP connection: either to `serveConnection` in another thread, or to `serveHere`. */
  take(socket: Socket, security: Security, serveHere: (socket: Socket) => void): void;
}

export interface ListenerOptions {
  readonly reusePort?: boolean | undefined;
  readonly taker?: ConnectionTaker | null;
  /** Whether the process can afford the file descriptor of a new connection. Default: `admitsPeer`. */
  readonly admits?: () => boolean;
  /** May hold an admitted connection back. */
  readonly gate?: { pass(socket: Socket, serve: () => void): void };
  /** Called for each new connection, admitted or not. */
  readonly onAccepted?: (() => void) | undefined;
}

/**
 * An address that is listed both with and without TLS gets one listener that serves both.
 * @returns `host:port`, or the path of the socket, for each URL
 * @throws ConfigError when a URL needs TLS and `tls` is null, and the errors of `listen`
 */
export async function listenOn(
  transport: GrpcServer,
  urls: readonly EndpointUrl[],
  tls: TlsEndpoint | null,
  { reusePort = false, taker = null, admits = admitsPeer, gate, onAccepted }: ListenerOptions,
): Promise<string[]> {
  const addresses = new Map<EndpointUrl, string>();
  for (const group of byAddress(urls)) {
    const security = securityOf(group, tls);
    const serve = (socket: Socket): void => serveConnection(transport, tls, socket, security);
    // Node can move only TCP sockets to another thread.
    const isTaken = taker !== null && group[0]!.socketPath === null;
    const assign = (socket: Socket): void => (isTaken ? taker.take(socket, security, serve) : serve(socket));
    const accept = (socket: Socket): void => {
      onAccepted?.();
      if (!admits()) socket.destroy();
      else if (gate === undefined) assign(socket);
      else gate.pass(socket, () => assign(socket));
    };
    const address = await bind(transport, group[0]!, { reusePort, accept, pauseOnConnect: isTaken });
    for (const url of group) addresses.set(url, address);
  }
  return urls.map((url) => addresses.get(url)!);
}

/** Each URL with port 0 asks for a free port of its own. */
function byAddress(urls: readonly EndpointUrl[]): Iterable<EndpointUrl[]> {
  const addressOf = (url: EndpointUrl) =>
    url.socketPath ?? (Number(url.port) === 0 ? url : `${url.host}\0${url.port}`);
  return Map.groupBy(urls, addressOf).values();
}

/**
 * Opens all addresses together, as `listenOn` would for each list, and closes them again.
 * @throws the errors of `listen`
 */
export async function tryListening(lists: (readonly EndpointUrl[])[], reusePort: boolean): Promise<void> {
  const listeners: Server[] = [];
  const listen = async ({ path, host, port = 0 }: ListenOptions) => {
    const listener = createServer((socket) => socket.destroy());
    const where = path === undefined ? { host, port, reusePort } : { path };
    await once(listener.listen({ ...where, exclusive: true }), 'listening');
    listeners.push(listener);
    return { port };
  };
  try {
    for (const [url] of lists.flatMap((urls) => [...byAddress(urls)])) {
      // The socket may lie in the data folder, which is yet to be made.
      if (url!.socketPath === null || existsSync(dirname(url!.socketPath))) await bind({ listen }, url!, {});
    }
  } finally {
    await Promise.all(listeners.map((listener) => once(listener.close(), 'close')));
  }
}

/** Serves a new connection, after the checks of `tls` unless the listener is plain. */
export function serveConnection(
  transport: GrpcServer,
  tls: TlsEndpoint | null,
  raw: Socket,
  security: Security,
): void {
  if (security === 'plain') transport.handleConnection(raw);
  else void tls!.accept(raw, (socket) => transport.handleConnection(socket), security === 'either');
}

function securityOf(group: readonly EndpointUrl[], tls: TlsEndpoint | null): Security {
  const secureUrl = group.find(isSecure);
  if (secureUrl === undefined) return 'plain';
  if (tls === null) throw new ConfigError(`${secureUrl.text} needs a certificate`);
  return group.every(isSecure) ? 'tls' : 'either';
}

async function bind(
  transport: { listen(options: ListenOptions): Promise<{ readonly port: number }> },
  url: EndpointUrl,
  options: ListenOptions,
): Promise<string> {
  if (url.socketPath !== null) {
    await removeStaleSocket(url.socketPath);
    await transport.listen({ ...options, path: url.socketPath });
    return url.socketPath;
  }
  const host = await firstAddress(url.host);
  // In Go, either wildcard means all the families that the machine has. In Node, no host means that.
  const where = host === '0.0.0.0' || host === '::' ? {} : { host };
  const { port } = await transport.listen({ ...options, ...where, port: Number(url.port) });
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

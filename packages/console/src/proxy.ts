/**
 * @quorate/console/proxy: serves the console on loopback for any cluster, and makes the page's calls by gRPC.
 *
 * The proxy acts with its owner's credentials, so every path begins with a secret. That keeps out other users
 * of the machine and other web pages. A cookie would not do, since browsers send it to every port of a host.
 *
 *     /SECRET/console/...               the page
 *     /SECRET/v3/..., /SECRET/version   the cluster
 *     /SECRET/members/ID/...            the same for one member, and its metrics
 */
import { randomBytes, timingSafeEqual } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { ConnectOptions } from '@quorate/client';
import { servePage } from './index.ts';
import { Clients } from './proxy/clients.ts';
import { Gateway, sendError } from './proxy/gateway.ts';

export interface ProxyOptions {
  /** How to reach the cluster. A login on the page takes the place of its `auth`. */
  readonly connect: ConnectOptions;
  /** Default: a free one. */
  readonly port?: number;
  /** The user that `connect` stands for. With it, the page offers only what that user may do. */
  readonly user?: string;
  /** The page offers no change, and the proxy refuses all. Default: false. */
  readonly isReadOnly?: boolean;
  /** Reads the metrics of the member at a client URL. Without it, the page has no charts of etcd. */
  readonly readMetrics?: (url: string) => Promise<string>;
}

export interface ConsoleProxy {
  /** Whoever has this address, and is on this machine, has the proxy's rights. */
  readonly url: string;
  close(): Promise<void>;
}

const HOST = /^(127\.0\.0\.1|localhost)(:\d+)?$/;
const PATH = /^\/([\w-]{32})(?:\/members\/([\da-f]{1,16}))?(\/.*)$/s;

interface Target {
  /** Null stands for any member. */
  readonly member: bigint | null;
  readonly path: string;
}

export async function startProxy(options: ProxyOptions): Promise<ConsoleProxy> {
  const secret = randomBytes(24).toString('base64url');
  const clients = new Clients(options.connect);
  const { isReadOnly = false } = options;
  const gateway = new Gateway(clients, isReadOnly);
  const site = { servedBy: 'proxy', isReadOnly, ...(options.user && { user: options.user }) } as const;

  /** Null if the request is not one of our page. The Host may name another port, behind `ssh -L`. */
  function targetOf({ url = '', headers: { host = '', origin } }: IncomingMessage): Target | null {
    const [, given, member, path] = PATH.exec(url) ?? [];
    if (given === undefined || !timingSafeEqual(Buffer.from(given), Buffer.from(secret))) return null;
    if (!HOST.test(host) || (origin !== undefined && origin !== `http://${host}`)) return null;
    return { member: member === undefined ? null : BigInt(`0x${member}`), path: path! };
  }

  async function answer(request: IncomingMessage, response: ServerResponse): Promise<void> {
    response.setHeader('Content-Type', 'text/plain; charset=utf-8');
    response.setHeader('X-Content-Type-Options', 'nosniff');
    response.setHeader('Cross-Origin-Resource-Policy', 'same-origin');
    const target = targetOf(request);
    if (target === null)
      response.writeHead(403).end('Open the whole address that the command has printed.\n');
    else if (/^\/console([/?]|$)/.test(target.path))
      servePage(request, response, target.path.slice('/console'.length), site);
    // The page asks for this only to learn whether the proxy runs.
    else if (target.path === '/version') response.end('{}');
    else if (target.path === '/metrics' && target.member !== null) {
      const [url] = await clients.urlsOf(target.member, request.headers.authorization);
      response.end((await options.readMetrics?.(url!)) ?? '');
    } else await gateway.call(target.member, target.path, request, response);
  }

  const server = createServer((request, response) => {
    answer(request, response).catch((error: unknown) => sendError(response, error));
  });
  server.on('upgrade', (request, socket, head) => {
    socket.on('error', () => {});
    const target = targetOf(request);
    if (target === null) socket.end('HTTP/1.1 403 Forbidden\r\n\r\n', () => socket.destroy());
    else gateway.upgrade(target.member, target.path, request, socket, head);
  });
  await once(server.listen(options.port ?? 0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/${secret}/console/`,
    async close() {
      const closed = once(server.close(), 'close');
      gateway.close();
      server.closeAllConnections();
      clients.close();
      await closed;
    },
  };
}

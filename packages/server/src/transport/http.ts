/** HTTP/1 on the peer port: `/version` and `/members`, in etcd's format. */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import { Access } from '../config/browser-access.ts';
import { formatId } from '../membership/ids.ts';
import { etcdMemberJson } from '../membership/members.ts';
import type { ClusterView } from './options.ts';

const HEADERS_TIMEOUT_MS = 10_000;
const REQUEST_TIMEOUT_MS = 10_000;
const KEEP_ALIVE_MS = 5_000;
const MAX_HEADER_BYTES = 16 * 1024;
const TICK_MS = 5_000;

export function createPeerHttp(describe: () => ClusterView, hosts: readonly string[]): Server {
  const access = new Access({ hosts, origins: [] });
  // As an import, `node:http` would load a whole HTTP client (its `WebSocket`) with it.
  return process.getBuiltinModule('node:http').createServer(
    {
      headersTimeout: HEADERS_TIMEOUT_MS,
      requestTimeout: REQUEST_TIMEOUT_MS,
      keepAliveTimeout: KEEP_ALIVE_MS,
      connectionsCheckingInterval: TICK_MS,
      maxHeaderSize: MAX_HEADER_BYTES,
    },
    (request, response) => {
      const refusal = access.refusal(request, true);
      if (refusal === null) answer(request, response, describe());
      else send(response, refusal.status, 'text/plain; charset=utf-8', refusal.text);
    },
  );
}

function answer(request: IncomingMessage, response: ServerResponse, view: ClusterView): void {
  const path = (request.url ?? '').split('?', 1)[0];
  const body = path === '/version' ? version(view) : path === '/members' ? members(view) : null;
  if (body === null) {
    send(response, 404, 'text/plain; charset=utf-8', '404 page not found\n');
  } else if (request.method !== 'GET') {
    response.setHeader('Allow', 'GET');
    send(response, 405, 'text/plain; charset=utf-8', 'Method Not Allowed\n');
  } else {
    response.setHeader('X-Etcd-Cluster-ID', formatId(view.clusterId));
    send(response, 200, 'application/json', body);
  }
}

function version({ serverVersion, clusterVersion }: ClusterView): string {
  return JSON.stringify({
    etcdserver: serverVersion,
    etcdcluster: clusterVersion ?? 'not_decided',
    storage: clusterVersion ?? 'unknown',
  });
}

function members(view: ClusterView): string {
  return `[${view.members.map(etcdMemberJson).join(',')}]\n`;
}

function send(response: ServerResponse, status: number, type: string, body: string): void {
  const { 'content-length': length = '0', 'transfer-encoding': encoding } = response.req.headers;
  // No route takes a body, so none is read to its end.
  if (length !== '0' || encoding !== undefined) response.setHeader('Connection', 'close');
  response.writeHead(status, { 'Content-Type': type, 'Content-Length': Buffer.byteLength(body) });
  response.end(body);
}

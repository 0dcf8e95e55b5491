/** Accepts WebSocket upgrades for the gateway's streams. Node does not pass these to Fastify's router. */
import type { IncomingMessage, Server } from 'node:http';
import type { Duplex } from 'node:stream';
import type { Access } from '../../config/browser-access.ts';
import { currentResponse } from '../../unsafe/http-server.ts';
import { normalizeUrl } from '../clean-path.ts';
import { GATEWAY_ROUTES } from '../gateway/routes.ts';
import type { WebSocketStreams } from '../gateway/web-socket.ts';
import type { Refusal } from './access.ts';

/** @param streams null if the server has no gateway */
export function serveUpgrades(
  server: Server,
  streams: WebSocketStreams | null,
  access: Access,
  refusalOf: (request: IncomingMessage) => Refusal | null,
): void {
  server.on('upgrade', (request: IncomingMessage, socket: Duplex, head: Buffer) => {
    // Node no longer listens for the errors of this socket.
    socket.on('error', () => {});
    // Node gives up the socket even if an earlier, pipelined request is still being answered on it.
    if (currentResponse(request.socket) !== null) return void socket.destroy();
    const path = normalizeUrl(request.url ?? '').replace(/\?.*$/s, '');
    const route = GATEWAY_ROUTES.find((each) => each.path === path);
    // A browser adds our cookies for any page, so they prove nothing about a page of another origin.
    if (!access.trustsOrigin(request)) delete request.headers.cookie;
    const refusal = refusalOf(request);
    if (refusal !== null) refuse(socket, refusal.status);
    else if (route === undefined || streams === null) refuse(socket, 404);
    else if (!route.method.responseStream) refuse(socket, 400);
    else streams.upgrade(route.method, request, socket, head);
  });
}

function refuse(socket: Duplex, code: number): void {
  const status = `${code} ${process.getBuiltinModule('node:http').STATUS_CODES[code]}`;
  socket.end(`HTTP/1.1 ${status}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`, () => socket.destroy());
}

/**
 * What follows the head of a WebSocket upgrade is frames, as in etcd, even if a body was announced. Node
 * would wait for that body behind a wrapper of the socket, and take the frames for it.
 */
export function claimUpgrade(request: IncomingMessage): boolean {
  const offers = request.headers.upgrade?.split(',') ?? [];
  if (!offers.some((offer) => offer.trim().toLowerCase() === 'websocket')) return false;
  request.complete = true;
  return true;
}

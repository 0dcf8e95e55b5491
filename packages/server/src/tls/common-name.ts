import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import { commonNameIn } from '@quorate/grpc-server';

/** Reading a certificate costs more than most requests, and that of a connection never changes. */
const cache = new WeakMap<Socket, string>();

/** Of the caller's verified certificate. Empty if there is none. */
export function commonNameOf(socket: Socket | TLSSocket): string {
  if (!('authorized' in socket) || !socket.authorized) return '';
  const name = cache.get(socket) ?? commonNameIn(socket.getPeerCertificate());
  cache.set(socket, name);
  return name;
}

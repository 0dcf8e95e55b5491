/** Identifies the remote end of a socket. */
import type { Socket } from 'node:net';
import type { PeerCertificate, TLSSocket } from 'node:tls';

export interface PeerInfo {
  /** Address and port, for logs. */
  readonly address: string;
  /** Common name of the verified client certificate, or empty. */
  readonly commonName: string;
  readonly socket: Socket | TLSSocket;
}

export function identifyPeer(socket: Socket | TLSSocket): PeerInfo {
  return { address: peerAddressOf(socket), commonName: commonNameOf(socket), socket };
}

/** The caller's `host:port`, with an IPv6 address in brackets. `local` for a Unix socket. */
export function peerAddressOf(socket: Socket): string {
  const address = remoteAddressOf(socket) ?? '';
  if (address === '') return 'local';
  return `${address.includes(':') ? `[${address}]` : address}:${socket.remotePort ?? 0}`;
}

/** The caller's IP address, without the prefix that a dual-stack listener gives to those of IPv4. */
export function remoteAddressOf(socket: Socket): string | undefined {
  return socket.remoteAddress?.replace(/^::ffff:(?=\d+\.)/, '');
}

export function isTls(socket: Socket | TLSSocket): socket is TLSSocket {
  return 'encrypted' in socket;
}

/** Reading a certificate costs more than most requests, and that of a connection never changes. */
const commonNames = new WeakMap<Socket, string>();

/**
 * The common name of the caller's verified certificate. Empty if there is none.
 * @param certificate the socket's own, if it has been read already
 */
export function commonNameOf(socket: Socket | TLSSocket, certificate?: PeerCertificate): string {
  if (!isTls(socket) || !socket.authorized) return '';
  const name = commonNames.get(socket) ?? commonNameIn(certificate ?? socket.getPeerCertificate());
  commonNames.set(socket, name);
  return name;
}

/** Empty if there is none. Of several, as in `CN=Users,CN=ann`, the last one counts, as it does in Go. */
export function commonNameIn(certificate: PeerCertificate | null): string {
  return [certificate?.subject?.CN ?? ''].flat().at(-1)!;
}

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
  const remoteAddress = remoteAddressOf(socket) ?? '';
  const host = remoteAddress.includes(':') ? `[${remoteAddress}]` : remoteAddress;
  return {
    address: remoteAddress === '' ? 'local' : `${host}:${socket.remotePort ?? 0}`,
    commonName: isTls(socket) && socket.authorized ? commonNameIn(socket.getPeerCertificate()) : '',
    socket,
  };
}

/** The caller's IP address, without the prefix that a dual-stack listener gives to those of IPv4. */
export function remoteAddressOf(socket: Socket): string | undefined {
  return socket.remoteAddress?.replace(/^::ffff:(?=\d+\.)/, '');
}

export function isTls(socket: Socket | TLSSocket): socket is TLSSocket {
  return 'encrypted' in socket;
}

/** Empty if there is none. Of several, as in `CN=Users,CN=ann`, the last one counts, as it does in Go. */
export function commonNameIn(certificate: PeerCertificate | null): string {
  return [certificate?.subject?.CN ?? ''].flat().at(-1)!;
}

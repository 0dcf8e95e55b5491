import type { TLSSocket } from 'node:tls';
import type { TransportEnv } from '../options.ts';

/**
 * Calls `done` once a new TLS connection can be served, but perhaps never. So the caller needs a deadline.
 *
 * In TLS 1.3 the server has the last word. If the client has reset the connection by then, Node reports no
 * error, and a later write may never end. `node:http` would wait for that before it closes the socket.
 */
export function afterHandshake(
  socket: TLSSocket,
  env: Pick<TransportEnv, 'afterPoll'>,
  done: () => void,
): void {
  // HTTP/2 need not wait, since it closes a socket as soon as its input ends.
  if (socket.alpnProtocol === 'h2') done();
  // Not now, in the middle of OpenSSL's handshake, which an empty write would enter again.
  else env.afterPoll(() => socket.write('', () => done()));
}

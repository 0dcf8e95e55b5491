/**
 * Ends handshakes that hang, as with a frozen server or a proxy that has lost its backend.
 *
 * grpc-js waits for them without limit, even after its channel is closed. The endpoint would never be dialled
 * again, and the socket would keep the process alive.
 *
 * Gain: This is needed for correctness. A client would otherwise never recover from a frozen server.
 *
 * Fallback: There is none, so the version of grpc-js is pinned.
 *
 * Test: `test/connections.slow.test.ts` fails if a handshake outlives its client.
 */
import type { Socket } from 'node:net';
import { ChannelCredentials, type experimental } from '@grpc/grpc-js';
import type { DialGuard } from './dials.ts';

/** For TLS and the server's first HTTP/2 frame together. */
const HANDSHAKE_TIMEOUT_MS = 20_000;

/** Wraps other credentials, because they are the only place where grpc-js shows its sockets. */
export class HandshakeGuard extends ChannelCredentials {
  readonly #inner: ChannelCredentials;
  readonly #dials: DialGuard;
  readonly #onClose = new Set<() => void>();
  readonly #sockets = new Set<experimental.SecureConnectResult['socket']>();
  #closed = false;

  /** @param dials is told of each socket that has connected */
  constructor(inner: ChannelCredentials, dials: DialGuard) {
    super();
    this.#inner = inner;
    this.#dials = dials;
  }

  close(): void {
    this.#closed = true;
    for (const endIfSilent of this.#onClose) endIfSilent();
  }

  /** Drops the established connections, which grpc-js has no method for. */
  disconnect(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  override _isSecure(): boolean {
    return this.#inner._isSecure();
  }

  override _equals(other: ChannelCredentials): boolean {
    return other === this;
  }

  override _createSecureConnector(
    ...args: Parameters<ChannelCredentials['_createSecureConnector']>
  ): experimental.SecureConnector {
    const connector = this.#inner._createSecureConnector(...args);
    const connect = connector.connect.bind(connector);
    connector.connect = (socket) => this.#guard(socket, connect);
    return connector;
  }

  async #guard(
    socket: Socket,
    connect: experimental.SecureConnector['connect'],
  ): Promise<experimental.SecureConnectResult> {
    this.#dials.onConnected(socket.remoteAddress);
    // grpc-js destroys the socket of an attempt that fails.
    if (this.#closed) throw new Error('the client is closed');
    let result: experimental.SecureConnectResult | undefined;
    const endIfSilent = (): void => {
      if (result !== undefined && result.socket.bytesRead > 0) return;
      // Without an error, grpc-js would go on waiting. It may also have stopped listening for one.
      (result?.socket ?? socket).on('error', () => {}).destroy(new Error('the handshake did not finish'));
    };
    const timer = setTimeout(endIfSilent, HANDSHAKE_TIMEOUT_MS).unref();
    this.#onClose.add(endIfSilent);
    socket.once('close', () => {
      clearTimeout(timer);
      this.#onClose.delete(endIfSilent);
      if (result !== undefined) this.#sockets.delete(result.socket);
    });
    result = await connect(socket);
    if (!socket.destroyed) this.#sockets.add(result.socket);
    return result;
  }
}

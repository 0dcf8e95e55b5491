/**
 * Connection reversal (RFC 5128, section 3.2), for a peer that reaches this member but cannot be dialled: its
 * name still has an old address, say, or a firewall is open one way.
 *
 *     member A                                      member B
 *     `dialBack` frame, on B's control stream  ──▶
 *                                              ◀──  new connection: HTTP/1 CONNECT, with the handshake
 *     200                                      ──▶
 *
 * From then on A is the connection's gRPC client and B its server, as if A had dialled.
 */
import type { IncomingMessage } from 'node:http';
import type { Socket } from 'node:net';
import { isSecure, parseUrl } from '../config/urls.ts';
import { type CallMetadata, type DialOptions, dial } from './connection.ts';
import { Path } from './handshake.ts';
import type { PeerContext } from './options.ts';

/** B's side: opens the connections that the peer at `url` asks for. */
export class BackDialer {
  readonly #context: PeerContext;
  readonly #dial: () => Socket;
  readonly #pending = new Set<Socket>();

  /** Null if this member does not dial back to `url`. */
  static create(context: PeerContext, url: string, options: DialOptions): BackDialer | null {
    // Whoever answers at such a URL would be served without the certificate that a caller may need.
    const evadesTls = context.tls !== null && !isSecure(parseUrl(url));
    if (evadesTls || context.limits.maxDialBacks === 0) return null;
    return new BackDialer(context, () => dial(url, 'http/1.1', options));
  }

  private constructor(context: PeerContext, dial: () => Socket) {
    this.#context = context;
    this.#dial = dial;
  }

  /** Failures are not reported here. The peer asks again, and logs a timeout. */
  dialBack(metadata: CallMetadata): void {
    const { env, limits, serve } = this.#context;
    if (this.#pending.size >= limits.maxDialBacks) return;
    const socket = this.#dial();
    const timer = env.setTimer(limits.handshakeMs, () => socket.destroy());
    const forget = (): void => {
      timer.cancel();
      this.#pending.delete(socket);
    };
    this.#pending.add(socket);
    socket.once('close', forget);
    const request = process.getBuiltinModule('node:http').request({
      method: 'CONNECT',
      path: Path.dialBack,
      headers: Object.fromEntries(metadata),
      createConnection: () => socket,
    });
    request.on('error', () => socket.destroy());
    request.once('connect', ({ statusCode }: IncomingMessage, _socket: Socket, head: Buffer) => {
      forget();
      if (statusCode !== 200) socket.destroy();
      else {
        socket.unshift(head);
        serve(socket);
      }
    });
    request.end();
  }

  /** Connections that are being served stay open. */
  close(): void {
    for (const socket of this.#pending) socket.destroy();
  }
}

interface Waiter {
  readonly peer: bigint;
  readonly needsTls: boolean;
  take(socket: Socket): void;
}

/** A's side: the streams that wait for a connection. Any one from their peer will do. */
export class DialBackWaiters {
  readonly #waiters = new Set<Waiter>();

  /** One for each connection that is awaited. */
  get peers(): bigint[] {
    return [...this.#waiters].map(({ peer }) => peer);
  }

  /** @returns a function that ends the wait */
  add(peer: bigint, url: string, take: (socket: Socket) => void): () => void {
    const waiter = { peer, needsTls: isSecure(parseUrl(url)), take };
    this.#waiters.add(waiter);
    return () => this.#waiters.delete(waiter);
  }

  /** Answers a CONNECT that has passed the handshake, or hangs up if nobody has asked for it. */
  accept(from: bigint, socket: Socket): void {
    const hasTls = 'encrypted' in socket;
    const waiter = [...this.#waiters].find(({ peer, needsTls }) => peer === from && (hasTls || !needsTls));
    if (waiter === undefined) {
      socket.destroy();
      return;
    }
    this.#waiters.delete(waiter);
    socket.write('HTTP/1.1 200 OK\r\n\r\n');
    waiter.take(socket);
  }
}

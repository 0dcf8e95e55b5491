/** Tunnels HTTP/1.x connections and HTTP/2 exchanges through relayed streams, to `http-dispatch.ts`. */
import type { Socket } from 'node:net';
import { Status } from '../handler.ts';
import type { HttpExchange, HttpExchangeListener, HttpHandOver } from '../http-exchange.ts';
import { commonNameOf, isTls } from '../peer.ts';
import type { Forwarder } from './forwarder.ts';
import {
  type ExchangeJson,
  fromJson,
  HTTP_CONNECTION,
  HTTP_EXCHANGE,
  type ResponseJson,
  type SocketJson,
  toJson,
} from './protocol.ts';

/** Idle time before TCP keep-alive probes start. */
const KEEP_ALIVE_MS = 30_000;
/** How long a client may leave the last bytes of an ended tunnel unread. */
const LINGER_MS = 30_000;

export interface ForwardedHttp extends HttpHandOver {
  /** Resolves when the HTTP/1.x connections that were ended so far have sent their last bytes, and closed. */
  whenFlushed(): Promise<unknown>;
}

/** The dispatcher's table must include `httpHandlers`. */
export function forwardHttp(forwarder: Forwarder): ForwardedHttp {
  const lingering = new Set<Socket>();
  return {
    whenFlushed: () =>
      Promise.all([...lingering].map((socket) => new Promise((resolve) => socket.once('close', resolve)))),
    connection: (socket) => forwardConnection(forwarder, socket, lingering),
    exchange: (exchange) => forwardExchange(forwarder, exchange),
  };
}

function forwardConnection(forwarder: Forwarder, socket: Socket, lingering: Set<Socket>): void {
  const tunnel = forwarder.openStream(HTTP_CONNECTION, {
    // Bytes that wait for a slow client would keep their batch alive, and so those of other clients.
    write: (bytes) => socket.write(socket.writableLength > 0 ? Buffer.from(bytes) : bytes),
    onDrain: (listener) => socket.once('drain', listener),
    pause: () => socket.pause(),
    resume: () => socket.resume(),
    end(status) {
      if (status !== Status.OK) socket.destroy();
      if (socket.destroyed) return;
      lingering.add(socket);
      socket.setTimeout(LINGER_MS, () => socket.destroy()).destroySoon();
    },
  });
  tunnel.onMessage(toJson(describe(socket)));
  // A response may still be on its way from the other thread when the client half-closes.
  socket.allowHalfOpen = true;
  socket.setKeepAlive(true, KEEP_ALIVE_MS);
  socket.on('data', (bytes: Buffer) => tunnel.onMessage(bytes));
  socket.on('end', () => tunnel.onHalfClose());
  socket.on('close', () => {
    lingering.delete(socket);
    tunnel.cancel();
  });
  socket.resume();
}

function forwardExchange(forwarder: Forwarder, exchange: HttpExchange): HttpExchangeListener {
  let hasResponded = false;
  let isPaused = false;
  let heldBytes = 0;
  let drainListener: (() => void) | null = null;
  const resume = (): void => {
    isPaused = false;
    exchange.consumed(heldBytes);
    heldBytes = 0;
  };
  const tunnel = forwarder.openStream(HTTP_EXCHANGE, {
    write(bytes) {
      if (hasResponded) return exchange.write(bytes);
      hasResponded = true;
      exchange.respond(...fromJson<ResponseJson>(bytes));
      return true;
    },
    onDrain(listener) {
      drainListener = listener;
    },
    pause() {
      isPaused = true;
    },
    resume,
    // A full backlog ends the tunnel before this function has returned the exchange's listener.
    end: (status) => (status === Status.OK ? exchange.end() : queueMicrotask(() => exchange.abort())),
  });
  const { method, path, scheme, authority, fields, socket } = exchange;
  const head = toJson<ExchangeJson>({ method, path, scheme, authority, fields, socket: describe(socket) });
  tunnel.onMessage(head);
  return {
    onBody(bytes) {
      tunnel.onMessage(bytes);
      heldBytes += bytes.length;
      if (!isPaused) resume();
    },
    onBodyEnd: () => tunnel.onHalfClose(),
    onDrain: () => drainListener?.(),
    onAbort: () => tunnel.cancel(),
  };
}

function describe(socket: Socket): SocketJson {
  const { remoteAddress, remotePort } = socket;
  const tls = isTls(socket) ? { authorized: socket.authorized, commonName: commonNameOf(socket) } : null;
  return { remoteAddress, remotePort, tls };
}

/**
 * Serves non-gRPC requests with a `node:http` server, and so with any framework built on one.
 *
 * HTTP/1.x sockets become 'connection' events. HTTP/2 requests become 'request' events, with objects that
 * mimic Node's. The server does not need to listen:
 *
 *     const app = fastify();
 *     await app.ready();
 *     const grpc = createGrpcServer({ handlers, http: nodeHttpHandOver(app.server) });
 *
 * Loading a framework can dominate startup, so the server can also be created lazily by the first request.
 */
import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { HttpExchange, HttpExchangeListener, HttpHandOver } from '../http-exchange.ts';
import { Http2Request } from './http2-request.ts';
import { Http2Response } from './http2-response.ts';

export interface NodeHttpHandOver extends HttpHandOver {
  /** Creates a lazy server now, while file descriptors are still available to load it. */
  prepare(): void;
}

/** @param given a server or its factory. If that rejects, waiting requests fail and the next one retries. */
export function nodeHttpHandOver(given: Server | (() => Promise<Server>)): NodeHttpHandOver {
  const { use } = typeof given === 'function' ? lazyServer(given) : readyServer(given);
  return {
    prepare() {
      use(
        () => {},
        () => {},
      );
    },
    connection(socket: Socket) {
      use(
        (server) => {
          if (socket.destroyed) return;
          server.emit('connection', socket);
          // Without a listener of ours, Node's parser would read past the stream and its `ReadPacer`.
          socket.on('data', () => {}).resume();
          // Now instead of in the next tick, so that the `InputBudget` sees the cost before it admits more.
          socket.read();
        },
        () => socket.destroy(),
      );
    },
    exchange(exchange: HttpExchange): HttpExchangeListener {
      const request = new Http2Request(exchange);
      const response = new Http2Response(exchange, request);
      let aborted = false;
      // Deferred, because the listener must be in place before the framework responds.
      queueMicrotask(() => {
        use(
          (server) => {
            if (aborted) return;
            server.emit(
              'request',
              request as unknown as IncomingMessage,
              response as unknown as ServerResponse<IncomingMessage>,
            );
          },
          () => exchange.abort(),
        );
      });
      return {
        onBody: (bytes) => request.receive(bytes),
        onBodyEnd: () => request.receiveEnd(),
        onDrain: () => response.drained(),
        onAbort: () => {
          aborted = true;
          request.abort();
          response.abort();
        },
      };
    },
  };
}

interface ServerProvider {
  /** Calls exactly one of the two callbacks. */
  use(take: (server: Server) => void, giveUp: () => void): void;
}

function readyServer(server: Server): ServerProvider {
  watch(server);
  return { use: (take) => take(server) };
}

function lazyServer(make: () => Promise<Server>): ServerProvider {
  let server: Server | null = null;
  let coming: Promise<Server> | null = null;
  return {
    use(take, giveUp) {
      if (server !== null) {
        take(server);
        return;
      }
      coming ??= make().then(
        (made) => {
          watch(made);
          server = made;
          return made;
        },
        (error: unknown) => {
          // Let the next request retry.
          coming = null;
          throw error;
        },
      );
      coming.then(take, giveUp);
    },
  };
}

/** Node only starts enforcing request timeouts and tracking connections on the 'listening' event. */
function watch(server: Server): void {
  if (!server.listening) server.emit('listening');
}

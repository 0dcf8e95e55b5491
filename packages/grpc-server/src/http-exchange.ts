/**
 * The interface for requests that share the port but are not gRPC.
 *
 * HTTP/1.x connections, recognised by ALPN or their first bytes, are handed over whole. HTTP/2 requests with
 * another content type become an `HttpExchange`. `node-http.ts` adapts both to a `node:http` server.
 */
import type { Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';

export interface HttpHandOver {
  /** Takes ownership of an HTTP/1.x socket. It is paused with no bytes consumed, and must be resumed. */
  connection(socket: Socket | TLSSocket): void;
  /** Takes an HTTP/2 request that is not gRPC, and returns the listener for its body. */
  exchange(exchange: HttpExchange): HttpExchangeListener;
}

/** One HTTP/2 request and the means to answer it. */
export interface HttpExchange {
  readonly method: string;
  /** Path and query, as sent; begins with `/`, or is `*`. */
  readonly path: string;
  readonly scheme: string;
  /** The requested host and port, or empty. */
  readonly authority: string;
  /** The regular fields in order, with lower-case names and no connection-specific fields. */
  readonly fields: readonly (readonly [name: string, value: string])[];
  readonly socket: Socket | TLSSocket;

  /** Sends the headers, once, before any `write`. Drops connection-specific fields (RFC 9113 §8.2.2). */
  respond(status: number, fields: Iterable<readonly [name: string, value: string]>): void;
  /** Queues body bytes. @returns false when the caller does not keep up: wait for `onDrain` */
  write(bytes: Uint8Array): boolean;
  end(): void;
  /** Resets the stream. */
  abort(): void;
  /** Reports consumed body bytes, which lets the client send that many more. */
  consumed(byteCount: number): void;
}

/**
 * Receives the request body and must enforce its own size limit. The client can be at most one window ahead
 * of `consumed`. No method is called after `onAbort`.
 */
export interface HttpExchangeListener {
  /** @param bytes belong to the listener */
  onBody(bytes: Uint8Array): void;
  onBodyEnd(): void;
  /** After a `write` that returned false: the queue is empty again. */
  onDrain(): void;
  /** The caller went away, or the connection did, before the answer was complete. */
  onAbort(): void;
}

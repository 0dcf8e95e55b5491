/**
 * The records that a forwarder and its dispatcher exchange. Each has a kind, a call id, a value and a
 * payload.
 *
 * The forwarder chooses the ids. The dispatcher ends every call, cancelled or not, with exactly one REPLY or
 * END, and only that frees the id. Records stay in order, so a late one never reaches the id's next call.
 */
import type { Handler, HandlerTable } from '../handler.ts';

export const Kind = {
  // To the dispatcher.
  /** Stores the payload, a `CallerJson`, in the slot that the value names. */
  CALLER: 0,
  /** Value: method index << 16 | caller slot. Payload: start time, deadline, then any unary request. */
  OPEN: 1,
  HALF_CLOSE: 2,
  /** Value: 1 if the deadline passed. */
  CANCEL: 3,
  /** Asks for an offered response, which then comes in pieces. Value: 1 if hot parts should be kept. */
  PULL: 4,

  // Both ways.
  MESSAGE: 5,
  /** Value: the `cost` of stream messages that have been consumed. */
  CREDIT: 6,
  /** Belongs to no call. The dispatcher returns it, which shows how far it has read. */
  MARK: 18,

  // To the forwarder.
  /** Payload of these two: encoded fields, as JSON. */
  HEADERS: 7,
  TRAILERS: 8,
  /** A large unary response is ready to be pulled. Value: its length. */
  OFFER: 9,
  PIECE: 10,
  /** A unary response, or its last piece. */
  REPLY: 11,
  /** Value: the status. Payload: its message. */
  END: 12,
  /** Appends the payload to the table of shared parts. */
  SHARE: 13,
  /** Empties that table. */
  UNSHARE: 14,
  /**
   * A part of the stream's next MESSAGE, which is then empty: the payload, or the table's entry whose index
   * is the value.
   */
  PART: 15,
  SHARED_PART: 16,
  /** The stream is paused, and one more of its requests is being held. */
  HELD: 17,
  /** Stores the payload under the value, for the pieces of many responses (`hot-parts.ts`). */
  KEEP: 19,
  /** A PIECE whose payload is stored under the value. */
  KEPT_PIECE: 20,
  FORGET: 21,
} as const;
export type Kind = (typeof Kind)[keyof typeof Kind];

/** The two doubles at the start of an OPEN payload. Threads of a process share one monotonic clock. */
export const TIMES_BYTES = 16;

export type CallerJson = [peer: string, commonName: string, fields: [name: string, value: string][]];

/** A stream's sender stops when this much is unconsumed. */
export const WINDOW_BYTES = 256 * 1024;
/** A stream's receiver reports consumption in steps of at least this much. */
export const CREDIT_BYTES = 64 * 1024;

/** What a message counts for in windows and in the backlog. Empty ones take memory too. */
export function cost(messageBytes: number): number {
  return messageBytes + 64;
}

export function totalBytes(parts: readonly Uint8Array[]): number {
  let bytes = 0;
  for (const part of parts) bytes += part.length;
  return bytes;
}

export type Method = readonly [path: string, kind: Handler['kind']];

/** What a forwarder has to know of its dispatcher's table. */
export function methodsOf(handlers: HandlerTable): Method[] {
  return [...handlers].map(([path, { kind }]) => [path, kind]);
}

/** A name without a leading slash is for the forwarder's thread itself. Clients cannot call it. */
export function isPublic(path: string): boolean {
  return path.startsWith('/');
}

/** Tunnels for what is not gRPC. Their first request is a `SocketJson` and an `ExchangeJson` respectively. */
export const HTTP_CONNECTION = 'http-connection';
export const HTTP_EXCHANGE = 'http-exchange';

export interface SocketJson {
  readonly remoteAddress: string | undefined;
  readonly remotePort: number | undefined;
  /** Null without TLS. The name is that of a verified client certificate, or empty. */
  readonly tls: { readonly authorized: boolean; readonly commonName: string } | null;
}

export interface ExchangeJson {
  readonly method: string;
  readonly path: string;
  readonly scheme: string;
  readonly authority: string;
  readonly fields: readonly (readonly [name: string, value: string])[];
  readonly socket: SocketJson;
}

/** The first response in an exchange's tunnel. */
export type ResponseJson = [status: number, fields: (readonly [name: string, value: string])[]];

export function toJson<T>(value: T): Buffer {
  return Buffer.from(JSON.stringify(value));
}

export function fromJson<T>(bytes: Uint8Array): T {
  return JSON.parse(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString()) as T;
}

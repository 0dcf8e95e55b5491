/**
 * The handler table: what a service looks like from the transport.
 *
 * `path -> handler`. Handlers take bytes and give bytes; they share no objects with the transport, so that
 * transport and decoding can move to other threads, and any transport (ours, grpc-js, an in-process call, the
 * simulator) can carry the same table. Every transport passes `handler.contract.ts`.
 *
 * Callbacks, not promises: a unary call costs no allocation besides its answer.
 */

/** gRPC status codes (grpc/doc/statuscodes.md). */
export const Status = {
  OK: 0,
  CANCELLED: 1,
  UNKNOWN: 2,
  INVALID_ARGUMENT: 3,
  DEADLINE_EXCEEDED: 4,
  NOT_FOUND: 5,
  ALREADY_EXISTS: 6,
  PERMISSION_DENIED: 7,
  RESOURCE_EXHAUSTED: 8,
  FAILED_PRECONDITION: 9,
  ABORTED: 10,
  OUT_OF_RANGE: 11,
  UNIMPLEMENTED: 12,
  INTERNAL: 13,
  UNAVAILABLE: 14,
  DATA_LOSS: 15,
  UNAUTHENTICATED: 16,
} as const;
export type Status = (typeof Status)[keyof typeof Status];

/** Request metadata: lower-case names; `-bin` values are decoded bytes, the others printable ASCII text. */
export interface Metadata {
  /** First value of `name`, or undefined. */
  get(name: string): string | Uint8Array | undefined;
  entries(): Iterable<readonly [name: string, value: string | Uint8Array]>;
}

/** Response metadata: lower-case names; values of `-bin` names are bytes, the others printable ASCII text. */
export type ResponseFields = readonly (readonly [name: string, value: string | Uint8Array])[];

/** Information about a call, valid until it ends. */
export interface CallContext {
  readonly path: string;
  readonly metadata: Metadata;
  /** The client's deadline in milliseconds on the transport's monotonic clock; Infinity if it has none. */
  readonly deadlineMs: number;
  /** The caller's `host:port`, or `local`. */
  readonly peer: string;
  /** Common name of the verified client certificate, or empty. */
  readonly peerCommonName: string;
  /** Carries anything from a handler to `CallObserver.callEnded`. The transport does not use it. */
  observerData?: unknown;
  /** Set when the caller cancelled, its deadline passed or its connection ended: answers are then ignored. */
  readonly cancelled: boolean;
  /** Runs `listener` once on cancellation, immediately if already cancelled, and never after a normal end. */
  onCancel(listener: (reason: 'cancelled' | 'deadline') => void): void;
  /**
   * Adds response headers. Has no effect after the first message or the end of the call.
   * @throws TypeError for an invalid name or value, or a name reserved by the transport
   */
  setHeaders(fields: ResponseFields): void;
  /** Adds fields to the trailers, beside the status. Without effect once the call has ended. */
  setTrailers(fields: ResponseFields): void;
}

/**
 * A unary call. The handler must call `reply` or `fail` once; further calls are ignored.
 *
 * It must do so even after cancellation. Until then the call counts against the connection's stream limit, so
 * that a client cannot pile up work by cancelling.
 */
export interface UnaryCall extends CallContext {
  /**
   * Whether its connection has so many unread responses that a large one should wait. Not every transport
   * knows.
   */
  readonly isBackedUp?: boolean;
  /** @param response encoded message; the transport owns it from here on */
  reply(response: Uint8Array): void;
  /**
   * Like `reply`, but sends the parts without joining them. Not every transport supports it.
   * @param parts each is whole fields, or just the tag and length of a message that the next parts make up.
   *   They may be shared but must not change.
   * @param onSent says that the parts' memory may be reused, through new views: a transport may recognise a
   *   part that it has sent before. It is called at most once, perhaps never, and must not throw.
   */
  replyParts?(parts: readonly Uint8Array[], onSent?: () => void): void;
  fail(status: Status, message: string): void;
}

/**
 * A client, server or bidirectional streaming call. If cancelled, it ends once its cancel listeners have
 * returned, so they must release everything that it holds.
 */
export interface StreamCall extends CallContext {
  /**
   * Queues a response message and takes ownership of its bytes.
   * @returns false if the handler should wait for `onDrain`. Further writes are still queued, without limit.
   */
  write(message: Uint8Array): boolean;
  /**
   * Like `write`, but sends one message's parts without joining them. Not every transport supports it.
   * @param parts they may be shared but must not change
   * @param onSent as for `UnaryCall.replyParts`. It covers the stream's earlier messages too.
   */
  writeParts?(parts: readonly Uint8Array[], onSent?: () => void): boolean;
  /** Bytes queued and not yet taken by the socket. */
  readonly queuedBytes: number;
  /** Runs `listener` once, when the queue is empty again. It replaces a listener that has not run yet. */
  onDrain(listener: () => void): void;
  /** Ends the call. With no status given it ends OK. Later writes are ignored. */
  end(status?: Status, message?: string): void;
  /** Stops the delivery of request messages, so that flow control reaches the caller. */
  pause(): void;
  resume(): void;
}

/** What a stream handler does with what arrives. No method is called after `end()` or after a cancel. */
export interface StreamListener {
  /** @param message one decoded message; the bytes belong to the handler and may be kept */
  onMessage(message: Uint8Array): void;
  /** The caller has sent its last message. */
  onHalfClose(): void;
}

export interface UnaryHandler {
  readonly kind: 'unary';
  /**
   * Must not throw.
   * @param request the message bytes: valid only until `handle` returns. Copy what outlives it, as a response
   *   does.
   */
  handle(request: Uint8Array, call: UnaryCall): void;
}

export interface StreamHandler {
  readonly kind: 'stream';
  open(call: StreamCall): StreamListener;
}

export type Handler = UnaryHandler | StreamHandler;

/** Handlers by method path (`/etcdserverpb.KV/Range`). Unknown paths get UNIMPLEMENTED. */
export type HandlerTable = ReadonlyMap<string, Handler>;

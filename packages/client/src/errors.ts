/**
 * The client's errors, distinguished by a literal `code`.
 *
 * Server errors are identified by matching their entire message against the registry in `@quorate/proto`.
 * Transport failures have their own codes, which tell whether the request may have taken effect.
 */
import type { Call, ServiceError } from '@grpc/grpc-js';
import {
  type ErrorCode,
  errorCodeOf,
  errorFacts,
  GrpcStatus,
  type GrpcStatusName,
  grpcStatusName,
  type RetryHint,
  type WatchCancelCode,
} from '@quorate/proto';
import type { Header } from './response.ts';

/**
 * Errors that no server text describes.
 * - `CONNECTION_FAILED`: no endpoint could be reached; nothing was sent.
 * - `CONNECTION_LOST`: the connection or stream ended before the answer; a write may or may not have
 *   happened.
 * - `DEADLINE_EXCEEDED`: no answer in time; a write may or may not have happened.
 * - `CANCELLED`: the caller's signal.
 * - `BAD_RESPONSE`: the response is malformed.
 * - `CLOSED`: the client was closed.
 * - `INVALID_ARGUMENT`: refused before anything was sent.
 * - `LOCK_LOST`: the key of a held lock or leadership was deleted.
 * - `STATUS`: a gRPC status with a text that is not in the registry: see `status` and `message`.
 */
export type LocalCode =
  | 'CONNECTION_FAILED'
  | 'CONNECTION_LOST'
  | 'DEADLINE_EXCEEDED'
  | 'CANCELLED'
  | 'BAD_RESPONSE'
  | 'CLOSED'
  | 'INVALID_ARGUMENT'
  | 'LOCK_LOST'
  | 'STATUS';

export type ClientErrorCode = ErrorCode | WatchCancelCode | LocalCode;

export class ClientError extends Error {
  override readonly name = 'ClientError';
  readonly code: ClientErrorCode;
  /** gRPC status it came with, or the one that describes it best. */
  readonly status: GrpcStatusName;
  /** Whether the same request may be sent again. */
  readonly retry: RetryHint;
  /** True when the text came from the server, word for word. */
  readonly fromServer: boolean;

  constructor(
    code: ClientErrorCode,
    message: string,
    details: { status: GrpcStatusName; retry?: RetryHint; fromServer?: boolean; cause?: unknown },
  ) {
    super(message, details.cause === undefined ? {} : { cause: details.cause });
    this.code = code;
    this.status = details.status;
    this.retry = details.retry ?? 'no';
    this.fromServer = details.fromServer ?? false;
  }
}

/** The server ended a watch. */
export class WatchCanceledError extends ClientError {
  readonly header: Header;
  /** The oldest readable revision if the watch was compacted, otherwise 0. */
  readonly compactRevision: number;

  constructor(
    code: ClientErrorCode,
    message: string,
    details: { header: Header; compactRevision: number; retry?: RetryHint },
  ) {
    super(code, message, { status: 'CANCELLED', retry: details.retry ?? 'no', fromServer: true });
    this.header = details.header;
    this.compactRevision = details.compactRevision;
  }
}

const LOCAL_STATUS: Record<LocalCode, GrpcStatusName> = {
  CONNECTION_FAILED: 'UNAVAILABLE',
  CONNECTION_LOST: 'UNAVAILABLE',
  DEADLINE_EXCEEDED: 'DEADLINE_EXCEEDED',
  CANCELLED: 'CANCELLED',
  BAD_RESPONSE: 'INTERNAL',
  CLOSED: 'CANCELLED',
  INVALID_ARGUMENT: 'INVALID_ARGUMENT',
  LOCK_LOST: 'ABORTED',
  STATUS: 'UNKNOWN',
};
const LOCAL_RETRY: Partial<Record<LocalCode, RetryHint>> = {
  CONNECTION_FAILED: 'later',
  CONNECTION_LOST: 'if-idempotent',
  DEADLINE_EXCEEDED: 'if-idempotent',
};

export function localError(code: LocalCode, message: string, cause?: unknown): ClientError {
  const retry = LOCAL_RETRY[code] ?? 'no';
  return new ClientError(code, message, { status: LOCAL_STATUS[code], retry, cause });
}

/**
 * For background work that has run out of time.
 * @param cause what kept it from succeeding, if that is known
 */
export function timedOut(message: string, cause: ClientError | undefined): ClientError {
  return localError('DEADLINE_EXCEEDED', cause ? `${message}: ${cause.message}` : message, cause);
}

/** An unreachable endpoint and the reason that the transport gave. */
export interface ConnectionFailure {
  readonly endpoint: string;
  readonly reason: string;
}

/** Its `cause` is the list of failures, one for each endpoint. */
export function connectionFailed(failures: readonly ConnectionFailure[]): ClientError {
  const texts = failures.map(({ endpoint, reason }) => `${endpoint} (${reason})`);
  return localError('CONNECTION_FAILED', `no connection to ${texts.join(', ')}`, failures);
}

/** How grpc-js words a stream that the other end has cancelled. Our own cancellations read differently. */
const CANCELLED_BY_PEER = 'Call cancelled';

/** How grpc-js words a reset stream or connection, as after too many pings. It is not the server's answer. */
const RESET = /^(Bandwidth exhausted or memory limit exceeded$|Received RST_STREAM with code )/;

/**
 * Whether the call was not sent, because its connection has carried 2^30 before. grpc-js passes on only the
 * words of Node's error.
 */
export function isOutOfStreams({ code, message }: ClientError): boolean {
  return code === 'CONNECTION_LOST' && message.includes('internal client error: No stream ID is available');
}

/** Whether a message was above a limit, of the sender or of the receiver. Each library has its own words. */
export function isTooLarge({ status, message }: ClientError): boolean {
  return status === 'RESOURCE_EXHAUSTED' && message.includes('larger than');
}

/** Converts a gRPC status to a `ClientError`. */
export function fromStatus(status: number, details: string, cause?: unknown): ClientError {
  const name = grpcStatusName(status);
  const code = errorCodeOf(details);
  if (code !== undefined)
    return new ClientError(code, details, {
      status: name,
      retry: errorFacts[code].retry,
      fromServer: true,
      cause,
    });
  if (status === GrpcStatus.UNAVAILABLE || RESET.test(details) || details === CANCELLED_BY_PEER)
    return localError('CONNECTION_LOST', details, cause);
  if (status === GrpcStatus.DEADLINE_EXCEEDED) return localError('DEADLINE_EXCEEDED', details, cause);
  if (status === GrpcStatus.CANCELLED) return localError('CANCELLED', details, cause);
  return new ClientError('STATUS', details, { status: name, fromServer: true, cause });
}

/**
 * @param deadline of the call, in epoch ms. etcd cancels the stream then, often before our own timer fires.
 * @internal
 */
export function fromServiceError(error: ServiceError, deadline = Number.POSITIVE_INFINITY): ClientError {
  if (error.details === CANCELLED_BY_PEER && Date.now() >= deadline)
    return localError('DEADLINE_EXCEEDED', 'the call did not finish in time', error);
  return fromStatus(error.code, error.details, error);
}

/**
 * Like `fromServiceError`, but `CONNECTION_FAILED` if grpc-js found no connection for the call. Either that
 * was never sent, or a server that is stopping has declared that it did not take it.
 * @internal
 */
export function fromFailedCall(
  error: ServiceError,
  { call, endpoint, deadline }: { call: Pick<Call, 'getAuthContext'>; endpoint: string; deadline: number },
): ClientError {
  // The words alone prove nothing: a proxy may pass them on after it has done the write. An attempt that
  // got a stream has that connection's context, also without TLS.
  if (error.details.startsWith('No connection established.') && call.getAuthContext() === null)
    return connectionFailed([{ endpoint, reason: error.details.trim() }]);
  return fromServiceError(error, deadline);
}

/** Wraps any thrown value, so that background work always fails with a typed error. */
export function asClientError(error: unknown): ClientError {
  if (error instanceof ClientError) return error;
  const text = error instanceof Error ? error.message : String(error);
  return new ClientError('STATUS', text, { status: 'INTERNAL', cause: error });
}

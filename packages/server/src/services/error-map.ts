/**
 * Maps errors to gRPC statuses; no other module does. Known errors take status and message from the registry
 * in `@quorate/proto` (sem-016, sem-017). Anything else is UNKNOWN with its own message (sem-015).
 */
import { Status } from '@quorate/grpc-server';
import {
  BackendError,
  CompactedError,
  FutureRevisionError,
  ReadCancelledError,
  ReadTooLargeError,
  StoreBusyError,
  StoreClosedError,
  StoreReplacedError,
} from '@quorate/mvcc';
import {
  DecodeError,
  type ErrorCode,
  errorFacts,
  TRY_AGAIN_SUFFIX,
  WireError,
  wireStatus,
} from '@quorate/proto';
import { DomainError } from '../errors.ts';
import { ResponseTooLargeError } from './header.ts';
import { WriteTooLargeError } from './kv/write-size.ts';

/** What goes on the wire: `grpc-status` and `grpc-message`. */
export interface WireStatus {
  readonly status: Status;
  readonly message: string;
}

export function statusOfCode(code: ErrorCode): WireStatus {
  return { status: wireStatus(code), message: errorFacts[code].message };
}

export function statusOfError(error: Error): WireStatus {
  if (error instanceof WireError || error instanceof DecodeError) {
    return { status: Status.INTERNAL, message: `grpc: error unmarshalling request: ${error.message}` };
  }
  if (error instanceof ReadTooLargeError) {
    const message = `${error.message}: read it in pages, or raise --memory-limit`;
    return { status: Status.RESOURCE_EXHAUSTED, message };
  }
  if (error instanceof ResponseTooLargeError || error instanceof WriteTooLargeError) {
    return { status: Status.RESOURCE_EXHAUSTED, message: error.message };
  }
  if (error instanceof DomainError && error.detail !== undefined) {
    return { status: wireStatus(error.code), message: `${errorFacts[error.code].message}: ${error.detail}` };
  }
  // Another member can answer.
  if (error instanceof BackendError && error.code === 'CORRUPTED') {
    return { status: Status.UNAVAILABLE, message: error.message };
  }
  const code = codeOf(error);
  return code === null ? { status: Status.UNKNOWN, message: error.message } : statusOfCode(code);
}

/**
 * For a failure on the way to opening a stream. etcd's Go client logs in before it resumes its watches, and
 * ends them for good unless that fails with UNAVAILABLE and a text that it does not know
 * (tests/findings/clientv3-ends-watches-when-a-login-must-wait.sh).
 */
export function resumableStatusOf(error: Error): WireStatus {
  const { status, message } = statusOfError(error);
  const isTransient = status === Status.UNAVAILABLE || codeOf(error) === 'TOO_MANY_REQUESTS';
  return isTransient
    ? { status: Status.UNAVAILABLE, message: message + TRY_AGAIN_SUFFIX }
    : { status, message };
}

function codeOf(error: Error): ErrorCode | null {
  if (error instanceof DomainError) return error.code;
  if (error instanceof CompactedError) return 'COMPACTED';
  if (error instanceof FutureRevisionError) return 'FUTURE_REVISION';
  if (error instanceof ReadCancelledError) return 'REQUEST_CANCELED';
  if (error instanceof StoreBusyError) return 'TOO_MANY_REQUESTS';
  if (error instanceof StoreClosedError) return 'SERVER_STOPPED';
  // A snapshot replaced the store during the read. Clients retry on this code.
  if (error instanceof StoreReplacedError) return 'LEADER_CHANGED';
  return null;
}

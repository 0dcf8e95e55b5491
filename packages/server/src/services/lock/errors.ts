/** As in etcd, lock and election errors keep their message but mostly have the status UNKNOWN (sem-200). */
import { Status, type UnaryCall } from '@quorate/grpc-server';
import { type ErrorCode, errorFacts, wireStatus } from '@quorate/proto';
import { DomainError } from '../../errors.ts';
import { statusOfError } from '../error-map.ts';

/** Keeps only the statuses that clients act on: UNAVAILABLE, cancellation and that of a quota. */
export function unknownStatus(error: Error): { readonly status: Status; readonly message: string } {
  const { status, message } = statusOfError(error);
  const isQuota = error instanceof DomainError && error.code === 'QUOTA_EXCEEDED';
  const isKept = isQuota || status === Status.UNAVAILABLE || status === wireStatus('REQUEST_CANCELED');
  return { status: isKept ? status : Status.UNKNOWN, message };
}

export function failUnknown(call: UnaryCall, error: Error): void {
  const { status, message } = unknownStatus(error);
  call.fail(status, message);
}

export function refuseUnknown(call: UnaryCall, code: ErrorCode): void {
  call.fail(Status.UNKNOWN, errorFacts[code].message);
}

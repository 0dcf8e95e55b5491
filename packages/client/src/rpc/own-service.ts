/** Quorate's own gRPC service, and how to tell that a server lacks it. */
import { services } from '@quorate/proto';
import { ClientError, localError } from '../base/errors.ts';
import type { CallOptions } from '../base/options.ts';

export const QUORATE: (typeof services)['quoratepb.Quorate'] = services['quoratepb.Quorate'];

/** Whether a call failed because the server does not have its method, as etcd lacks those of Quorate. */
export function isUnsupported(error: unknown): boolean {
  if (!(error instanceof ClientError) || error.code !== 'STATUS') return false;
  // A gateway answers an unknown path with 404, as JSON or as plain text.
  return ['UNIMPLEMENTED', 'NOT_FOUND'].includes(error.status) || error.message.startsWith('HTTP 404');
}

/** @returns null if the server does not have the method */
export async function ifSupported<Response>(call: Promise<Response>): Promise<Response | null> {
  try {
    return await call;
  } catch (error) {
    if (isUnsupported(error)) return null;
    throw error;
  }
}

/** The options that apply to each of the calls that one method makes. */
export function callOptionsOf({ signal, timeoutMs, requireLeader }: CallOptions): CallOptions {
  return {
    ...(signal && { signal }),
    ...(timeoutMs !== undefined && { timeoutMs }),
    ...(requireLeader !== undefined && { requireLeader }),
  };
}

export function checkSeparator(separator: Uint8Array): Uint8Array {
  if (separator.length === 0) throw localError('INVALID_ARGUMENT', 'a separator must not be empty');
  return separator;
}

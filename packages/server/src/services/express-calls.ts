import { services } from '@quorate/proto';
import { decodeRangeRequest } from './kv/requests.ts';

const RANGE = services['etcdserverpb.KV'].Range.path;

/**
 * See `GrpcServerOptions.isExpress`. Everything but a Range of many keys passes, so that a client which is
 * reading large lists can still renew its leadership or take a lock.
 */
export function isExpress(path: string, request: Uint8Array): boolean {
  if (path !== RANGE) return true;
  try {
    const { rangeEnd, limit, countOnly } = decodeRangeRequest(request);
    return rangeEnd.length === 0 || limit === 1 || countOnly;
  } catch {
    // The answer is an error.
    return true;
  }
}

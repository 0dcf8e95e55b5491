/** Checks the keys of a lease against permissions by a skip scan: one key vouches for its whole interval. */
import type { Store } from '@quorate/mvcc';
import { EMPTY_BYTES } from '@quorate/proto';
import type { KeyRanges } from './key-ranges.ts';

/** A smaller lease takes one read. Each further read doubles, in case there is little to skip. */
const FIRST_BATCH_KEYS = 4;

/** @returns whether all keys of the lease are in `ranges` */
export function scanLease(store: Pick<Store, 'leaseKeys'>, ranges: KeyRanges, id: bigint): boolean {
  let low: Uint8Array | null = EMPTY_BYTES;
  for (let limit = FIRST_BATCH_KEYS; low !== null; limit *= 2) {
    const keys = store.leaseKeys(id, low, limit);
    for (const key of keys) {
      const interval = ranges.intervalOf(key);
      if (interval === null) return false;
      low = interval.end;
    }
    if (keys.length < limit) break;
  }
  return true;
}

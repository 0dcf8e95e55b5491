/** The procedures that give a key a TTL within their entry. `../lease/key-leases.ts` has their leases. */
import { admit, formatLedger, isValidRate, parseLedger } from '@quorate/client/internal';
import type { KeyRecord } from '@quorate/mvcc';
import type { Admission, RateRequest, RunRequest } from '@quorate/proto';
import { type Applying, PUT_BYTES } from '../operation/definition.ts';
import { keyText } from './range.ts';
import type { ProcedureOutcome } from './results.ts';

/** @returns null if the request names another procedure */
export function applyExpiring(
  { key, put, grant, rate }: RunRequest,
  entry: Applying,
): ProcedureOutcome['result'] | null {
  const { transaction } = entry;
  if (grant !== undefined) return { lease: entry.grantForKeys(Number(grant.ttlSec)) };
  if (put !== undefined) {
    transaction.put(key, put.value, entry.grantForKeys(Number(put.ttlSec)));
    return {};
  }
  if (rate === undefined) return null;
  if (!isValidRate(rate.limit, Number(rate.perMs))) return { refusal: 'was asked for a rate out of range' };
  const { admission, text } = decideRate(transaction.get(key), rate, entry.timeMs);
  if (text !== null) {
    entry.charge(PUT_BYTES + key.length + text.length);
    transaction.put(key, Buffer.from(text), entry.grantForKeys(Math.ceil(Number(rate.perMs) / 1000)));
  }
  return { admission };
}

/** @returns the answer, and the key's new value if it changes */
export function decideRate(
  stored: KeyRecord | null,
  { limit, perMs, count }: RateRequest,
  timeMs: number,
): { readonly admission: Admission; readonly text: string | null } {
  const rate = { limit, perMs: Number(perMs) };
  // A stamp has whole milliseconds.
  const now = { earliestMs: Math.floor(timeMs), latestMs: Math.floor(timeMs) + 1 };
  // A key without a lease was written by somebody else, and would never expire.
  const text = stored === null || stored.lease === 0n ? '' : keyText(stored.value);
  const { admission, buckets } = admit(parseLedger(text, 'members', rate, now), rate, Number(count), now);
  return { admission, text: buckets && formatLedger('members', buckets) };
}

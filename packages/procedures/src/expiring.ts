/** The procedures that give a key a TTL. Only a member runs them, since each grants a lease. */
import type { Admission, AdmitRequest, ExpiringPut, KeyLeaseGrant, RateRequest } from '@quorate/proto';
import {
  nothing,
  type Procedure,
  type ProcedureDecision,
  type ProcedureRecord,
  textOf,
} from './procedure.ts';
import { admit, type Bucket, formatWindow, isValidRate, parseWindow } from './sliding-window.ts';

export function putWithTtl({ value, ttlSec }: ExpiringPut): ProcedureDecision {
  return { unchanged: [], writes: [['', value, 0n]], grantTtlSec: Number(ttlSec), result: {} };
}

export function grantForKey({ ttlSec }: KeyLeaseGrant): ProcedureDecision {
  return { unchanged: [], writes: [], grantTtlSec: Number(ttlSec), result: {} };
}

type AnyRateRequest = RateRequest & Partial<AdmitRequest>;

export function isValidRateRequest({ limit, perMs, cost }: AnyRateRequest): boolean {
  return isValidRate(limit, Number(perMs)) && cost !== 0;
}

/**
 * @param outlasts tells whether a lease's deadline is after a time. Where leases have deadlines, a new one
 *   gets a spare second, so that a busy key does not need another for each write.
 */
export function* limitRate(
  rate: AnyRateRequest,
  timeMs: number,
  outlasts?: (lease: bigint, timeMs: number) => boolean,
): Procedure {
  if (!isValidRateRequest(rate)) return nothing({ refusal: 'was asked for a rate out of range' });
  const [found] = yield [{ name: '', wants: 'values' }];
  const [stored] = found!.records;
  const { admission, buckets, keptMs } = decideRate(stored, rate, timeMs);
  if (buckets === null) return nothing({ admission });
  const text = formatWindow('members', buckets);
  if (stored?.lease && outlasts?.(stored.lease, timeMs + keptMs))
    return { unchanged: [], writes: [['', text, stored.lease]], result: { admission } };
  return {
    unchanged: [],
    writes: [['', text, 0n]],
    grantTtlSec: Math.ceil(keptMs / 1000) + (outlasts ? 1 : 0),
    result: { admission },
  };
}

/** @returns the answer, the window's new buckets if they change, and for how long they must be kept */
export function decideRate(
  stored: Pick<ProcedureRecord, 'value' | 'lease'> | undefined,
  { limit, perMs, count, cost, fixed }: AnyRateRequest,
  timeMs: number,
): { readonly admission: Admission; readonly buckets: Bucket[] | null; readonly keptMs: number } {
  const rate = { limit, perMs: Number(perMs), fixed };
  // A stamp has whole milliseconds.
  const now = { earliestMs: Math.floor(timeMs), latestMs: Math.floor(timeMs) + 1 };
  // A key without a lease was written by somebody else, and would never expire.
  const text = stored?.lease ? textOf(stored)! : '';
  const { admission, buckets } = admit(
    parseWindow(text, 'members', rate, now),
    rate,
    Number(count),
    now,
    cost,
  );
  const keptMs = fixed && buckets?.[0] ? buckets[0][0] - now.earliestMs : rate.perMs;
  return { admission, buckets, keptMs };
}

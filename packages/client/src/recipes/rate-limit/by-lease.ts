/**
 * A rate limit on a server that runs no procedures. Its only clock is the time that a lease has left, in
 * whole seconds. So the key's lease is the clock: it shows minus the time left, and the window moves to a new
 * lease before the old one is too short. A new leader restarts leases, which only makes admissions count
 * longer.
 */

import { admit, type Bucket, formatWindow, parseWindow, type Rate } from '@quorate/procedures';
import type { Admission } from '@quorate/proto';
import { hasCode } from '../../base/waiting.ts';
import type { Keyspace } from '../../keyspace/keyspace.ts';
import { compare, op } from '../../kv/txn.ts';

/** @returns null, without effect, if another caller was faster */
export async function admitByLease(
  { kv, lease }: Keyspace,
  key: string,
  rate: Rate,
  count: number,
  cost: number,
): Promise<Admission | null> {
  const stored = await kv.get(key);
  let leaseId = stored?.lease ?? 0n;
  const time = leaseId === 0n ? null : await lease.timeToLive(leaseId);
  const latestMs = -1000 * Math.max(0, time?.remainingSec ?? 0);
  const now = { earliestMs: latestMs - (time === null ? 0 : 1000), latestMs };
  const decision = admit(
    parseWindow(time === null ? '' : stored!.text, 'lease', rate, now),
    rate,
    count,
    now,
    cost,
  );
  let { buckets } = decision;
  if (buckets === null) return decision.admission;
  if (buckets.some(([untilMs]) => untilMs > 0)) {
    const { id, ttlSec } = await lease.grant(2 * Math.ceil(rate.perMs / 1000) + 2);
    const moved = ([untilMs, each]: Bucket): Bucket => [
      Math.min(untilMs - now.earliestMs, rate.perMs) - 1000 * ttlSec,
      each,
    ];
    [leaseId, buckets] = [id, buckets.map(moved)];
  }
  try {
    const { succeeded } = await kv
      .txn()
      .if(compare.modRevision(key, '=', stored?.modRevision ?? 0))
      .do(op.put(key, formatWindow('lease', buckets), { lease: leaseId }))
      .commit();
    return succeeded ? decision.admission : null;
  } catch (error) {
    if (hasCode(error, 'LEASE_NOT_FOUND')) return null;
    throw error;
  }
}

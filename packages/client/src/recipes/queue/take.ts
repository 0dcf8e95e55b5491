/** One call of `Queue.takeMany`: it waits for items, and claims them under a lease of their own. */
import { hasCode, throwIfAborted } from '../../base/waiting.ts';
import { discard, type WaitOptions } from '../client.ts';
import type { Claimed, StepRunner } from './run-step.ts';
import { Waiter } from './waiter.ts';

export async function take(
  steps: StepRunner,
  limit: number,
  ttlSec: number,
  options: WaitOptions,
): Promise<readonly Claimed[]> {
  const waiter = new Waiter(steps, options);
  let jobs: readonly Claimed[] = [];

  async function claim(): Promise<void> {
    const lease = await steps.leaseForClaims(ttlSec);
    try {
      // Nobody would get the receipts, and the items would stay hidden for their TTL.
      throwIfAborted(options.signal);
      const outcome = await steps.run({ take: { lease, ttlSec, limit, place: waiter.place } });
      jobs = outcome.jobs;
      if (jobs.length === 0 && outcome.shortage !== undefined) throw outcome.shortage;
    } catch (error) {
      // An outage can last from the grant of a lease to beyond its end.
      if (!hasCode(error, 'LEASE_NOT_FOUND')) throw error;
    } finally {
      // This also undoes a claim whose response was lost.
      if (jobs.length === 0 && lease !== 0n) await discard(steps.client, lease);
    }
  }

  try {
    while (jobs.length === 0 && (await waiter.untilReady(limit))) await waiter.wait.persist(claim);
    return jobs;
  } finally {
    const leaving = waiter.leave();
    // The time of a delivery is running, and its claim has already removed the waiter's key.
    if (jobs.length === 0) await leaving;
  }
}

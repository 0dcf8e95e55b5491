/**
 * Spreads out the expiries that pile up after a leader change (sem-097).
 *
 * A new leader restarts every TTL, so leases with equal TTLs would all expire at once. This delays some of
 * them so that at most `maxPerSec` expire in any second. No lease is shortened.
 *
 *   maxPerSec 2, expiries  10.0 10.0 10.0 10.2 10.9 12.5  (seconds)
 *                becomes   10.0 10.0 11.0 11.0 12.0 12.5
 */

import { ascendingOrder } from './ascending-order.ts';
import type { LeaseTable } from './lease-table.ts';

/** @param slots of the leases to spread. Keeping a `Lease` for each would cost more than the sorting. */
export function spreadExpiries(leases: LeaseTable, slots: readonly number[], maxPerSec: number): void {
  if (slots.length <= maxPerSec) return;
  const times = new Float64Array(slots.length);
  for (let at = 0; at < slots.length; at++) times[at] = leases.at(slots[at]!).expiryMs;
  const order = ascendingOrder(times);
  for (let place = maxPerSec; place < order.length; place++) {
    // Both arguments are non-decreasing, so the order stays.
    const at = order[place]!;
    times[at] = Math.max(times[at]!, times[order[place - maxPerSec]!]! + 1000);
  }
  for (let at = 0; at < slots.length; at++) leases.at(slots[at]!).expiryMs = times[at]!;
}

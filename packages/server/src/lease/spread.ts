/**
 * Spreads out the expiries that pile up after a leader change (sem-097).
 *
 * A new leader restarts every TTL, so leases with equal TTLs would all expire at once. This delays some of
 * them so that at most `maxPerSec` expire in any second. No lease is shortened.
 *
 *   maxPerSec 2, expiries  10.0 10.0 10.0 10.2 10.9 12.5  (seconds)
 *                becomes   10.0 10.0 11.0 11.0 12.0 12.5
 */
import type { Lease } from './lease-table.ts';

export function spreadExpiries(leases: readonly Lease[], maxPerSec: number): void {
  if (leases.length <= maxPerSec) return;
  const byExpiry = [...leases].sort((one, other) => one.expiryMs - other.expiryMs);
  for (let index = maxPerSec; index < byExpiry.length; index++) {
    const lease = byExpiry[index]!;
    // Both arguments are non-decreasing, so the list stays sorted.
    lease.expiryMs = Math.max(lease.expiryMs, byExpiry[index - maxPerSec]!.expiryMs + 1000);
  }
}

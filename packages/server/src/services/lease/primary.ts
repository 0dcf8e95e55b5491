/**
 * Confirms leadership before a lease is renewed or its TTL reported.
 *
 * A partitioned leader could otherwise renew a lease that the new leader is about to expire. So renewals join
 * the current ReadIndex round (sem-093), which also waits for committed entries to be applied (sem-092). A
 * single member that is up to date needs no round.
 *
 * Too many writes, or one large delete, must not end every session. So a lease is renewed without that wait
 * if no unapplied entry can end it. If its call has other leases that may end, it waits that long.
 */

import { ApplyLagError } from '../../consensus/reads.ts';
import { DomainError } from '../../errors.ts';
import type { ServedMember } from '../../member/views.ts';

export type PrimaryMember = Pick<
  ServedMember,
  'env' | 'lessor' | 'committedIndex' | 'appliedIndex' | 'members' | 'confirmRead' | 'revocations'
>;

/** How long a lease call waits for committed entries to be applied (sem-092). */
const APPLY_WAIT_MS = 1_000;

/**
 * Calls `done` once: with null, with NOT_PRIMARY_LESSOR if another member leads, or with the read's error.
 * `onlyLags` tells a renewal that the leadership was confirmed all the same; see `outlivesBacklog`. A query
 * may list the lease's keys, and so needs every entry applied.
 * @param renewedIds null for a query
 */
export function confirmPrimary(
  member: PrimaryMember,
  renewedIds: readonly bigint[] | null,
  done: (error: Error | null, onlyLags?: boolean) => void,
): void {
  if (!member.lessor.primary) {
    done(new DomainError('NOT_PRIMARY_LESSOR'));
    return;
  }
  const upToDate = member.appliedIndex >= member.committedIndex;
  if (upToDate && member.members().length === 1) {
    done(null);
    return;
  }
  // Without a quorum, the leader would log the expiry of a lease in use, and commit that later.
  for (const id of renewedIds ?? []) member.lessor.postponeExpiry(id);
  const onRead = (error: Error | null): void => {
    const code = error instanceof DomainError ? error.code : null;
    if (code === 'SERVER_STOPPED') done(error);
    // Reads learn of a lost leadership before the lessor does.
    else if (code === 'LEADER_CHANGED' || !member.lessor.primary) done(new DomainError('NOT_PRIMARY_LESSOR'));
    else if (
      error instanceof ApplyLagError ||
      (error !== null && member.appliedIndex < member.committedIndex)
    )
      done(
        new DomainError('TIMEOUT_WAIT_APPLIED_INDEX'),
        renewedIds !== null && error instanceof ApplyLagError,
      );
    else done(error);
  };
  const urgency = renewedIds && {
    ignoresBacklog: () => renewedIds.every((id) => outlivesBacklog(member, id)),
  };
  member.confirmRead(member.env.monotonicMs() + APPLY_WAIT_MS, onRead, urgency);
}

/** Whether the lease exists, and still will when the leader has applied its whole log. */
export function outlivesBacklog({ lessor, revocations, appliedIndex }: PrimaryMember, id: bigint): boolean {
  return lessor.exists(id) && !revocations.mayEnd(id, appliedIndex);
}

/** Whether the lease has run out and is not revoked yet (sem-094). */
export function awaitsRevocation({ lessor }: Pick<ServedMember, 'lessor'>, id: bigint): boolean {
  return lessor.view(id)?.remainingMs === 0;
}

/** The log entries that change leases. */

export interface LeaseGrantOperation {
  readonly kind: 'lease-grant';
  readonly id: bigint;
  /** Effective TTL, already raised to the minimum. */
  readonly ttlSec: number;
}

export interface LeaseRevokeOperation {
  readonly kind: 'lease-revoke';
  readonly id: bigint;
}

/**
 * Revokes an expired lease. Takes effect only in the term that observed the expiry, because a new leader
 * restarts the countdown, and only if the id has not been granted again.
 */
export interface LeaseExpireOperation {
  readonly kind: 'lease-expire';
  readonly id: bigint;
  /** Log index of the grant; 0 for a lease stored without one. */
  readonly grantIndex: number;
  readonly term: number;
}

/** The remaining TTLs as counted by the leader of `term`, for later leaders to resume from. */
export interface LeaseCheckpointOperation {
  readonly kind: 'lease-checkpoint';
  /** 0 is valid in any term. */
  readonly term: number;
  readonly checkpoints: readonly {
    readonly id: bigint;
    /** Log index of the grant; 0 matches any lease with this id. */
    readonly grantIndex: number;
    /** 0 resets the lease to its full TTL. */
    readonly remainingTtlSec: number;
  }[];
}

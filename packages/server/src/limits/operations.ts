/** The log entries that change quotas and the limits of users. A bound of 0 means that there is none. */

export interface QuotaBounds {
  readonly maxKeys: number;
  /** Bounds the current keys and values. */
  readonly maxBytes: number;
  /** Bounds those together with the history that no compaction has passed yet. */
  readonly maxTotalBytes: number;
}

export interface QuotaSetOperation extends QuotaBounds {
  readonly kind: 'quota-set';
  readonly prefix: Uint8Array;
}

export interface QuotaDeleteOperation {
  readonly kind: 'quota-delete';
  readonly prefix: Uint8Array;
}

/** Counts some more of the keys that a new quota found in its prefix. */
export interface QuotaCountOperation {
  readonly kind: 'quota-count';
}

export interface UserBounds {
  readonly callsPerSec: number;
  readonly bytesPerSec: number;
  readonly maxWatches: number;
  readonly maxLeases: number;
}

/** Replaces the limits of a user. One without any bound removes them. */
export interface UserLimitsOperation extends UserBounds {
  readonly kind: 'user-limits';
  readonly user: string;
}

export type LimitOperation =
  QuotaSetOperation | QuotaDeleteOperation | QuotaCountOperation | UserLimitsOperation;

/** The log entries that change quotas and the limits of users. A bound of 0 means that there is none. */
import { ROOT_ONLY } from '../operation/access.ts';
import type { Definition } from '../operation/definition.ts';
import type { Quotas } from './quotas.ts';
import type { UserLimits } from './user-limits.ts';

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

export interface State {
  readonly quotas: Quotas;
  readonly userLimits: UserLimits;
}

export const QUOTA_SET: Definition<QuotaSetOperation, State> = {
  kind: 'quota-set',
  code: 26,
  level: 1,
  whenCorrupt: 'applied',
  whenFollowing: 'refused',
  write(out, { prefix, maxKeys, maxBytes, maxTotalBytes }) {
    out.bytes(prefix);
    out.number(maxKeys);
    out.number(maxBytes);
    out.number(maxTotalBytes);
  },
  read: (input) => ({
    kind: 'quota-set',
    prefix: input.bytes(),
    maxKeys: input.number(),
    maxBytes: input.number(),
    maxTotalBytes: input.number(),
  }),
  access: () => ROOT_ONLY,
  cost: () => 'administers',
  apply: (operation, { quotas }, { transaction }) => quotas.applySet(transaction, operation),
};

export const QUOTA_DELETE: Definition<QuotaDeleteOperation, State> = {
  kind: 'quota-delete',
  code: 27,
  level: 1,
  whenCorrupt: 'applied',
  whenFollowing: 'refused',
  write: (out, { prefix }) => out.bytes(prefix),
  read: (input) => ({ kind: 'quota-delete', prefix: input.bytes() }),
  access: () => ROOT_ONLY,
  cost: () => 'frees',
  apply: ({ prefix }, { quotas }, { transaction }) => quotas.applyDelete(transaction, prefix),
};

export const QUOTA_COUNT: Definition<QuotaCountOperation, State> = {
  kind: 'quota-count',
  code: 28,
  level: 1,
  whenCorrupt: 'applied',
  whenFollowing: 'refused',
  write() {},
  read: () => ({ kind: 'quota-count' }),
  access: () => null,
  cost: () => 'overwrites',
  apply: (_, { quotas }, { transaction }) => quotas.applyCount(transaction),
};

export const USER_LIMITS: Definition<UserLimitsOperation, State> = {
  kind: 'user-limits',
  code: 29,
  level: 1,
  whenCorrupt: 'applied',
  whenFollowing: 'refused',
  write(out, { user, callsPerSec, bytesPerSec, maxWatches, maxLeases }) {
    out.text(user);
    out.number(callsPerSec);
    out.number(bytesPerSec);
    out.number(maxWatches);
    out.number(maxLeases);
  },
  read: (input) => ({
    kind: 'user-limits',
    user: input.text(),
    callsPerSec: input.number(),
    bytesPerSec: input.number(),
    maxWatches: input.number(),
    maxLeases: input.number(),
  }),
  access: () => ROOT_ONLY,
  cost: () => 'administers',
  apply: (operation, { userLimits }, { transaction }) => userLimits.applySet(transaction, operation),
};

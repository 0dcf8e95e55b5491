/** How far applying may lag behind the commit index. */

/** Committed entries that may wait to be applied before new proposals are refused. */
export const MAX_APPLY_BACKLOG = 5000;

/** Lease expiry gets higher limits, so that locks are still released under overload. The lessor bounds it. */
export const EXPIRY_LIMIT_FACTOR = 2;

/** With a longer backlog, a leader lets no lease expire. */
export const MAX_EXPIRY_BACKLOG = EXPIRY_LIMIT_FACTOR * MAX_APPLY_BACKLOG;

/**
 * Numbers that both sides of the wire rely on. Servers may be configured away from the defaults; clients may
 * not assume more than these.
 */
export const limits = {
  /** Largest encoded proposal (`--max-request-bytes`). */
  maxRequestBytes: 1_572_864,
  /** How far a received gRPC message may exceed `maxRequestBytes`. */
  grpcOverheadBytes: 524_288,
  /** Compares, or operations of one branch, in a transaction (`--max-txn-ops`). */
  maxTxnOps: 128,
  /** Longest lease, in seconds. */
  maxLeaseTtlSec: 9_000_000_000,
  /** Largest message that a client sends. */
  clientSendBytes: 2 * 1024 * 1024,
  /** Largest gRPC message where no other limit applies. */
  maxMessageBytes: 2_147_483_647,
  /** Learners in one cluster (`--max-learners`). */
  maxLearners: 1,
  /** Backend quota when `--quota-backend-bytes` is 0. */
  defaultQuotaBytes: 2_147_483_648,
  /** Quota above which a server warns, since no larger file has been measured. */
  suggestedMaxQuotaBytes: 40 * 1024 * 1024 * 1024,
} as const;

/** By default a prefix may have as much history as current bytes, and at least this much. */
const MIN_HISTORY_BYTES = 16 * 1024 * 1024;

/** A quota's bound on current bytes and history together, unless another is given. 0 stands for none. */
export function defaultTotalBytes(maxBytes: number): number {
  if (maxBytes === 0) return 0;
  return Math.min(Number.MAX_SAFE_INTEGER, maxBytes + Math.max(maxBytes, MIN_HISTORY_BYTES));
}

/** Request metadata that etcd's clients send and its servers read; all lower case. */
export const metadataKeys = {
  token: 'token',
  /** Read when `token` is absent. */
  authorization: 'authorization',
  /** `true`: fail rather than answer from a member that knows no leader. */
  hasLeader: 'hasleader',
  clientApiVersion: 'client-api-version',
} as const;

/** The etcd release that we are compatible with; every version we report derives from it. */
const VERSION = '3.7.5';
const MINOR = VERSION.slice(0, VERSION.lastIndexOf('.'));

/** The versions that a server reports. Clients enable features based on them. */
export const etcdApi = {
  version: VERSION,
  /** Major and minor version only. */
  apiVersion: MINOR,
  /** The version of the storage format, shared by all patches of a minor release. */
  storageVersion: `${MINOR}.0`,
} as const;

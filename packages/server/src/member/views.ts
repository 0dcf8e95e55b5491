/**
 * What the layers above may know of a member. Only the wiring starts and stops one, and so knows the class.
 */

import type { EventBatch } from '@quorate/mvcc';
import type { Entry } from '@quorate/raft';
import type { Move } from '../apply/move.ts';
import type { Operation } from '../apply/operations.ts';
import type { StoredSettings } from '../apply/stored-settings.ts';
import type { CertificateRegister } from '../certificates/register.ts';
import type { ClusterAdmin } from '../cluster/admin.ts';
import type { Accounts } from '../config/accounts.ts';
import type { ActingHost, ConsensusHost, MemberStatus } from '../consensus/host.ts';
import type { PendingRevocations } from '../consensus/pending-revocations.ts';
import type { ProposalDone } from '../consensus/proposals.ts';
import type { Cancellable } from '../errors.ts';
import type { IdentityGuard } from '../identity/guard.ts';
import type { Lessor } from '../lease/lessor.ts';
import type { Throttle } from '../limits/throttle.ts';
import type { UserLimits } from '../limits/user-limits.ts';
import type { Caller } from '../operation/access.ts';
import type { Histogram } from '../telemetry/histogram.ts';
import type { Timeline } from '../telemetry/timeline.ts';
import type { ActivityMetrics } from './activity-metrics.ts';

/** The member as services and features see it. */
export interface ServedMember
  extends ConsensusHost,
    Pick<ActingHost, 'auth' | 'quotas' | 'confirmRead' | 'abort'> {
  /** Every buffer that a client can make grow is reserved in one of these. */
  readonly memory: Accounts;
  readonly lessor: Lessor;
  readonly certificates: CertificateRegister;
  readonly userLimits: UserLimits;
  readonly settings: StoredSettings;
  readonly move: Pick<Move, 'isFollowing' | 'state' | 'opened'>;
  readonly throttle: Throttle;
  /** Membership changes, leadership transfer and downgrades. */
  readonly cluster: ClusterAdmin;
  readonly revocations: PendingRevocations;
  /** Resolves once it has `ended`: after the call that ended it, and before the store is closed. */
  readonly halted: Promise<void>;
  /** Resolves when everything is closed: with the cause of the failure, or null after `stop`. */
  readonly stopped: Promise<Error | null>;
  /** No leader has been known since the start. */
  readonly awaitsFirstLeader: boolean;
  /** Also true for a joining member that has not yet applied its own addition. */
  readonly isLearner: boolean;
  /** True until this member has applied its own addition. Its store may lack keys and users until then. */
  readonly isJoining: boolean;
  /** The store may be older than what clients have seen, so serializable reads and watches are refused. */
  readonly isStale: boolean;
  /** The member is stale and not about to catch up, so a call that needs the cluster would time out. */
  readonly isCutOff: boolean;
  /** Its disk is nearly full, so it leaves the work to the others. See `stand-back.ts`. */
  readonly standsBack: boolean;
  /** Whether the member list holds this member's current name and client URLs. */
  readonly isPublished: boolean;
  /** Whether a write to the log is long overdue. Requests may still succeed, but its vote is missing. */
  readonly isLogHung: boolean;
  /** The version the members agreed on, such as `3.7.0`; null until they have. */
  readonly clusterVersion: string | null;
  /** The target version of the downgrade in progress, or null. */
  readonly downgradeTarget: string | null;
  isRemoved(memberId: bigint): boolean;
  /**
   * Replicates and applies an operation, after checking size, load and quota (sem-012, sem-013, sem-176).
   * @param operation encoded before this returns, so its bytes may be views into the request
   * @param encodedBytes size of the request on the wire, for the size limit
   * @param deadlineMs the caller's deadline on `env.monotonicMs()`; the request timeout applies as well
   * @param done called exactly once, possibly synchronously. After SERVER_STOPPED or a timeout the
   *   operation may or may not have been applied.
   * @param caller whose permissions the applier checks; null: an anonymous one
   * @param call until it is cancelled, an operation that a leader has lost goes to the next one. Without it,
   *   such an operation fails with NO_LEADER.
   * @param peer the client's address, for the revision's stamp. Default: that of `call`.
   */
  propose(
    operation: Operation,
    encodedBytes: number,
    deadlineMs: number,
    done: ProposalDone,
    caller?: Caller | null,
    call?: (Cancellable & { readonly peer?: string }) | null,
    peer?: string,
  ): void;
  /** What a read that `peer` passed on in `term` must see at most; null if it needs `confirmRead`. */
  readIndexFor(peer: bigint, term: number): number | null;
  /** Reports changed keys in revision order, once they are visible and before the writer gets its answer. */
  onApplied(listener: (batch: EventBatch) => void): void;
  /**
   * Reports that a snapshot has replaced the store's content, or its revision has jumped. `onApplied` does
   * not.
   */
  onStoreReplaced(listener: () => void): void;
}

/** The member as metrics and diagnostics see it. */
export interface MeasuredMember extends ServedMember {
  /** Duration of WAL syncs. */
  readonly syncSeconds: Histogram;
  /** Duration of the store's disk transactions. */
  readonly commitSeconds: Histogram;
  readonly activity: ActivityMetrics;
  readonly guard: Pick<IdentityGuard, 'sightings'>;
  /** Of the latest proposal or read. `RequestMonitor` picks it up to explain a slow call. */
  newestTimeline: Timeline | null;
  readonly pendingProposals: number;
  /** The level that the members agreed on, as applied here. See `../membership/features.ts`. */
  readonly featureLevel: number;
  /** Totals since start-up, for metrics. */
  counts(): MemberCounts;
}

export interface MemberCounts {
  readonly proposalsFailed: number;
  readonly readsFailed: number;
  readonly slowReadRounds: number;
  readonly slowApplies: number;
  readonly lateHeartbeats: number;
  readonly proposalBytes: number;
  readonly raftLogBytes: number;
  readonly logBytes: number;
  readonly diskWaitMs: { readonly log: number; readonly store: number };
  readonly isInstalling: boolean;
  readonly promotions: ClusterAdmin['promotions'];
}

/** The member as a cache of its keys sees it, which must learn of a change before any client does. */
export interface CachedMember extends ServedMember, Pick<MeasuredMember, 'newestTimeline'> {
  /** Like `onApplied`, but before any listener could tell a client of the change. For a cache. */
  onAppliedFirst(listener: (batch: EventBatch) => void): void;
  /**
   * Reports a change of leader, role or membership, a replaced store and the member's end, before any client
   * can learn of it from this member.
   */
  onStatusChange(listener: () => void): void;
}

/** The member as a reader of its log sees it, such as the backup. */
export interface LoggedMember
  extends MemberStatus,
    Pick<ActingHost, 'whenLogged' | 'abort'>,
    Pick<ServedMember, 'stopped' | 'onStoreReplaced'> {
  /** Tells this process from others that have run as the member. */
  readonly incarnation: string;
  /** The rolling hash of the state at `appliedIndex`. */
  readonly stateHash: bigint;
  /** About `maxBytes` of the log entries in `[low, high)`; none if the log does not hold entry `low`. */
  logEntries(low: number, high: number, maxBytes: number): readonly Entry[];
  /** Keeps the entries from `index` on in the log, up to `config.maxLogBacklogBytes` of them. */
  retainLogFrom(index: number): void;
  /** Reports that a batch of entries has been applied, whether or not it changed any key. */
  onProgress(listener: () => void): void;
}

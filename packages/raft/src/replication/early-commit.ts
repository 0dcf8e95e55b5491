/**
 * Early commit: where the leader and one follower are a quorum, that follower commits by itself.
 *
 * The leader *announces* how far its own log is durable. What is on the follower's disk too is then on a
 * quorum, so a forwarded proposal takes one round trip instead of two:
 *
 *     usual   propose ──▶   ◀── append     acknowledge ──▶   ◀── commit
 *     early   propose ──▶   ◀── append, and "durable" after the leader's sync
 *
 * A follower may so commit before the leader knows, and reads must allow for that (`../read-index.ts`).
 */
import type { Raft } from '../raft.ts';
import type { Progress } from '../tracker/progress.ts';
import type { NodeId } from '../types.ts';

/** The `Message.context` of an acknowledgement from a follower that understands announcements. */
export const COMMITS_EARLY = 1n;

/** Reads wait for what is announced, and must not wait for a long transfer. */
const MAX_UNCOMMITTED_BYTES = 256 * 1024;

/** Leader: the index to announce to this follower now, or 0. */
export function indexToAnnounce(raft: Raft, to: NodeId, progress: Progress): number {
  const { log } = raft;
  if (!progress.commitsEarly) return 0;
  const durable = raft.tracker.matched(raft.id);
  if (durable <= log.committed || log.uncommittedBytes > MAX_UNCOMMITTED_BYTES) return 0;
  // Then every uncommitted entry is of this term (thesis §3.6.2), and none changes the quorum.
  const isSteady = raft.hasCommittedInTerm && raft.pendingConfIndex <= log.applied;
  return isSteady && raft.isQuorumWith(to) && allVotersKeepUp(raft) ? durable : 0;
}

/** If a follower vanishes with an announcement, reads stop until the other one has those entries. */
function allVotersKeepUp({ tracker, config }: Raft): boolean {
  for (const { learner, state, lagTicks } of tracker.progress.values()) {
    if (!learner && (state !== 'replicate' || 2 * lagTicks > config.electionTicks)) return false;
  }
  return true;
}

/**
 * Leader: whether others have committed entries that this follower could only commit by itself, once its
 * disk has them.
 */
export function isStraggler(raft: Raft, id: NodeId, { state, match, next, toldCommit }: Progress): boolean {
  const untold = Math.min(raft.log.committed, next - 1);
  return id !== raft.id && state === 'replicate' && Math.max(match, toldCommit) < untold;
}

/** Follower: commits what is durable both here and on the leader, and serves the reads that waited for it. */
export function maybeCommitEarly(raft: Raft): void {
  raft.log.maybeCommit(raft.rules.earlyCommit(raft.announced, raft.log.persisted));
  raft.forwardedReads.release(raft.log.committed, raft.readStates);
}

/** Leader: the highest index that any node may have committed in this term. */
export function commitBound(raft: Raft): number {
  let announced = 0;
  for (const progress of raft.tracker.progress.values()) announced = Math.max(announced, progress.announced);
  return raft.rules.commitBound(raft.log.committed, announced);
}

/** Leader: its commit index covers all that any node had committed when this heartbeat round began. */
export function settledRound(raft: Raft): number {
  let round = Number.POSITIVE_INFINITY;
  for (const { announced, reportedRound } of raft.tracker.progress.values()) {
    if (announced > raft.log.committed) round = Math.min(round, reportedRound);
  }
  return round;
}

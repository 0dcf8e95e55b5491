/**
 * The leader's side of replication and commitment (thesis §3.5, §3.6.2, §10.2.1).
 *
 * `sendAppends` runs once per `Ready`, so that one message carries all of a turn's proposals. Read next:
 * `../tracker/progress.ts`.
 */
import { completeTransfer } from '../leader-transfer.ts';
import { type Message, MessageType } from '../message.ts';
import type { Raft } from '../raft.ts';
import { settleReads, startEarlyReads } from '../read-index.ts';
import { CompactedError, StorageUnavailableError } from '../storage.ts';
import type { Progress } from '../tracker/progress.ts';
import type { Entry, NodeId } from '../types.ts';
import { appendContext } from './append-context.ts';
import { COMMITS_EARLY, indexToAnnounce } from './early-commit.ts';

/** Updates the leader's own progress, and sends each follower as much as its progress allows. */
export function sendAppends(raft: Raft): void {
  // Counts only what is durable, which the newest entries are not yet.
  advanceOwnMatch(raft);
  raft.replicationDue = false;
  for (const [id, progress] of raft.tracker.progress) {
    if (id === raft.id) continue;
    while (sendAppend(raft, id, progress)) {
      // A follower that is behind gets several appends at once, up to its inflight window.
    }
  }
}

/** Sends one append when there is a reason and room. Returns whether more may follow. */
function sendAppend(raft: Raft, to: NodeId, progress: Progress): boolean {
  const { log } = raft;
  if (progress.state === 'snapshot') return false;
  const open = !progress.paused;
  const withEntries = open && progress.next <= log.lastIndex;
  const durable = indexToAnnounce(raft, to, progress);
  const committable = Math.max(log.committed, durable);
  const hasNewCommit = open && Math.min(committable, progress.next - 1) > progress.sentCommit;
  if (!withEntries && !hasNewCommit && !progress.appendWanted) return false;
  const previous = progress.next - 1;
  let logTerm: number;
  let entries: readonly Entry[] = [];
  try {
    logTerm = log.term(previous);
    if (withEntries) entries = log.read(progress.next, log.lastIndex + 1, raft.config.maxMessageBytes);
  } catch (error) {
    if (error instanceof CompactedError) sendSnapshot(raft, to, progress);
    // If storage is unavailable, the next tick or `storageAvailable` retries.
    else if (!(error instanceof StorageUnavailableError)) throw error;
    return false;
  }
  const commitOnly = entries.length === 0 && !progress.appendWanted && progress.state === 'replicate';
  // A leader that may be removed needs the response, to learn the follower's commit index (`maybeStepDown`).
  const mayBeRemoved = raft.removedAtIndex > 0 || raft.pendingConfIndex > log.applied;
  const last = previous + entries.length;
  const announced = Math.min(durable, last);
  raft.send(to, {
    type: MessageType.append,
    index: previous,
    logTerm,
    entries,
    commit: log.committed,
    context: appendContext(commitOnly && !mayBeRemoved, announced),
  });
  let bytes = 0;
  for (const entry of entries) bytes += entry.data.byteLength;
  progress.sent(entries.length, last, bytes);
  progress.sentCommit = Math.max(progress.sentCommit, Math.min(committable, last));
  progress.toldCommit = Math.max(progress.toldCommit, Math.min(log.committed, last));
  progress.announced = Math.max(progress.announced, announced);
  return entries.length > 0 && progress.state === 'replicate';
}

/** Used when the entries that a follower needs are compacted. */
function sendSnapshot(raft: Raft, to: NodeId, progress: Progress): void {
  // Snapshots are expensive, so skip unresponsive followers.
  if (!progress.recentlyActive) return;
  try {
    const snapshot = raft.log.storage.snapshot(to);
    raft.send(to, { type: MessageType.snapshot, snapshot });
    progress.becomeSnapshot(snapshot.meta.index);
  } catch (error) {
    if (!(error instanceof StorageUnavailableError)) throw error;
  }
}

/** A heartbeat has no consistency check, so its commit index is capped at the follower's match index. */
export function broadcastHeartbeat(raft: Raft, round: number): void {
  for (const [id, progress] of raft.tracker.progress) {
    if (id === raft.id) continue;
    const commit = Math.min(progress.match, raft.log.committed);
    raft.send(id, { type: MessageType.heartbeat, commit, context: BigInt(round) });
  }
}

export function handleAppendResponse(raft: Raft, message: Message, progress: Progress): void {
  const { log } = raft;
  progress.recentlyActive = true;
  if (message.reject) {
    // The hint skipped the follower's conflicting terms. Now skip ours.
    const hint =
      message.logTerm > 0 ? log.findConflict(message.rejectHint, message.logTerm).index : message.rejectHint;
    if (!progress.maybeDecrement(message.index, hint)) return;
    if (progress.state === 'replicate') progress.becomeProbe();
    progress.appendWanted = true;
    raft.replicationDue = true;
    return;
  }
  progress.commitsEarly = raft.config.earlyCommit && message.context === COMMITS_EARLY;
  acknowledge(raft, message, progress);
}

/** The follower's log is durable up to `message.index`, and agrees with this one. */
function acknowledge(raft: Raft, message: Message, progress: Progress): void {
  const { log } = raft;
  // An index beyond our log cannot be a response to this leader.
  if (message.index > log.lastIndex) return;
  const advanced = progress.maybeAdvance(message.index);
  if (!advanced && !(progress.state === 'probe' && progress.match === message.index)) return;
  switch (progress.state) {
    case 'probe':
      progress.becomeReplicate();
      break;
    case 'snapshot':
      // The follower has caught up with the log's start, through the snapshot or a delayed append.
      if (progress.match + 1 >= log.firstIndex) progress.becomeReplicate();
      break;
    case 'replicate':
      progress.inflights.freeTo(message.index);
  }
  maybeCommit(raft);
  raft.replicationDue = true;
  completeTransfer(raft, message.from, progress);
}

export function handleHeartbeatResponse(raft: Raft, message: Message, progress: Progress): void {
  progress.recentlyActive = true;
  const round = Number(message.context);
  // An entry of this term came from this leader, so the logs agree up to it.
  if (message.logTerm === raft.term && message.index > progress.match) acknowledge(raft, message, progress);
  if (round <= raft.reads.round) {
    progress.ackedRound = Math.max(progress.ackedRound, round);
    if (message.logTerm > 0) progress.reportedRound = Math.max(progress.reportedRound, round);
  }
  // Alive but behind: perhaps the last append was lost. An append without entries finds out. Once a tick is
  // enough: every round of reads is a heartbeat, and under writes a follower is always a little behind.
  if (progress.state === 'probe' || (progress.match < raft.log.lastIndex && !progress.lossChecked)) {
    progress.lossChecked = true;
    progress.appendWanted = true;
    raft.replicationDue = true;
  }
}

/** Commits what a quorum holds, but only through an entry of this term (thesis §3.6.2, figure 3.7). */
export function maybeCommit(raft: Raft): void {
  const { log } = raft;
  const index = raft.rules.reached(raft.conf, raft.tracker.matched);
  if (index <= log.committed) return;
  if (!raft.rules.commitsByCounting(log.term(index), raft.term)) return;
  log.maybeCommit(index);
  raft.replicationDue = true;
  startEarlyReads(raft);
  settleReads(raft);
}

/** Advances the leader's own match index to what is durable, and commits if possible. */
export function advanceOwnMatch(raft: Raft): void {
  const own = raft.tracker.progress.get(raft.id);
  if (own === undefined) return;
  if (!own.maybeAdvance(raft.rules.ownMatch(raft.log.persisted, raft.log.lastIndex))) return;
  maybeCommit(raft);
  if (raft.config.earlyCommit) raft.replicationDue = true;
}

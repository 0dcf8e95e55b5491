/**
 * ReadIndex: linearizable reads without a log entry (thesis §6.4).
 *
 * 1. The leader waits until it has committed an entry in its term, so that its commit index is current.
 * 2. It records the commit index for the read.
 * 3. A quorum answers a later heartbeat round, which proves that no newer leader existed at step 2.
 * 4. The requesting node applies up to that index, then reads.
 *
 * A valid lease replaces step 3, and so may the request itself (`confirmsItself`).
 *
 * With early commit, step 2 records what any node may have committed. The read is *settled* once that is
 * committed here, or the followers have reported that they hold less.
 *
 * Read next: `reads/leader-reads.ts`.
 */
import { type Message, MessageType } from './message.ts';
import type { Raft } from './raft.ts';
import type { PendingRead } from './reads/leader-reads.ts';
import { commitBound, settledRound } from './replication/early-commit.ts';
import { broadcastHeartbeat } from './replication/leader.ts';
import type { ReadIndexResult } from './results.ts';
import { NONE, type NodeId } from './types.ts';

/** Handles a read request from the host. */
export function requestRead(raft: Raft, context: bigint): ReadIndexResult {
  if (raft.leading) {
    if (raft.reads.full) return { accepted: false, reason: 'too-many-reads' };
    leaderRead(raft, raft.id, context);
    return { accepted: true };
  }
  if (raft.leader === NONE) return { accepted: false, reason: 'no-leader' };
  if (raft.forwardedReads.full) return { accepted: false, reason: 'too-many-reads' };
  const wireId = raft.forwardedReads.add(context);
  raft.send(raft.leader, { type: MessageType.readIndex, context: wireId });
  return { accepted: true };
}

/** Handles a follower's read request. If the queue is full it is dropped, like a lost message. */
export function receiveReadRequest(raft: Raft, message: Message): void {
  if (!raft.reads.full) leaderRead(raft, message.from, message.context);
}

/** Handles the leader's response to a forwarded read. */
export function receiveReadAnswer(raft: Raft, message: Message): void {
  const isProvisional = message.commit > 0;
  if (isProvisional) raft.forwardedReads.holdUntil(message.context, message.index);
  else {
    const context = raft.forwardedReads.take(message.context);
    if (context !== undefined) raft.readStates.push({ context, index: message.index });
  }
}

/** The index for a read that `from` passed on in `term`, or null if it takes a round. */
export function readIndexFor(raft: Raft, from: NodeId, term: number): number | null {
  const isConfirmed =
    raft.leading && term === raft.term && raft.hasCommittedInTerm && confirmsItself(raft, from);
  return isConfirmed ? commitBound(raft) : null;
}

function leaderRead(raft: Raft, from: NodeId, context: bigint): void {
  const { log, reads, rules } = raft;
  if (rules.readNeedsTermCommit() && !raft.hasCommittedInTerm) {
    reads.addEarly(from, context);
    return;
  }
  const index = commitBound(raft);
  const leased = raft.config.readOnly === 'lease' && reads.leaseHeld;
  const isConfirmed = leased || confirmsItself(raft, from) || !rules.readNeedsQuorum();
  if (isConfirmed && index === log.committed) {
    answer(raft, { from, context, index });
    return;
  }
  // A follower that can commit the index by itself gets it now. The round may bring a lower one.
  const isAnswered = isConfirmed && raft.tracker.progress.get(from)?.announced === index;
  if (isAnswered)
    raft.send(from, { type: MessageType.readIndexResponse, context, index, commit: log.committed });
  reads.add({ from, context, index, round: rules.nextReadRound(reads.round), isAnswered });
}

/**
 * Whether the leader and the requester are a quorum, as with three voters. That saves a round trip.
 *
 * Both were in this term after the read began: the requester when it asked, and the leader now. A newer
 * leader needs the vote of one of them, so it cannot have committed anything before the read began. That
 * holds however late the request arrives, which is also why it must not extend a lease.
 */
function confirmsItself(raft: Raft, from: NodeId): boolean {
  return raft.isQuorumWith(from);
}

/** Starts the reads that were waiting for the first commit of this term. */
export function startEarlyReads(raft: Raft): void {
  if (raft.reads.count === 0 || !raft.hasCommittedInTerm) return;
  for (const { from, context } of raft.reads.takeEarly()) leaderRead(raft, from, context);
}

/** Broadcasts heartbeats with a new round number. */
export function startRound(raft: Raft): void {
  const round = raft.rules.nextReadRound(raft.reads.round);
  raft.reads.started(round);
  const own = raft.tracker.progress.get(raft.id);
  if (own !== undefined) own.ackedRound = round;
  broadcastHeartbeat(raft, round);
  confirmRounds(raft);
}

/** Serves the reads whose round a quorum has answered. */
export function confirmRounds(raft: Raft): void {
  const round = raft.rules.reached(raft.conf, raft.tracker.answeredRound);
  settleReads(raft);
  for (const read of raft.reads.confirmed(round)) {
    if (isSettled(raft, read)) answerSettled(raft, read);
    else {
      const evicted = raft.reads.addUnsettled(read);
      if (evicted?.from === raft.id) raft.forwardedReads.noteDropped([evicted.context]);
      if (read.from === raft.id) raft.unsettledReads.push(read.context);
    }
  }
}

/** Serves the confirmed reads for which the commit index is now known to be high enough. */
export function settleReads(raft: Raft): void {
  for (const read of raft.reads.takeSettled((each) => isSettled(raft, each))) answerSettled(raft, read);
}

function isSettled(raft: Raft, { index, round }: PendingRead): boolean {
  return index <= raft.log.committed || round <= settledRound(raft);
}

function answerSettled(raft: Raft, read: PendingRead): void {
  const { committed } = raft.log;
  if (read.index > committed) answer(raft, { ...read, index: committed });
  else if (!read.isAnswered) answer(raft, read);
}

function answer(raft: Raft, read: { from: NodeId; context: bigint; index: number }): void {
  const { from, context, index } = read;
  if (from === raft.id) raft.readStates.push({ context, index });
  else raft.send(from, { type: MessageType.readIndexResponse, context, index });
}

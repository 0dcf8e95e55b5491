/**
 * Leadership transfer (thesis §3.10). The leader stops taking proposals, brings the target up to date and
 * sends it TimeoutNow. If the target has not taken over within an election timeout, the leader resumes.
 */
import { MessageType } from './message.ts';
import type { Raft } from './raft.ts';
import type { TransferResult } from './results.ts';
import type { Progress } from './tracker/progress.ts';
import { NONE, type NodeId } from './types.ts';

/** Handles a transfer request from the host. */
export function requestTransfer(raft: Raft, to: NodeId): TransferResult {
  if (raft.leading) return receiveTransferRequest(raft, to);
  if (raft.leader === NONE) return { accepted: false, reason: 'no-leader' };
  if (raft.leader === to) return { accepted: false, reason: 'already-leader' };
  if (!raft.tracker.isVoter(to)) return { accepted: false, reason: 'not-a-voter' };
  raft.send(raft.leader, { type: MessageType.transferLeader, context: to });
  return { accepted: true };
}

export function receiveTransferRequest(raft: Raft, to: NodeId): TransferResult {
  if (to === raft.id) return { accepted: false, reason: 'already-leader' };
  const progress = raft.tracker.progress.get(to);
  if (progress === undefined || !raft.tracker.isVoter(to)) return { accepted: false, reason: 'not-a-voter' };
  if (raft.transferee === to) return { accepted: true };
  raft.transferee = to;
  raft.transferElapsed = 0;
  if (!completeTransfer(raft, to, progress)) {
    progress.appendWanted = true;
    raft.replicationDue = true;
  }
  return { accepted: true };
}

/** Tells the target to campaign once it holds the whole log. Returns whether it was told. */
export function completeTransfer(raft: Raft, id: NodeId, progress: Progress): boolean {
  if (raft.transferee !== id || progress.match !== raft.log.lastIndex) return false;
  // A removed leader may stop right afterwards, so its successor must not count on it (`maybeStepDown`).
  if (progress.knownCommit < raft.removedAtIndex) return false;
  raft.send(id, { type: MessageType.timeoutNow });
  // The target's election overrides the lease, and this message may be delayed indefinitely.
  if (raft.rules.transferEndsLease()) raft.reads.forbidLease();
  return true;
}

/** Times out the transfer. It has its own counter, or repeated requests could postpone the quorum check. */
export function tickTransfer(raft: Raft): void {
  if (raft.transferee === NONE) return;
  raft.transferElapsed += 1;
  if (raft.transferElapsed >= raft.config.electionTicks) abortTransfer(raft);
}

export function abortTransfer(raft: Raft): void {
  raft.transferee = NONE;
}

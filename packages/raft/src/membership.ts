/**
 * Membership changes (thesis chapter 4).
 *
 * A change takes effect when it is applied, and so only after it is committed. The leader proposes the next
 * one only after applying it, and a node with an unapplied committed change does not campaign. Hence any two
 * configurations in use are consecutive, and their quorums overlap.
 *
 * This also requires a node that holds a change to know that the previous one is committed, so the host must
 * persist the commit index with the entries (`ready.ts`, rule 2). Suppose (1 2 3) adds 4 and then 5, and node
 * 2 forgets that the first change is committed. It could win with 3's vote while 4 wins with 1's and 5's.
 *
 * Read next: `confchange/changer.ts`.
 */
import { changeConf } from './confchange/changer.ts';
import { decodeConfChange, encodeConfChange } from './confchange/codec.ts';
import { type ConfChange, LEAVE_JOINT } from './confchange/types.ts';
import { CodecError, ConfChangeError } from './errors.ts';
import { abortTransfer } from './leader-transfer.ts';
import { MessageType } from './message.ts';
import { appendAsLeader } from './proposals.ts';
import type { Raft } from './raft.ts';
import { confirmRounds } from './read-index.ts';
import { maybeCommit } from './replication/leader.ts';
import type { ProposeDropReason } from './results.ts';
import { becomeFollower } from './roles/follower.ts';
import { StorageUnavailableError } from './storage.ts';
import { type ConfState, type Entry, EntryType, NONE, type SnapshotMeta } from './types.ts';

/** Why a leader may not propose this change now; null when it may. */
export function confChangeDropReason(raft: Raft, data: Uint8Array): ProposeDropReason | null {
  if (!raft.rules.mayProposeConfChange(raft.pendingConfIndex, raft.log.applied)) return 'conf-change-pending';
  try {
    changeConf(raft.conf, decodeConfChange(data));
    return null;
  } catch (error) {
    if (error instanceof ConfChangeError || error instanceof CodecError) return 'conf-change-invalid';
    throw error;
  }
}

/** The first entry of a log states the bootstrap configuration, so that nodes that join later learn it. */
export function bootstrapChange(conf: ConfState): ConfChange {
  return {
    transition: 'auto',
    steps: [
      ...conf.voters.map((id) => ({ kind: 'add-voter' as const, id })),
      ...conf.learners.map((id) => ({ kind: 'add-learner' as const, id })),
    ],
    context: new Uint8Array(0),
  };
}

/** The host applies a configuration entry. */
export function applyConfChange(raft: Raft, entry: Entry): ConfState {
  const change = decodeConfChange(entry.data);
  if (!raft.rules.reconfigures(entry.index, raft.laggingConf.newest)) {
    return raft.laggingConf.apply(entry.index, (conf) => changeConf(conf, change));
  }
  const conf = changeConf(raft.conf, change);
  switchTo(raft, conf, entry.index);
  return conf;
}

/** Switches to the configuration of a restored snapshot. */
export function restoreConf(raft: Raft, snapshot: SnapshotMeta): void {
  raft.laggingConf.restore(snapshot, raft.log.applied, raft.conf);
  raft.tracker.reconfigure(snapshot.conf, snapshot.index + 1);
  raft.confScannedTo = snapshot.index;
}

function switchTo(raft: Raft, conf: ConfState, index: number): void {
  raft.tracker.reconfigure(conf, raft.log.lastIndex + 1);
  if (!raft.leading) return;
  raft.reads.resetLease();
  if (!raft.tracker.isVoter(raft.transferee)) abortTransfer(raft);
  // With fewer voters, pending entries and reads may already have a quorum.
  maybeCommit(raft);
  confirmRounds(raft);
  raft.replicationDue = true;
  // Probe new members right away.
  for (const progress of raft.tracker.progress.values()) {
    if (progress.state === 'probe' && progress.match === 0 && !progress.probeSent)
      progress.appendWanted = true;
  }
  if (!raft.tracker.isVoter(raft.id) && raft.removedAtIndex === 0) raft.removedAtIndex = index;
}

/**
 * A removed leader steps down only once a quorum of the new voters knows that the change is committed (thesis
 * §4.2.2), and then asks the most up-to-date one to campaign.
 *
 * Stepping down earlier could deadlock two nodes: the remaining one would still need the vote of the removed
 * one, which has the longer log but may not campaign.
 */
export function maybeStepDown(raft: Raft): void {
  if (raft.removedAtIndex === 0) return;
  if (raft.tracker.isVoter(raft.id)) {
    raft.removedAtIndex = 0;
    return;
  }
  if (raft.rules.reached(raft.conf, raft.tracker.knownCommit) < raft.removedAtIndex) return;
  let successor = NONE;
  for (const id of raft.conf.voters) {
    if (successor === NONE || raft.tracker.matched(id) > raft.tracker.matched(successor)) successor = id;
  }
  raft.send(successor, { type: MessageType.timeoutNow });
  becomeFollower(raft, raft.term, NONE);
}

/** Leaves a joint configuration that asks for it, once the entry that entered it is applied (thesis §4.3). */
export function maybeLeaveJoint(raft: Raft): void {
  if (!raft.leading || !raft.tracker.joint || !raft.conf.autoLeave) return;
  if (raft.pendingConfIndex > raft.log.applied) return;
  appendAsLeader(raft, { type: EntryType.confChange, data: encodeConfChange(LEAVE_JOINT) });
}

/** Whether a committed change is unapplied. Assumes so if storage is unavailable. Scans each entry once. */
export function hasUnappliedConfChange(raft: Raft): boolean {
  const { log } = raft;
  let index = Math.max(raft.confScannedTo, log.applied) + 1;
  // A long backlog has left the memory, and reading it back could take many election timeouts.
  const last = Math.min(log.committed, log.confChangeBound);
  while (index <= last) {
    let entries: readonly Entry[];
    try {
      entries = log.read(index, last + 1, SCAN_BYTES);
    } catch (error) {
      if (error instanceof StorageUnavailableError) return true;
      throw error;
    }
    for (const entry of entries) {
      if (entry.type === EntryType.confChange) return true;
      raft.confScannedTo = entry.index;
    }
    index += entries.length;
  }
  return false;
}

const SCAN_BYTES = 1024 * 1024;

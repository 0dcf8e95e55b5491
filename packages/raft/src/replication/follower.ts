/**
 * The follower's side of replication (thesis §3.5, §5). Acknowledgements wait for the disk; rejections
 * guarantee nothing and are sent at once.
 */
import { canonicalConf, checkConf } from '../confchange/conf.ts';
import { assert } from '../errors.ts';
import { restoreConf } from '../membership.ts';
import { type Message, MessageType } from '../message.ts';
import type { Raft } from '../raft.ts';
import { announcedIndex, isUnanswered } from './append-context.ts';
import { COMMITS_EARLY } from './early-commit.ts';

/**
 * Accepts entries that follow one this log holds; otherwise refuses with a hint.
 *
 *     ours      1 1 1 2 2 2          append prev=(6, term 3)
 *     leader    1 1 1 3 3 3 3        refused; hint (6, term 2): the last entry of a term no newer than 3
 *                                    the leader knows that its own terms up to 2 end at 3, and probes there
 */
export function handleAppend(raft: Raft, message: Message): void {
  const { log } = raft;
  if (message.index < log.committed) {
    // An old message: everything up to the commit index agrees with any leader's log.
    acknowledge(raft, message, log.committed);
    return;
  }
  if (!log.matches(message.index, message.logTerm)) {
    const hint = log.findConflict(Math.min(message.index, log.lastIndex), message.logTerm);
    raft.send(message.from, {
      type: MessageType.appendResponse,
      index: message.index,
      reject: true,
      rejectHint: hint.index,
      logTerm: hint.term,
      commit: log.committed,
    });
    return;
  }
  const cut = log.appendAfterMatch(message.entries);
  if (Number.isFinite(cut)) raft.persistence.truncateAfter(cut);
  const lastMatched = message.index + message.entries.length;
  log.maybeCommit(raft.rules.followerCommit(message.commit, lastMatched));
  raft.announced = Math.max(raft.announced, Math.min(announcedIndex(message.context), lastMatched));
  if (message.entries.length > 0 || !isUnanswered(message.context)) acknowledge(raft, message, lastMatched);
}

function acknowledge(raft: Raft, { from }: Message, index: number): void {
  const context = raft.config.earlyCommit ? COMMITS_EARLY : 0n;
  raft.sendAfterPersist(from, {
    type: MessageType.appendResponse,
    index,
    commit: raft.log.committed,
    context,
  });
}

/** A heartbeat names a commit index only as far as the leader knows this log to agree. */
export function handleHeartbeat(raft: Raft, message: Message): void {
  assert(
    message.commit <= raft.log.lastIndex,
    'this node has lost entries that it acknowledged: were its files replaced by older ones?',
    message.commit,
    raft.log.lastIndex,
  );
  raft.log.maybeCommit(message.commit);
  // Bounds what this node has committed early. Its commit index would not do, since a restart may lower that.
  const index = raft.config.earlyCommit ? raft.log.persisted : 0;
  const answer = {
    type: MessageType.heartbeatResponse,
    index,
    logTerm: Math.max(0, raft.log.termOrUnknown(index)),
    context: message.context,
    commit: raft.log.committed,
  };
  // With lease reads, the response commits this node to not voting for a while. A restarted node only honours
  // that if it has a persisted term, so the very first response waits for the disk.
  const leased = raft.config.readOnly === 'lease';
  if (leased) raft.leaseVoteBlockTicks = raft.config.electionTicks;
  if (leased && raft.durableTerm === 0) raft.sendAfterPersist(message.from, answer);
  // Otherwise the response promises nothing that is not durable, and need not wait.
  else raft.send(message.from, answer);
}

export function handleSnapshot(raft: Raft, message: Message): void {
  const restored = message.snapshot !== null && restore(raft, message.snapshot);
  acknowledge(raft, message, restored ? raft.log.lastIndex : raft.log.committed);
}

/** Restores a snapshot unless the log already covers it. Returns whether the log was replaced. */
function restore(raft: Raft, snapshot: NonNullable<Message['snapshot']>): boolean {
  const { log } = raft;
  const { index, term } = snapshot.meta;
  if (!raft.rules.mayRestore(index, log.committed)) return false;
  if (log.termOrUnknown(index) === term) {
    // The log already has the snapshot's last entry, so just commit up to it. The entries after it must stay
    // even if they are not durable yet, since their acknowledgement waits only for that.
    log.maybeCommit(index);
    return false;
  }
  const conf = canonicalConf(snapshot.meta.conf);
  checkConf(conf);
  log.restore(snapshot);
  raft.persistence.truncateAfter(0);
  restoreConf(raft, { index, term, conf });
  return true;
}

/**
 * Elections (thesis §3.4), with Pre-Vote (§9.6).
 *
 *     follower --timeout--> pre-candidate --majority of pre-votes--> candidate --majority of votes--> leader
 *
 * No node enters the term that a pre-vote asks about. Read next: `roles/candidate.ts`.
 */
import { hasUnappliedConfChange } from './membership.ts';
import { type Message, MessageType } from './message.ts';
import type { Raft } from './raft.ts';
import { becomeCandidate, becomePreCandidate, tallyVotes } from './roles/candidate.ts';
import { becomeFollower } from './roles/follower.ts';
import { hasLiveLeader } from './step.ts';
import { NONE } from './types.ts';

/** Why an election starts. A transfer skips the pre-vote: the leader itself asked for it (thesis §3.10). */
export type CampaignReason = 'timeout' | 'request' | 'transfer';

/** Whether this node may lead: a voter whose state machine is not waiting for a snapshot. */
export function promotable(raft: Raft): boolean {
  return raft.tracker.isVoter(raft.id) && raft.log.incomingSnapshot === null;
}

/** Starts an election unless this node leads already or may not. */
export function campaign(raft: Raft, reason: CampaignReason): void {
  if (raft.leading || !promotable(raft)) return;
  // The leader's lease relies on this node not voting for anyone else, including itself.
  if (reason === 'request' && raft.config.readOnly === 'lease' && hasLiveLeader(raft)) return;
  // With a committed change unapplied, votes would be counted in an outdated configuration, whose quorum
  // might not overlap the current one.
  if (hasUnappliedConfChange(raft)) return;
  // A node whose disk hangs can never win, but each term that it entered would depose the leader.
  if (reason === 'timeout' && raft.durableTerm < raft.term) return;
  if (reason !== 'transfer' && raft.config.preVote) {
    becomePreCandidate(raft);
    requestVotes(raft, MessageType.preVote, reason);
  } else {
    becomeCandidate(raft);
    requestVotes(raft, MessageType.vote, reason);
  }
  tallyVotes(raft);
}

/** Starts the actual election after a successful pre-vote. */
export function startElection(raft: Raft): void {
  becomeCandidate(raft);
  requestVotes(raft, MessageType.vote, 'timeout');
}

function requestVotes(
  raft: Raft,
  type: typeof MessageType.vote | typeof MessageType.preVote,
  reason: CampaignReason,
): void {
  const fields = {
    type,
    term: type === MessageType.preVote ? raft.term + 1 : raft.term,
    index: raft.log.lastIndex,
    logTerm: raft.log.lastTerm,
    // For `learnCommit`.
    commit: raft.log.committed,
    rejectHint: raft.log.term(raft.log.committed),
    context: reason === 'transfer' ? 1n : 0n,
  };
  for (const id of raft.tracker.progress.keys()) {
    if (id === raft.id || !raft.tracker.isVoter(id)) continue;
    if (type === MessageType.preVote) raft.send(id, fields);
    else raft.sendAfterPersist(id, fields);
  }
}

/**
 * Answers a vote of the current term, or a pre-vote of the current or a later term, in any role.
 *
 * Learners vote too. One may have been promoted by an entry that it has not received, and no leader might be
 * elected without its vote.
 */
export function handleVoteRequest(raft: Raft, message: Message): void {
  const pre = message.type === MessageType.preVote;
  // The block also applies in the current term, which may be newer than the lease holder's.
  const blocked = raft.leaseBlocksVote && message.context === 0n;
  const free =
    raft.vote === message.from ||
    (!blocked && raft.rules.mayVote(raft.vote, message.from) && raft.leader === NONE) ||
    (pre && message.term > raft.term);
  const granted = free && raft.log.isUpToDate(message.index, message.logTerm);
  const type = pre ? MessageType.preVoteResponse : MessageType.voteResponse;
  if (!granted) {
    // Include the commit index for `learnCommit`.
    const { committed } = raft.log;
    raft.send(message.from, { type, reject: true, commit: committed, logTerm: raft.log.term(committed) });
    return;
  }
  if (pre) {
    // Reply with the requested term, or the pre-candidate would drop the response as stale.
    raft.send(message.from, { type, term: message.term });
    if (raft.role === 'pre-candidate' && outranks(message, raft)) makeWay(raft);
    return;
  }
  raft.electionElapsed = 0;
  raft.vote = message.from;
  raft.sendAfterPersist(message.from, { type });
}

/**
 * Two pre-candidates that support each other would both campaign, and split the vote. So one makes way: the
 * one with the shorter log, or else with the higher id.
 * @param request a granted pre-vote, so its log is at least as long as this node's
 */
function outranks(request: Message, { id, log }: Raft): boolean {
  return request.logTerm !== log.lastTerm || request.index !== log.lastIndex || request.from < id;
}

/**
 * The rival may be unable to win. If it can, its request for the vote comes within a round trip and a sync.
 */
function makeWay(raft: Raft): void {
  becomeFollower(raft, raft.term, NONE);
  raft.electionElapsed = raft.electionTimeout - Math.ceil(raft.config.electionTicks / 4);
}

/**
 * Advances the commit index from a request for a vote or pre-vote, or from a rejection of one. If this log
 * has the entry that the sender reports as committed, it is committed here too (Log Matching, thesis §3.5). A
 * grant teaches nothing, since that would abort elections which are being won.
 *
 * Otherwise the only node that can win might count votes in a former configuration, whose quorum is gone.
 * The node that knows better may be one that it asks, or one that asks it:
 *
 *     1 led {1 2} and removed itself     1: x | remove 1 | y       commit 2, not a voter, never campaigns
 *     2 holds the change, unaware        2: x | remove 1           commit 1, asks 1, whose log is longer
 *
 *     1 led {1 2}, added 3 and died      3: x | add 3              commit 2, asks 2, whose log is longer
 *     2 holds the change, unaware        2: x | add 3 | y          commit 1, asks only 1
 */
export function learnCommit(raft: Raft, message: Message): void {
  const { type, reject, commit } = message;
  const isRequest = type === MessageType.vote || type === MessageType.preVote;
  const isRejection = reject && (type === MessageType.voteResponse || type === MessageType.preVoteResponse);
  if (isRequest ? hasLiveLeader(raft) : !isRejection) return;
  const commitTerm = isRequest ? message.rejectHint : message.logTerm;
  const { log } = raft;
  // A leader only advances its commit index by counting replicas, which its reads rely on.
  if (raft.leading || commit <= log.committed || log.termOrUnknown(commit) !== commitTerm) return;
  log.maybeCommit(commit);
  // A leader of an earlier term may have other entries there, so enter the sender's. For the other types,
  // `step` does that.
  if (type === MessageType.preVote && message.term - 1 > raft.term)
    becomeFollower(raft, message.term - 1, NONE);
  // Abort the election if the configuration is about to change (see `campaign`). This node might not even be
  // a voter in the new one.
  if (raft.role !== 'follower' && hasUnappliedConfChange(raft)) becomeFollower(raft, raft.term, NONE);
}

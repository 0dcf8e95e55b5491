/**
 * Raft's safety rules, each as a small pure function.
 *
 * `SOUND_RULES` is the real algorithm. Mutation tests replace one rule through `testing.ts`, to prove that
 * the simulator and the scenarios detect the mistake. This is not part of the public API.
 */
import { jointReached, jointVote } from './quorum/joint.ts';
import type { VoteResult } from './quorum/majority.ts';
import { type ConfState, NONE, type NodeId } from './types.ts';

/** Where a log ends. */
export interface LogEnd {
  readonly index: number;
  readonly term: number;
}

export interface Rules {
  /** Only entries of the current term are committed by counting replicas (thesis §3.6.2, figure 3.7). */
  commitsByCounting(entryTerm: number, currentTerm: number): boolean;
  /** One vote a term (thesis §3.4). */
  mayVote(votedFor: NodeId, candidate: NodeId): boolean;
  /** The vote is part of the persistent state (thesis figure 3.1). */
  voteToPersist(vote: NodeId): NodeId;
  /** The candidate's log must be at least as up to date as the voter's (thesis §3.6.1). */
  isUpToDate(candidate: LogEnd, own: LogEnd): boolean;
  /** A higher term makes a node a follower, leaders included (thesis §3.3). */
  yieldsTo(messageTerm: number, currentTerm: number, leading: boolean): boolean;
  /** The consistency check of an append (thesis §3.5). */
  logMatches(ownTerm: number, claimedTerm: number): boolean;
  /** Matching entries are never replaced, or a delayed append would remove newer ones (§3.5). */
  replacesMatchingEntries(): boolean;
  /** Committed entries are never truncated (thesis §3.6.3). */
  mayTruncate(index: number, committed: number): boolean;
  /** A snapshot never moves the commit index back (thesis §5). */
  mayRestore(snapshotIndex: number, committed: number): boolean;
  /** A follower only commits entries known to match the leader's log (thesis §3.5). */
  followerCommit(leaderCommit: number, lastMatched: number): number;
  /** A follower commits early only what is durable both on the leader and here. */
  earlyCommit(announced: number, persisted: number): number;
  /** A read must see what a follower may have committed early. */
  commitBound(committed: number, announced: number): number;
  /** Both halves of a joint configuration decide on commitment (thesis §4.3). */
  reached(conf: ConfState, reached: (id: NodeId) => number): number;
  /** Both halves of a joint configuration decide elections (thesis §4.3). */
  elected(conf: ConfState, vote: (id: NodeId) => boolean | undefined): VoteResult;
  /** A follower acknowledges and a voter answers only what is durable (thesis §3.8). */
  answersBeforePersisting(): boolean;
  /** A leader counts its own log only as far as it is durable (thesis §10.2.1). */
  ownMatch(persisted: number, lastIndex: number): number;
  /** A read waits for a quorum to confirm the leader (thesis §6.4). */
  readNeedsQuorum(): boolean;
  /** Every round of confirmation has a number of its own. */
  nextReadRound(round: number): number;
  /** A leader serves reads only after it has committed an entry of its own term (thesis §6.4, step 1). */
  readNeedsTermCommit(): boolean;
  /** With lease reads, a node does not vote for an election timeout after a heartbeat (thesis §6.4.1). */
  leaseBlocksVote(ticksLeft: number): boolean;
  /** A transfer ends the leader's lease, because the target ignores it (thesis §3.10, §6.4.1). */
  transferEndsLease(): boolean;
  /** A change that a snapshot covers is part of the snapshot's configuration already (thesis §5.1). */
  reconfigures(changeIndex: number, snapshotIndex: number): boolean;
  /** One configuration change at a time (thesis §4.1). */
  mayProposeConfChange(pendingIndex: number, applied: number): boolean;
}

export const SOUND_RULES: Rules = {
  commitsByCounting: (entryTerm, currentTerm) => entryTerm === currentTerm,
  mayVote: (votedFor, candidate) => votedFor === NONE || votedFor === candidate,
  voteToPersist: (vote) => vote,
  isUpToDate: (candidate, own) =>
    candidate.term > own.term || (candidate.term === own.term && candidate.index >= own.index),
  yieldsTo: (messageTerm, currentTerm) => messageTerm > currentTerm,
  logMatches: (ownTerm, claimedTerm) => ownTerm === claimedTerm,
  replacesMatchingEntries: () => false,
  mayTruncate: (index, committed) => index > committed,
  mayRestore: (snapshotIndex, committed) => snapshotIndex > committed,
  followerCommit: (leaderCommit, lastMatched) => Math.min(leaderCommit, lastMatched),
  earlyCommit: (announced, persisted) => Math.min(announced, persisted),
  commitBound: (committed, announced) => Math.max(committed, announced),
  reached: jointReached,
  elected: jointVote,
  answersBeforePersisting: () => false,
  ownMatch: (persisted) => persisted,
  readNeedsQuorum: () => true,
  nextReadRound: (round) => round + 1,
  readNeedsTermCommit: () => true,
  leaseBlocksVote: (ticksLeft) => ticksLeft > 0,
  transferEndsLease: () => true,
  reconfigures: (changeIndex, snapshotIndex) => changeIndex > snapshotIndex,
  mayProposeConfChange: (pendingIndex, applied) => pendingIndex <= applied,
};

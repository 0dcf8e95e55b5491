/**
 * The entry point for messages: validates, compares terms (thesis §3.3), then dispatches by role.
 *
 *     higher term   become a follower first, except for pre-votes and disruptive vote requests
 *     equal term    handle by role
 *     lower term    ignore, or reject so that the sender learns the current term
 */
import { handleVoteRequest, learnCommit } from './election.ts';
import { type Message, MessageType } from './message.ts';
import type { Raft } from './raft.ts';
import { stepCandidate } from './roles/candidate.ts';
import { becomeFollower, stepFollower } from './roles/follower.ts';
import { stepLeader } from './roles/leader.ts';
import { NONE } from './types.ts';
import { checkMessage } from './validity.ts';

export function step(raft: Raft, message: Message): void {
  checkMessage(raft, message);
  learnCommit(raft, message);
  if (message.term > raft.term) {
    if (!acceptHigherTerm(raft, message)) return;
  } else if (message.term < raft.term) {
    rejectStale(raft, message);
    return;
  }
  if (message.type === MessageType.vote || message.type === MessageType.preVote) {
    handleVoteRequest(raft, message);
    return;
  }
  switch (raft.role) {
    case 'follower':
      stepFollower(raft, message);
      break;
    case 'pre-candidate':
    case 'candidate':
      stepCandidate(raft, message);
      break;
    case 'leader':
      stepLeader(raft, message);
      break;
  }
}

/** Returns whether the message is to be handled at all. */
function acceptHigherTerm(raft: Raft, message: Message): boolean {
  const { type } = message;
  if (type === MessageType.vote || type === MessageType.preVote) {
    // Disruptive servers (thesis §4.2.3): while the leader is alive, ignore vote requests and their terms,
    // unless they are part of a leadership transfer.
    const chosen = message.context !== 0n;
    if (!chosen && hasLiveLeader(raft)) return false;
  }
  // A pre-vote asks about a term that does not exist yet (thesis §9.6); a granted answer repeats that term.
  if (type === MessageType.preVote) return true;
  if (type === MessageType.preVoteResponse && !message.reject) return true;
  if (!raft.rules.yieldsTo(message.term, raft.term, raft.leading)) return false;
  const fromLeader =
    type === MessageType.append || type === MessageType.heartbeat || type === MessageType.snapshot;
  const { role, electionElapsed } = raft;
  becomeFollower(raft, message.term, fromLeader ? message.from : NONE);
  // Only a leader or a granted vote resets the election timer (thesis §3.4). If a higher term did, nodes with
  // fast clocks and stale logs could keep every electable node from campaigning.
  if (!fromLeader && role === 'follower') raft.electionElapsed = electionElapsed;
  return true;
}

/** Whether a leader was heard within the minimum election timeout, or a lease blocks voting. */
export function hasLiveLeader(raft: Raft): boolean {
  if (raft.leaseBlocksVote) return true;
  return raft.config.checkQuorum && raft.leader !== NONE && raft.electionElapsed < raft.config.electionTicks;
}

function rejectStale(raft: Raft, message: Message): void {
  if (message.type === MessageType.preVote) {
    // Without an answer, a node with a higher log but a lower term could wait for ever.
    raft.send(message.from, { type: MessageType.preVoteResponse, reject: true });
    return;
  }
  if (message.type === MessageType.vote) {
    // Without a response, a slow candidate might never catch up with a faster one's term (thesis §3.3).
    raft.send(message.from, { type: MessageType.voteResponse, reject: true });
    return;
  }
  const fromLeader = message.type === MessageType.heartbeat || message.type === MessageType.append;
  if (fromLeader) {
    // Make the stale leader step down (thesis §3.3). One that was removed during a partition has no other way
    // to learn the term, and a node whose term ran ahead can only rejoin through a new election. The response
    // is a rejection so that, if delayed, it cannot be mistaken for an acknowledgement.
    raft.send(message.from, { type: MessageType.appendResponse, reject: true });
  }
}

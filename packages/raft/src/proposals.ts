/** Appends proposals on a leader and forwards them on a follower (thesis §3.5, §6.2). */
import { confChangeDropReason } from './membership.ts';
import { type Message, MessageType } from './message.ts';
import type { Raft } from './raft.ts';
import type { ProposeDropReason, ProposeResult } from './results.ts';
import { type Entry, EntryType, NONE } from './types.ts';

/** An entry without an index or term yet. */
type Proposal = Pick<Entry, 'type' | 'data'>;

/** Handles a proposal from the host. */
export function propose(raft: Raft, proposal: Proposal): ProposeResult {
  if (!raft.leading) return forward(raft, proposal);
  const reason = dropReason(raft, proposal);
  if (reason !== null) return { accepted: false, reason };
  const index = appendAsLeader(raft, proposal);
  return { accepted: true, how: 'appended', index, term: raft.term };
}

/** Handles forwarded proposals. Rejected ones are dropped silently, and the proposer times out. */
export function receiveProposals(raft: Raft, message: Message): void {
  if (raft.deduplicator.seen(message.from, message.context)) return;
  for (const proposal of message.entries) {
    if (dropReason(raft, proposal) === null) appendAsLeader(raft, proposal);
  }
}

/** Whether `receiveProposals` would get this message, and for the first time. */
export function isNewProposal(raft: Raft, { from, term, context }: Message): boolean {
  return raft.role === 'leader' && term === raft.term && !raft.deduplicator.has(from, context);
}

function dropReason(raft: Raft, proposal: Proposal): ProposeDropReason | null {
  // This leader has been removed; see `maybeStepDown`.
  if (!raft.tracker.isVoter(raft.id)) return 'not-a-member';
  if (raft.transferee !== NONE) return 'transferring';
  if (proposal.type === EntryType.confChange) {
    const reason = confChangeDropReason(raft, proposal.data);
    if (reason !== null) return reason;
  }
  return hasRoomFor(raft, proposal.data.byteLength) ? null : 'too-many-uncommitted';
}

/** A huge proposal needs only half of the room, since steady writes never leave all of it. */
function hasRoomFor(raft: Raft, bytes: number): boolean {
  const { maxUncommittedBytes } = raft.config;
  return raft.log.uncommittedBytes + Math.min(bytes, maxUncommittedBytes / 2) <= maxUncommittedBytes;
}

/** Whether a leader would drop proposals of this size for a reason that passes. */
export function isTooBusyFor(raft: Raft, bytes: number): boolean {
  return raft.leading && (raft.transferee !== NONE || !hasRoomFor(raft, bytes));
}

function forward(raft: Raft, proposal: Proposal): ProposeResult {
  if (!raft.tracker.isMember(raft.id)) return { accepted: false, reason: 'not-a-member' };
  if (raft.leader === NONE || !raft.config.forwardProposals) return { accepted: false, reason: 'no-leader' };
  raft.forwarding.push({ index: 0, term: 0, type: proposal.type, data: proposal.data });
  return { accepted: true, how: 'forwarded', to: raft.leader };
}

/** Sends what was collected since the last `Ready`, in messages of at most `maxMessageBytes`. */
export function sendForwarded(raft: Raft): void {
  const proposals = raft.forwarding;
  if (proposals.length === 0) return;
  raft.forwarding = [];
  // The leader may have been lost within the turn.
  if (raft.leader === NONE) return;
  let batch: Entry[] = [];
  let bytes = 0;
  for (const proposal of proposals) {
    if (batch.length > 0 && bytes + proposal.data.byteLength > raft.config.maxMessageBytes) {
      sendProposals(raft, batch);
      batch = [];
      bytes = 0;
    }
    batch.push(proposal);
    bytes += proposal.data.byteLength;
  }
  sendProposals(raft, batch);
}

function sendProposals(raft: Raft, entries: readonly Entry[]): void {
  raft.proposalNumber = BigInt.asUintN(64, raft.proposalNumber + 1n);
  raft.send(raft.leader, { type: MessageType.propose, entries, context: raft.proposalNumber });
}

/** Appends to a leader's log; sending and persisting follow with the next `Ready`. Returns the index. */
export function appendAsLeader(raft: Raft, { type, data }: Proposal): number {
  const index = raft.log.lastIndex + 1;
  if (type === EntryType.confChange) raft.pendingConfIndex = index;
  raft.log.append({ index, term: raft.term, type, data });
  raft.replicationDue = true;
  return index;
}

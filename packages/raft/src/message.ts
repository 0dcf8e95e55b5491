/**
 * The messages between nodes. All types share one shape, which keeps `codec.ts` small. Unused fields are 0 or
 * empty.
 */
import type { Entry, NodeId, Snapshot } from './types.ts';

/** The RPCs of thesis figure 3.1, plus those of later chapters. */
export const MessageType = {
  /** Thesis §3.4 RequestVote, and its pre-vote form (§9.6), which changes nobody's term. */
  vote: 1,
  voteResponse: 2,
  preVote: 3,
  preVoteResponse: 4,
  /** Thesis §3.5 AppendEntries. */
  append: 5,
  appendResponse: 6,
  /** Maintains leadership and confirms reads (§6.4). Carries no entries. */
  heartbeat: 7,
  heartbeatResponse: 8,
  /** Thesis §5. */
  snapshot: 9,
  /** Requests that a follower forwards to the leader. */
  propose: 10,
  readIndex: 11,
  readIndexResponse: 12,
  /** Leadership transfer (§3.10): the target campaigns at once. */
  timeoutNow: 13,
  transferLeader: 14,
} as const;
export type MessageType = (typeof MessageType)[keyof typeof MessageType];

/** A message between two nodes (thesis figure 3.1). */
export interface Message {
  readonly type: MessageType;
  readonly from: NodeId;
  readonly to: NodeId;
  readonly term: number;
  /**
   * append: the index before `entries`. vote: the candidate's last index. heartbeatResponse: with early
   * commit, the last durable index. Other responses: the index answered.
   */
  readonly index: number;
  /** Term of the entry at `index`. In a rejected vote or pre-vote: of the entry at `commit`. */
  readonly logTerm: number;
  readonly entries: readonly Entry[];
  /**
   * Sender's commit index; on a heartbeat never above what the receiver is known to have. A readIndexResponse
   * has it only if `index` is above it, which makes the answer provisional.
   */
  readonly commit: number;
  readonly reject: boolean;
  /**
   * In a rejected append: the highest index that may match. `logTerm` is its term, or 0 if unknown. In a
   * request for a vote or pre-vote: the term of the entry at `commit`.
   */
  readonly rejectHint: number;
  readonly snapshot: Snapshot | null;
  /**
   * Depends on the type:
   * - heartbeat and response: the round number (§6.4)
   * - readIndex and response: the read's wire id
   * - vote and preVote: 1 if the election is part of a transfer
   * - transferLeader: the target
   * - propose: a sequence number for deduplication, or 0 for none
   * - append: see `replication/append-context.ts`
   * - appendResponse: 1 if the sender commits early (`replication/early-commit.ts`)
   */
  readonly context: bigint;
}

/** A message without sender and receiver. What is left out is unused. */
export type MessageFields = Pick<Message, 'type'> & Partial<Omit<Message, 'from' | 'to'>>;

const NO_ENTRIES: readonly Entry[] = [];

/** A message with every field that is not given set to its "unused" value. Thesis figure 3.1. */
export function makeMessage(
  fields: Pick<Message, 'type' | 'from' | 'to' | 'term'> & Partial<Message>,
): Message {
  return addressMessage(fields.from, fields.to, fields.term, fields);
}

/** Like `makeMessage`. Spreading objects of so many shapes would be slow, so each field is named. */
export function addressMessage(from: NodeId, to: NodeId, term: number, fields: MessageFields): Message {
  return {
    type: fields.type,
    from,
    to,
    term,
    index: fields.index ?? 0,
    logTerm: fields.logTerm ?? 0,
    entries: fields.entries ?? NO_ENTRIES,
    commit: fields.commit ?? 0,
    reject: fields.reject ?? false,
    rejectHint: fields.rejectHint ?? 0,
    snapshot: fields.snapshot ?? null,
    context: fields.context ?? 0n,
  };
}

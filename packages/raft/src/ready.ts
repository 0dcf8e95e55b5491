/**
 * A `Ready` tells the host what to persist, send, apply and answer. Safety depends on these rules:
 *
 * 1. `messages` may be sent at once, in parallel with the write (thesis §10.2.1).
 * 2. Persist `snapshot`, `entries` and `hardState` atomically, in that order and in order of `sequence`, and
 *    sync if `mustSync` is set. Other writes may be deferred to the next sync but never skipped, because
 *    membership changes rely on the commit index (`membership.ts`). Only then send `messagesAfterPersist` and
 *    call `persisted(sequence)`, which covers all earlier sequences. Even if a `Ready` has nothing to
 *    persist, its `messagesAfterPersist` must wait for the earlier writes.
 * 3. `committedEntries` are durable on a quorum, and may be applied at once. Without `earlyApply` they are
 *    durable here too; with it, their effects must not become durable before they do. Apply them in order,
 *    call `applyConfChange` for each configuration change, then call `applied(index)`. Install a `snapshot`
 *    once it is durable and before any later entry, and report it with `applied` too. Until then, entries
 *    from before it may be applied or skipped.
 * 4. Answer each of `readStates` once its index has been applied (thesis §6.4).
 *
 * The next `Ready` may be taken before `persisted` or `applied` is called; work is never handed out twice.
 * Messages may be lost, delayed, duplicated or reordered, so the host need not retry them.
 */
import type { Message } from './message.ts';
import type { Entry, HardState, NodeId, Role, Snapshot } from './types.ts';

/** Volatile state, included in a `Ready` only when it has changed (thesis §3.3). */
export interface SoftState {
  readonly leader: NodeId;
  readonly role: Role;
}

/** A read request that may be served from a state machine that has applied `index`. Thesis §6.4. */
export interface ReadState {
  /** What the host gave to `readIndex`. */
  readonly context: bigint;
  readonly index: number;
}

/** A batch of work for the host. The rules are at the top of this file (thesis §3.8, §10.2.1). */
export interface Ready {
  /** Increases by one with each `Ready`. Pass it to `persisted`. */
  readonly sequence: number;
  readonly softState: SoftState | null;
  /** Null when unchanged since the last `Ready`. */
  readonly hardState: HardState | null;
  /** To persist and to install in the state machine before any later committed entry. Null when none. */
  readonly snapshot: Snapshot | null;
  /** To append; entries at or after the first index given here that are already in storage are replaced. */
  readonly entries: readonly Entry[];
  /** Whether the step has to be durable: true when entries, a term, a vote or a snapshot are part of it. */
  readonly mustSync: boolean;
  readonly messages: readonly Message[];
  readonly messagesAfterPersist: readonly Message[];
  readonly committedEntries: readonly Entry[];
  readonly readStates: readonly ReadState[];
  /**
   * With `earlyCommit`: contexts of a leader's reads for which a quorum has confirmed it, while their index
   * is yet to come. That suffices for an answer which no entry of its log can change. Optional to use.
   */
  readonly unsettledReads: readonly bigint[];
  /**
   * Contexts of accepted reads that will not be answered: leadership moved, or the answer is overdue. Ask
   * again with a new context.
   */
  readonly droppedReads: readonly bigint[];
}

/**
 * The public API of a Raft node. It is synchronous and deterministic: its behaviour depends only on the calls
 * made, the storage and `config.random`. The host runs this loop:
 *
 *     step / tick / propose / readIndex ...   any number of calls
 *     while (node.hasReady()) perform(node.ready())
 *     ... node.persisted(sequence)            when a write is durable
 *     ... node.applied(index)                 when entries are applied
 *
 * Proposals between two `ready()` calls form one batch, with one log write and one message per follower. The
 * node is not reentrant, so do not call it from `Storage`. Read next: `ready.ts`.
 */

import { encodeConfChange } from './confchange/codec.ts';
import type { ConfChange } from './confchange/types.ts';
import type { RaftConfig } from './config.ts';
import { campaign } from './election.ts';
import { requestTransfer } from './leader-transfer.ts';
import { applyConfChange, maybeLeaveJoint } from './membership.ts';
import type { Message } from './message.ts';
import { isNewProposal, isTooBusyFor, propose } from './proposals.ts';
import { Raft } from './raft.ts';
import { readIndexFor, requestRead } from './read-index.ts';
import type { Ready } from './ready.ts';
import { ReadyBuilder } from './ready-builder.ts';
import { isStraggler, maybeCommitEarly } from './replication/early-commit.ts';
import { advanceOwnMatch } from './replication/leader.ts';
import { reportSnapshot, reportUnreachable } from './replication/reports.ts';
import type { ProposeResult, ReadIndexResult, TransferResult } from './results.ts';
import { ownVotePersisted, tickCandidate } from './roles/candidate.ts';
import { forgetLeader, maybeTakeOver, tickFollower } from './roles/follower.ts';
import { tickLeader } from './roles/leader.ts';
import { type Rules, SOUND_RULES } from './rules.ts';
import type { Status } from './status.ts';
import { statusOf } from './status.ts';
import { step } from './step.ts';
import type { ConfState, Entry, NodeId, Role } from './types.ts';
import { EntryType } from './types.ts';

/** A Raft server without disk, network, clock or state machine (thesis §3.3, figure 3.1). */
export class RawNode {
  readonly #raft: Raft;
  readonly #builder: ReadyBuilder;

  /**
   * Starts from storage as a follower without a leader (thesis §3.8).
   * @param rules only for mutation testing; see `testing.ts`
   * @throws RangeError for an invalid configuration
   * @throws InvariantError if storage is inconsistent or lacks committed entries
   */
  constructor(config: RaftConfig, rules: Rules = SOUND_RULES) {
    this.#raft = new Raft(config, rules);
    this.#builder = new ReadyBuilder(this.#raft);
  }

  /** The latest term that this node has seen (thesis §3.3). */
  get term(): number {
    return this.#raft.term;
  }

  /** The node's state (thesis §3.3). Like `leader`, it may be ahead of the last `Ready`. */
  get role(): Role {
    return this.#raft.role;
  }

  /** The leader of the current term, or `NONE` (thesis §3.4). */
  get leader(): NodeId {
    return this.#raft.leader;
  }

  /**
   * Whether this leader would drop `bytes` of proposals now, during a transfer (thesis §3.10) or for
   * `maxUncommittedBytes`. A host may hold forwarded ones back until then, since their sender is not told.
   */
  isTooBusyFor(bytes: number): boolean {
    return isTooBusyFor(this.#raft, bytes);
  }

  /**
   * Whether this is the leader that a message of forwarded proposals (thesis §6.2) is meant for, and has not
   * had it yet. If so, an entry that the host takes out before `step` is never appended, even if the network
   * repeats it.
   */
  isNewProposal(message: Message): boolean {
    return isNewProposal(this.#raft, message);
  }

  /** Advances time by one tick, driving elections, heartbeats, quorum checks and leases (thesis §3.4). */
  tick(): void {
    const raft = this.#raft;
    if (raft.leaseVoteBlockTicks > 0) raft.leaseVoteBlockTicks -= 1;
    this.#builder.retryStorage();
    switch (raft.role) {
      case 'follower':
        tickFollower(raft);
        break;
      case 'pre-candidate':
      case 'candidate':
        tickCandidate(raft);
        break;
      case 'leader':
        tickLeader(raft);
        break;
    }
  }

  /**
   * Handles a message from a peer (thesis §3.3). Stale, duplicate and unexpected messages are ignored.
   * @param message retained, so neither it nor its entries may be modified afterwards
   * @throws ProtocolError for an invalid message; the state is unchanged
   * @throws InvariantError if the message contradicts this node's state, such as a second leader in one term.
   *   That means some node lost durable state or an id was reused.
   */
  step(message: Message): void {
    step(this.#raft, message);
  }

  /**
   * Starts an election now (thesis §3.4), by way of a pre-vote when configured. Ignored by a leader, by a
   * node that is not a voter, and while a configuration change or a snapshot waits to be applied. A single
   * voter becomes leader with the `persisted()` that makes its own vote durable.
   */
  campaign(): void {
    campaign(this.#raft, 'request');
  }

  /**
   * Appends `data` to the log, or forwards it to the leader (thesis §6.2). If it is ever committed, it is as
   * an entry of the current `term`. So it is lost for good if an entry of a later term is applied first.
   * @param data retained without a copy. Empty data is allowed, but looks like a leader's no-op.
   */
  propose(data: Uint8Array): ProposeResult {
    return propose(this.#raft, { type: EntryType.normal, data });
  }

  /** Proposes a configuration change (thesis chapter 4). The previous one must have been applied. */
  proposeConfChange(change: ConfChange): ProposeResult {
    return propose(this.#raft, { type: EntryType.confChange, data: encodeConfChange(change) });
  }

  /**
   * Applies a committed configuration change (thesis §4.1). Call it before `applied()` covers the entry. A
   * host can reject a change by skipping this call, provided that every node does the same.
   * @returns the configuration as of this entry, to store with the applied index. It is the current one
   *   unless a later snapshot has been restored.
   * @throws CodecError if the entry is not a configuration change
   * @throws ConfChangeError if the change is invalid. Every node gets this error, so treat it as rejected.
   */
  applyConfChange(entry: Entry): ConfState {
    return applyConfChange(this.#raft, entry);
  }

  /**
   * Reads the log from `low`, from memory where possible. Stops before `high`, and may stop earlier: at about
   * `maxBytes`, or where storage ends. Entries beyond the commit index may still be replaced (§3.5).
   * @returns no entries if the log does not hold the one at `low`
   */
  entries(low: number, high: number, maxBytes: number): readonly Entry[] {
    const { log } = this.#raft;
    const end = Math.min(high, log.lastIndex + 1);
    return low < log.firstIndex || low >= end ? [] : log.read(low, end, maxBytes);
  }

  /**
   * Requests the index that must be applied before a linearizable read (thesis §6.4). The result arrives as a
   * `ReadState`. If the leader is unreachable, the request may appear in `droppedReads` or never complete.
   * @param context an unsigned 64-bit id, unique among this node's pending reads. It is not sent on the wire.
   */
  readIndex(context: bigint): ReadIndexResult {
    return requestRead(this.#raft, context);
  }

  /**
   * The read index for a request that a peer has passed on by the host's own means. It needs no round if this
   * leader and the peer are a quorum (thesis §6.4).
   * @param term the peer's term at some time after the request began
   * @returns null if the request needs `readIndex`. With `earlyCommit`, the index may be uncommitted.
   */
  readIndexFor(from: NodeId, term: number): number | null {
    return readIndexFor(this.#raft, from, term);
  }

  /**
   * Hands leadership to `to` once it has the whole log (thesis §3.10). Proposals are dropped meanwhile. Given
   * up after `electionTicks`. On a follower, the request goes to the leader.
   */
  transferLeadership(to: NodeId): TransferResult {
    return requestTransfer(this.#raft, to);
  }

  /**
   * Tells a follower that its leader is gone, so that it grants votes without waiting for the election
   * timeout (thesis §4.2.3). Ignored in other roles and with lease reads.
   */
  forgetLeader(): void {
    forgetLeader(this.#raft);
  }

  /**
   * Whether this leader has committed entries without a follower, and has not told it. Announcements replace
   * the message with the commit index (thesis §3.5), since that follower's disk is usually about to finish.
   */
  get hasStragglers(): boolean {
    const raft = this.#raft;
    if (!raft.leading) return false;
    for (const [id, progress] of raft.tracker.progress) if (isStraggler(raft, id, progress)) return true;
    return false;
  }

  /** Sends them the commit index (thesis §3.5). Call it if `hasStragglers` lasts and they apply early. */
  notifyStragglers(): void {
    const raft = this.#raft;
    if (!raft.leading) return;
    for (const [id, progress] of raft.tracker.progress) {
      if (isStraggler(raft, id, progress)) progress.appendWanted = raft.replicationDue = true;
    }
  }

  /** A message to `id` was probably not delivered: stop sending optimistically (thesis §10.2.1) and probe. */
  reportUnreachable(id: NodeId): void {
    reportUnreachable(this.#raft, id);
  }

  /** Reports the outcome of sending a snapshot (thesis §5.3). Replication to `id` is paused until then. */
  reportSnapshot(id: NodeId, outcome: 'delivered' | 'failed'): void {
    reportSnapshot(this.#raft, id, outcome);
  }

  /** Retries after a `StorageUnavailableError` now, instead of at the next tick (thesis §5). */
  storageAvailable(): void {
    this.#builder.retryStorage();
    if (this.#raft.leading) this.#raft.replicationDue = true;
  }

  /** A cheap check for pending work. The `Ready` may still turn out to be empty (thesis §10.2). */
  hasReady(): boolean {
    return this.#builder.hasReady();
  }

  /** Takes the pending work, which is never handed out twice. See `Ready` (thesis §3.8, §10.2.1). */
  ready(): Ready {
    return this.#builder.build();
  }

  /**
   * Everything up to and including `sequence` is durable (thesis §3.8).
   * @throws InvariantError for a sequence never handed out
   */
  persisted(sequence: number): void {
    const raft = this.#raft;
    for (const write of raft.persistence.complete(sequence)) {
      raft.log.persistedTo(write.durableTo, write.snapshot);
      if (write.term > 0) raft.durableTerm = write.term;
      if (write.ownVoteTerm > 0) ownVotePersisted(raft, write.ownVoteTerm);
    }
    if (raft.leading) advanceOwnMatch(raft);
    else maybeCommitEarly(raft);
  }

  /**
   * The state machine has applied everything up to `index` (thesis figure 3.1: `lastApplied`).
   * @throws InvariantError when the index falls or was never handed out
   */
  applied(index: number): void {
    this.#raft.log.appliedTo(index);
    this.#builder.appliedTo(index);
    maybeLeaveJoint(this.#raft);
    maybeTakeOver(this.#raft);
  }

  /**
   * Drops the entries up to `index` from memory without waiting for `maxTailBytes`. Those stay that are not
   * applied, or that a leader's pipeline has yet to send (thesis §10.2.1). Later reads go to `Storage`.
   */
  evict(index: number): void {
    const raft = this.#raft;
    let upTo = index;
    if (raft.leading) {
      for (const { state, next } of raft.tracker.progress.values()) {
        if (state === 'replicate') upTo = Math.min(upTo, next - 1);
      }
    }
    raft.log.evict(upTo);
  }

  /** A copy of the node's state, including follower progress on a leader (thesis figure 3.1). */
  status(): Status {
    return statusOf(this.#raft);
  }
}

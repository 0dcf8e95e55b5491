/**
 * What a leader believes about one follower, and so what it sends next.
 *
 *              rejected, unreachable                snapshot needed
 *        .------------------------------.      .-----------------------.
 *        v                              |      |                       v
 *     [probe] --- accepted ---> [replicate] ---'   [probe] -----> [snapshot]
 *        ^                                                             |
 *        '----------------- delivered, failed, caught up --------------'
 *
 * - `probe`: one append with entries at a time, until the place where the logs agree is found.
 * - `replicate`: logs agree; appends are pipelined within the inflight window and `next` runs ahead of
 *   `match`.
 * - `snapshot`: the entries needed are compacted; nothing is sent until the snapshot is settled.
 *
 * Invariant: `0 <= match < next`. `match` never decreases within a term.
 */
import { assert } from '../errors.ts';
import type { Inflights } from './inflights.ts';

export type ProgressState = 'probe' | 'replicate' | 'snapshot';

export class Progress {
  state: ProgressState = 'probe';
  /** Highest index known to be durable on the follower. */
  match = 0;
  /** Next index to send. Everything in `(match, next)` is in flight. */
  next: number;
  /** Index of the snapshot in flight; 0 in other states. */
  pendingSnapshot = 0;
  /** Heard from since the last quorum check (thesis §6.2). */
  recentlyActive = false;
  /** Ticks since its last message, or since this leader began to track it. */
  silentTicks = 0;
  /** In state `probe`: an append is in flight. */
  probeSent = false;
  /** Send an append even if it has no entries, to probe or to carry a commit index. */
  appendWanted = false;
  /** Whether a heartbeat response has caused such an append since the last tick. */
  lossChecked = false;
  /** Highest index that it was told is committed, or that was announced; never more than it was sent. */
  sentCommit = 0;
  /** The same without announcements, which are of no use to it until its own copy is durable. */
  toldCommit = 0;
  /** Highest commit index that the follower has reported. */
  knownCommit = 0;
  /** Highest read round it has answered (thesis §6.4). */
  ackedRound = 0;
  /** Whether it understands announcements (`../replication/early-commit.ts`). */
  commitsEarly = false;
  /** Highest index announced to it. Never decreases within a term. */
  announced = 0;
  /** Highest round in which it has said how far its log is durable. */
  reportedRound = 0;
  learner: boolean;
  readonly inflights: Inflights;
  /** The leader's last index at some tick, and the ticks for which its acknowledgement has been awaited. */
  #awaitedIndex = 0;
  #awaitedTicks = 0;
  #lastAwaitedTicks = 0;

  constructor(start: { next: number; learner: boolean; inflights: Inflights }) {
    this.next = start.next;
    this.learner = start.learner;
    this.inflights = start.inflights;
  }

  /** About how many ticks it takes to acknowledge an entry, or to say anything. */
  get lagTicks(): number {
    return Math.max(this.silentTicks, this.#awaitedTicks, this.#lastAwaitedTicks);
  }

  /** @param lastIndex the leader's */
  tick(lastIndex: number): void {
    this.lossChecked = false;
    this.silentTicks += 1;
    this.#awaitedTicks += 1;
    if (this.match < this.#awaitedIndex) return;
    this.#lastAwaitedTicks = this.#awaitedTicks;
    this.#awaitedTicks = 0;
    this.#awaitedIndex = lastIndex;
  }

  becomeProbe(): void {
    // A delivered snapshot advances the follower even if its response was lost.
    this.next = Math.max(this.match, this.pendingSnapshot) + 1;
    this.#reset('probe');
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
  }

  becomeReplicate(): void {
    this.next = this.match + 1;
    this.#reset('replicate');
    this.sentCommit = Math.min(this.sentCommit, this.match);
  }

  becomeSnapshot(index: number): void {
    this.#reset('snapshot');
    this.pendingSnapshot = index;
    this.next = index + 1;
    this.sentCommit = index;
  }

  /** Records that the follower holds everything up to `index`. Returns whether `match` changed. */
  maybeAdvance(index: number): boolean {
    if (index <= this.match) return false;
    this.match = index;
    this.next = Math.max(this.next, index + 1);
    this.probeSent = false;
    return true;
  }

  /**
   * Handles a rejected append whose previous index was `rejected`. Returns false if the rejection is stale:
   * at or below `match` while replicating, or not for the current probe while probing.
   * @param hint the highest index at which the logs may match
   */
  maybeDecrement(rejected: number, hint: number): boolean {
    if (this.state === 'replicate') {
      if (rejected <= this.match) return false;
      this.next = this.match + 1;
      return true;
    }
    if (this.state === 'snapshot' || this.next - 1 !== rejected) return false;
    this.next = Math.max(Math.min(rejected, hint + 1), this.match + 1);
    this.sentCommit = Math.min(this.sentCommit, this.next - 1);
    this.probeSent = false;
    return true;
  }

  /** Notes that an append with `count` entries, the last at `lastIndex`, was sent. */
  sent(count: number, lastIndex: number, bytes: number): void {
    this.appendWanted = false;
    if (this.state === 'probe') {
      this.probeSent = true;
      return;
    }
    assert(this.state === 'replicate', 'progress: nothing is appended while a snapshot is on its way');
    if (count === 0) return;
    this.next = lastIndex + 1;
    this.inflights.add(lastIndex, bytes);
  }

  /** Whether sending entries has to wait. */
  get paused(): boolean {
    if (this.state === 'probe') return this.probeSent;
    return this.state === 'snapshot' || this.inflights.full;
  }

  #reset(state: ProgressState): void {
    this.state = state;
    this.probeSent = false;
    this.pendingSnapshot = 0;
    this.inflights.reset();
  }
}

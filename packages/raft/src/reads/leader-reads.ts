/**
 * Reads waiting for the leader to confirm its leadership (thesis §6.4).
 *
 * Every heartbeat broadcast, including a retry, is a new numbered round. A read waits for a round that
 * started after it arrived, so a late response to an older round cannot confirm it:
 *
 *     read a (commit 10) -> waits for round 5     heartbeat 5 to all
 *     read b (commit 12) -> waits for round 6     heartbeat 6 to all
 *     a majority has answered 5: a is served at 10, b still waits
 *
 * With lease reads, a confirmed round also extends the lease (§6.4.1).
 */
import type { ResolvedConfig } from '../config.ts';
import type { NodeId } from '../types.ts';

export interface PendingRead {
  /** This node or a follower. */
  readonly from: NodeId;
  /** The requester's id for the read. */
  readonly context: bigint;
  /** What any node may have committed when the read arrived. */
  readonly index: number;
  /** The round that has to be confirmed. */
  readonly round: number;
  /** The requester has `index` as a provisional answer already. */
  readonly isAnswered: boolean;
}

export class LeaderReads {
  readonly #maxPending: number;
  readonly #leaseTicks: number;
  #pending: PendingRead[] = [];
  /** Confirmed reads whose index a follower may have committed early. They never keep new ones out. */
  #unsettled: PendingRead[] = [];
  /** Reads that came before an entry of this term was committed: their index is not known yet. */
  #early: { from: NodeId; context: bigint }[] = [];
  #round = 0;
  /** For leases: the first round sent in each recent tick, oldest first. */
  #sentAt: { round: number; tick: number }[] = [];
  #tick = 0;
  #leaseUntil = 0;
  /** Rounds up to this one prove nothing for a lease: the configuration has changed since. */
  #leaseFloor = 0;
  #leaseAllowed = true;
  /** A round is to be started with the next `Ready`. */
  roundWanted = false;

  constructor(config: Pick<ResolvedConfig, 'maxPendingReads' | 'electionTicks' | 'leaseMarginTicks'>) {
    this.#maxPending = config.maxPendingReads;
    this.#leaseTicks = config.electionTicks - config.leaseMarginTicks;
  }

  get round(): number {
    return this.#round;
  }

  get count(): number {
    return this.#pending.length + this.#unsettled.length + this.#early.length;
  }

  get full(): boolean {
    return this.count - this.#unsettled.length >= this.#maxPending;
  }

  reset(): void {
    this.#pending = [];
    this.#unsettled = [];
    this.#early = [];
    this.#round = 0;
    this.#sentAt = [];
    this.#tick = 0;
    this.#leaseUntil = 0;
    this.#leaseFloor = 0;
    this.#leaseAllowed = true;
    this.roundWanted = false;
  }

  /** The contexts of the pending reads from `id`, for reporting them as dropped. */
  contextsOf(id: NodeId): bigint[] {
    return [...this.#early, ...this.#unsettled, ...this.#pending]
      .filter((read) => read.from === id)
      .map((read) => read.context);
  }

  addEarly(from: NodeId, context: bigint): void {
    this.#early.push({ from, context });
  }

  takeEarly(): readonly { from: NodeId; context: bigint }[] {
    const early = this.#early;
    this.#early = [];
    return early;
  }

  add(read: PendingRead): void {
    this.#pending.push(read);
    this.roundWanted = true;
  }

  /** Records that the heartbeats of `round` are being sent. */
  started(round: number): void {
    this.#round = round;
    this.roundWanted = false;
    if (this.#sentAt.at(-1)?.tick !== this.#tick) this.#sentAt.push({ round, tick: this.#tick });
    while (this.#sentAt.length > 1 && this.#sentAt[0]!.tick + this.#leaseTicks < this.#tick)
      this.#sentAt.shift();
  }

  /** A quorum has answered `round`. Returns the reads this confirms, in order of arrival. */
  confirmed(round: number): readonly PendingRead[] {
    for (const sent of this.#sentAt) {
      // The lease is measured from the start of the tick in which the round was sent, which is conservative.
      if (sent.round > round) break;
      if (sent.round > this.#leaseFloor)
        this.#leaseUntil = Math.max(this.#leaseUntil, sent.tick + this.#leaseTicks);
    }
    let count = 0;
    while (count < this.#pending.length && this.#pending[count]!.round <= round) count += 1;
    return count === 0 ? [] : this.#pending.splice(0, count);
  }

  /** @returns the oldest one, if it had to make room */
  addUnsettled(read: PendingRead): PendingRead | undefined {
    return this.#unsettled.push(read) > this.#maxPending ? this.#unsettled.shift() : undefined;
  }

  /** Takes unsettled reads from the oldest on, while they pass the test. */
  takeSettled(isSettled: (read: PendingRead) => boolean): readonly PendingRead[] {
    let count = 0;
    while (count < this.#unsettled.length && isSettled(this.#unsettled[count]!)) count += 1;
    return count === 0 ? [] : this.#unsettled.splice(0, count);
  }

  tick(): void {
    this.#tick += 1;
  }

  /** Whether no other leader can exist before the next tick. */
  get leaseHeld(): boolean {
    return this.#leaseAllowed && this.#tick < this.#leaseUntil;
  }

  /** Drops the lease after a configuration change, until the new voters confirm a round. */
  resetLease(): void {
    this.#leaseUntil = 0;
    this.#leaseFloor = this.#round;
  }

  /** Disables the lease for the rest of the term, since a transfer target may override it at any time. */
  forbidLease(): void {
    this.#leaseAllowed = false;
  }
}

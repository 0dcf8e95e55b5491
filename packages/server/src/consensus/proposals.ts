/**
 * Requests that wait for their log entry to be applied.
 *
 * Each entry carries (origin, sequence). The origin is random per process start, so entries from other
 * members or earlier runs match no request here. In case origins collide, the entry's bytes must match too.
 *
 * Deadlines are checked once per tick, so a request needs no timer.
 */

import { isSameEntry } from '../apply/entry-codec.ts';
import type { Outcome } from '../apply/results.ts';
import { type Cancellable, DomainError } from '../errors.ts';
import type { WriteTimeline } from '../telemetry/timeline.ts';
import { SequenceMap } from './sequence-map.ts';

export type ProposalDone = (error: Error | null, outcome: Outcome | null) => void;

interface Proposal extends WriteTimeline {
  readonly sequence: number;
  deadlineMs: number;
  readonly done: ProposalDone;
  readonly call: Cancellable | null;
  /** It was submitted exactly once, so the log will tell whether it was lost. */
  isTracked: boolean;
  inFlightBytes: number;
}

export class Proposals {
  /** Unsigned 32 bits, drawn once per run. */
  readonly origin: number;
  readonly #pending = new SequenceMap<Proposal>();
  /** See `isInDoubt`. */
  readonly #inDoubt = new WeakSet<Proposal>();
  #next = 1;
  #bytes = 0;
  #trackedCount = 0;
  #inFlightBytes = 0;
  #failedTotal = 0;

  constructor(origin: number) {
    this.origin = origin;
  }

  get size(): number {
    return this.#pending.size;
  }

  /** Total size of the pending entries. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Proposals that timed out or were lost. As in etcd, those failed by a shutdown are not counted. */
  get failedTotal(): number {
    return this.#failedTotal;
  }

  nextSequence(): number {
    const sequence = this.#next;
    this.#next = (sequence + 1) >>> 0;
    return sequence;
  }

  add(
    sequence: number,
    data: Uint8Array,
    startedMs: number,
    deadlineMs: number,
    done: ProposalDone,
    call: Cancellable | null,
  ): WriteTimeline {
    const proposal: Proposal = {
      kind: 'write',
      sequence,
      data,
      startedMs,
      deadlineMs,
      done,
      call,
      submittedMs: null,
      committedMs: null,
      isTracked: false,
      inFlightBytes: 0,
    };
    this.#pending.add(proposal);
    this.#bytes += data.length;
    return proposal;
  }

  has(origin: number, sequence: number): boolean {
    return origin === this.origin && this.#pending.get(sequence) !== undefined;
  }

  /** The encoded entry, or null if the request is no longer pending. */
  dataOf(sequence: number): Uint8Array | null {
    return this.#pending.get(sequence)?.data ?? null;
  }

  /** For one that raft does not have. Returns whether its call is cancelled, and lets it expire if so. */
  expireIfCancelled(sequence: number): boolean {
    const proposal = this.#pending.get(sequence)!;
    if (!proposal.call?.cancelled) return false;
    proposal.deadlineMs = 0;
    return true;
  }

  /** Notes that raft has accepted it. */
  submitted(sequence: number, nowMs: number, isTracked: boolean): void {
    const proposal = this.#pending.get(sequence)!;
    proposal.submittedMs = nowMs;
    this.#track(proposal, isTracked);
  }

  get hasTracked(): boolean {
    return this.#trackedCount > 0;
  }

  /** Of the tracked proposals that were submitted since the last `forgetInFlight`. */
  get inFlightBytes(): number {
    return this.#inFlightBytes;
  }

  /** For when they may have been dropped, and would fill the window until they time out. */
  forgetInFlight(): void {
    for (const proposal of this.#pending.filter(() => true)) proposal.inFlightBytes = 0;
    this.#inFlightBytes = 0;
  }

  /**
   * Call this when it is certain that no tracked proposal will be committed any more. Those without a call
   * expire, since only their proposer knows whether they are still right.
   * @returns the others, oldest first
   */
  takeLost(nowMs: number): number[] {
    const lost = this.#pending.filter(({ isTracked }) => isTracked);
    for (const proposal of lost) {
      proposal.submittedMs = null;
      this.#track(proposal, false);
      if (proposal.call === null) proposal.deadlineMs = 0;
    }
    return lost.filter(({ deadlineMs }) => deadlineMs > nowMs).map(({ sequence }) => sequence);
  }

  /**
   * A snapshot does not tell which entries it contains, so the fate of those submitted so far stays unknown.
   */
  loseTrack(): void {
    for (const proposal of this.#pending.filter(({ submittedMs }) => submittedMs !== null)) {
      this.#track(proposal, false);
      this.#inDoubt.add(proposal);
    }
  }

  /** Notes that it is submitted again, although the earlier copy may still be committed. */
  repeated(sequence: number): void {
    this.#inDoubt.add(this.#pending.get(sequence)!);
  }

  /** Whether another copy of it may take effect: one within a snapshot, or one that is still on its way. */
  isInDoubt(sequence: number): boolean {
    const proposal = this.#pending.get(sequence);
    return proposal !== undefined && this.#inDoubt.has(proposal);
  }

  /** Removes the request that matches an applied entry and returns its callback, or null if none does. */
  take(
    origin: number,
    sequence: number,
    data: Uint8Array,
    committedMs: number | null = null,
  ): ProposalDone | null {
    if (origin !== this.origin) return null;
    const proposal = this.#pending.get(sequence);
    if (proposal === undefined) return null;
    if (proposal.data !== data && !isSameEntry(proposal.data, data)) return null;
    this.#remove(proposal);
    proposal.committedMs = committedMs;
    return proposal.done;
  }

  /**
   * Fails the requests that are past their deadline. One that raft never accepted, or that is lost, had no
   * effect and gets NO_LEADER, which is safe to retry (sem-016). The outcome of the others is unknown
   * (sem-017).
   * @param timeoutOf the error for a request made at `startedMs`
   */
  expire(nowMs: number, timeoutOf: (startedMs: number) => DomainError): void {
    for (const proposal of this.#pending.filter(({ deadlineMs }) => deadlineMs <= nowMs)) {
      // An earlier callback may have failed them all.
      if (!this.#remove(proposal)) continue;
      this.#failedTotal++;
      const error =
        proposal.submittedMs !== null ? timeoutOf(proposal.startedMs) : new DomainError('NO_LEADER');
      proposal.done(error, null);
    }
  }

  failAll(error: Error): void {
    const waiting = this.#pending.filter(() => true);
    for (const proposal of waiting) this.#remove(proposal);
    for (const proposal of waiting) proposal.done(error, null);
  }

  #track(proposal: Proposal, isTracked: boolean): void {
    if (proposal.isTracked !== isTracked) this.#trackedCount += isTracked ? 1 : -1;
    const inFlightBytes = isTracked ? proposal.data.length : 0;
    this.#inFlightBytes += inFlightBytes - proposal.inFlightBytes;
    proposal.inFlightBytes = inFlightBytes;
    proposal.isTracked = isTracked;
  }

  #remove(proposal: Proposal): boolean {
    if (!this.#pending.delete(proposal.sequence)) return false;
    this.#bytes -= proposal.data.length;
    this.#track(proposal, false);
    return true;
  }
}

/**
 * The writes and the linearizable reads that wait on this member, from their admission to their answer.
 * `views.ts` and `../consensus/host.ts` document the methods that `Member` passes on.
 */

import { encodeConfChange } from '@quorate/raft';
import type { Applied } from '../apply/applier.ts';
import { decodeEntry, EntryError } from '../apply/entry-codec.ts';
import { levelOfOperation, type Operation } from '../apply/operations.ts';
import { Stamps } from '../apply/stamp.ts';
import type { Recheck } from '../consensus/config-changes.ts';
import type { Driver } from '../consensus/driver.ts';
import { encodeChecked } from '../consensus/entry-check.ts';
import type { ProposalDone, Proposals } from '../consensus/proposals.ts';
import type { Reads, Urgency } from '../consensus/reads.ts';
import { type Cancellable, DomainError, type Done } from '../errors.ts';
import type { Failpoint } from '../failures/failpoints.ts';
import { encodeChange, type MembershipChange } from '../membership/change.ts';
import type { Caller } from '../operation/access.ts';
import type { MemberLifecycle } from './lifecycle.ts';
import type { MeasuredMember } from './views.ts';
import type { WriteAdmission } from './write-admission.ts';

interface RequestHost extends Pick<MeasuredMember, 'env' | 'clock' | 'limits' | 'newestTimeline'> {
  readonly featureLevel: number;
  readonly awaitsJump: boolean;
}

interface RequestParts {
  readonly driver: Driver;
  readonly proposals: Proposals;
  readonly reads: Reads;
  readonly admission: WriteAdmission;
  readonly lifecycle: MemberLifecycle;
  readonly failpoint: Failpoint;
}

export class Requests {
  readonly #member: RequestHost;
  readonly #driver: Driver;
  readonly #proposals: Proposals;
  readonly #reads: Reads;
  readonly #admission: WriteAdmission;
  readonly #lifecycle: MemberLifecycle;
  readonly #failpoint: Failpoint;
  readonly #stamps = new Stamps();
  #isStale = false;
  #isCutOff = (): boolean => false;

  constructor(member: RequestHost, parts: RequestParts) {
    this.#member = member;
    this.#driver = parts.driver;
    this.#proposals = parts.proposals;
    this.#reads = parts.reads;
    this.#admission = parts.admission;
    this.#lifecycle = parts.lifecycle;
    this.#failpoint = parts.failpoint;
  }

  get isStale(): boolean {
    return this.#isStale || this.#member.awaitsJump;
  }

  get isCutOff(): boolean {
    return this.#isStale && this.#isCutOff();
  }

  /**
   * Notes that the member may be behind its cluster. It has caught up once a read has been confirmed or a
   * write has been answered.
   * @param isCutOff tells whether the member has no prospect of catching up soon
   */
  markStale(isCutOff: () => boolean): void {
    this.#isStale = true;
    this.#isCutOff = isCutOff;
  }

  propose(
    operation: Operation,
    encodedBytes: number,
    deadlineMs: number,
    done: ProposalDone,
    caller: Caller | null = null,
    call: (Cancellable & { readonly peer?: string }) | null = null,
    peer = call?.peer ?? '',
  ): void {
    const nowMs = this.#member.env.monotonicMs();
    if (this.#lifecycle.isClosing) done(new DomainError('SERVER_STOPPED'), null);
    else if (this.#member.awaitsJump) done(new DomainError('MEMBER_JOINING'), null);
    else if (encodedBytes > this.#member.limits.maxRequestBytes)
      done(new DomainError('REQUEST_TOO_LARGE'), null);
    else if (this.#admission.isOverloaded(operation)) done(new DomainError('TOO_MANY_REQUESTS'), null);
    else if (this.#admission.isFutile(operation)) done(new DomainError('CORRUPT_CLUSTER'), null);
    else if (this.#admission.exceedsQuota(operation, nowMs))
      this.#admission.refuseOverQuota(operation, caller, done);
    else this.proposeInternal(operation, deadlineMs, done, caller, call, nowMs, peer);
  }

  proposeInternal(
    operation: Operation,
    deadlineMs: number,
    done: ProposalDone,
    caller: Caller | null = null,
    call: Cancellable | null = null,
    nowMs = this.#member.env.monotonicMs(),
    peer = '',
  ): void {
    if (levelOfOperation(operation) > this.#member.featureLevel) {
      done(new DomainError('NOT_CAPABLE'), null);
      return;
    }
    const sequence = this.#proposals.nextSequence();
    const stamp = this.#stamps.of(operation, this.#member.clock.nowMs(nowMs), caller?.user ?? '', peer);
    let data: Uint8Array;
    try {
      data = encodeChecked(this.#proposals.origin, sequence, operation, caller, stamp);
    } catch (error) {
      if (!(error instanceof EntryError)) throw error;
      done(error, null);
      return;
    }
    this.#register(sequence, data, nowMs, deadlineMs, done, call);
    this.#driver.propose(sequence);
  }

  proposeConfChange(
    change: MembershipChange,
    deadlineMs: number,
    done: Done,
    recheck: Recheck | null = null,
  ): void {
    if (this.#lifecycle.isClosing) {
      done(new DomainError('SERVER_STOPPED'));
      return;
    }
    const sequence = this.#proposals.nextSequence();
    const request = { origin: this.#proposals.origin, sequence };
    const data = encodeConfChange(encodeChange(request, change, recheck !== null));
    this.#register(sequence, data, this.#member.env.monotonicMs(), deadlineMs, (error) => done(error), null);
    this.#driver.proposeConfChange(sequence, recheck);
  }

  confirmRead(deadlineMs: number, done: Done, urgency: Urgency | null = null): void {
    if (this.#lifecycle.isClosing) {
      done(new DomainError('SERVER_STOPPED'));
      return;
    }
    const nowMs = this.#member.env.monotonicMs();
    this.#member.newestTimeline = this.#reads.add(
      Math.min(deadlineMs, nowMs + this.#member.limits.requestTimeoutMs),
      this.#isStale && urgency === null ? this.#endingStaleness(done) : done,
      nowMs,
      urgency,
    );
    this.#driver.scheduleTurn();
  }

  #endingStaleness(done: Done): Done {
    return (error) => {
      if (error === null) this.#isStale = false;
      done(error);
    };
  }

  #register(
    sequence: number,
    data: Uint8Array,
    nowMs: number,
    deadlineMs: number,
    done: ProposalDone,
    call: Cancellable | null,
  ): void {
    const untilMs = Math.min(deadlineMs, nowMs + this.#member.limits.requestTimeoutMs);
    this.#member.newestTimeline = this.#proposals.add(sequence, data, nowMs, untilMs, done, call);
  }

  /** Runs for every applied operation, and answers the request if it is waiting on this member. */
  answer(
    origin: number,
    sequence: number,
    data: Uint8Array,
    operation: Operation,
    { refusal, outcome, costBytes }: Applied,
    committedMs: number | null,
  ): void {
    const done = this.#proposals.take(origin, sequence, data, committedMs);
    if (done !== null) {
      this.#isStale = false;
      this.#failpoint('beforeAnswer');
    }
    // Writes through other members fill this disk too, so every entry is checked. The write that crosses
    // the quota has been applied, so it succeeds, and the alarm stops the next (sem-177).
    if (refusal === null && this.#admission.hasFilledQuota(costBytes, committedMs ?? 0))
      this.#admission.refuseOverQuota(operation, decodeEntry(data).caller, null);
    done?.(refusal, outcome);
    this.#lifecycle.checkDrained();
  }

  answerConfChange(
    request: { readonly origin: number; readonly sequence: number },
    data: Uint8Array,
    { refusal, outcome }: Applied,
  ): void {
    // A change is proposed repeatedly, so the refusal of one copy need not be the last word.
    const isInDoubt = refusal !== null && this.#proposals.isInDoubt(request.sequence);
    const error = isInDoubt ? new DomainError('REQUEST_TIMED_OUT') : refusal;
    this.#proposals.take(request.origin, request.sequence, data)?.(error, outcome);
  }
}

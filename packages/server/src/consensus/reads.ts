/**
 * Linearizable reads by ReadIndex (Raft thesis §6.4). All waiting reads share one round of confirmation.
 *
 *     waiting ──startRound──▶ in flight ──confirmed(index)──▶ applying ──applied >= index──▶ ready
 *
 * Reads that arrive during a round share the next. That starts when the first has ended, or earlier on a long
 * link (`round-pacer.ts`). An unanswered round is retried under a new context (sem-035), because a late
 * answer to the old one says nothing about reads that joined since. Rounds in flight during a leader change
 * fail with LEADER_CHANGED.
 */

import { turnMsOf } from '@quorate/runtime';
import type { Env } from '../env.ts';
import { DomainError, type Done } from '../errors.ts';
import type { ReadTimeline } from '../telemetry/timeline.ts';
import { RoundPacer } from './round-pacer.ts';

interface Read extends ReadTimeline {
  readonly deadlineMs: number;
  readonly done: Done;
  readonly urgency: Urgency | null;
}

/** Marks a cheap read, such as a renewal, that must not queue behind a burst of others. */
export interface Urgency {
  /** Asked when the leader is confirmed while applying lags. If it is true, the read ends without waiting. */
  ignoresBacklog(): boolean;
}

/** The timeout of a read for which the leader was confirmed, but whose index was not applied in time. */
export class ApplyLagError extends DomainError {
  constructor() {
    super('REQUEST_TIMED_OUT');
  }
}

export const READ_RETRY_MS = 500;
/** Bounds the messages to members that have stopped answering. */
const MAX_IN_FLIGHT = 8;
const TURN_MS = turnMsOf('confirmedReads');
const READS_PER_CLOCK_READ = 16;

export class Reads {
  readonly #clock: Pick<Env, 'monotonicMs'>;
  readonly #retryMs: number;
  #waiting: Read[] = [];
  /** Oldest first. */
  readonly #inFlight: { context: bigint; sentMs: number; reads: Read[] }[] = [];
  /** How many of those, from the oldest on, lack only their index. They do not hold up further rounds. */
  #unsettledCount = 0;
  /** Confirmed rounds that wait for the apply loop, oldest first. */
  readonly #applying: { index: number; reads: Read[] }[] = [];
  /** Rounds that are applied, oldest first. None is empty, and each has its oldest read last. */
  readonly #ready: { reads: Read[] }[] = [];
  #pacer = new RoundPacer();
  #contexts = 0n;
  #appliedIndex = 0;
  #failedTotal = 0;
  #slowRoundsTotal = 0;

  /** @param electionMs a long one means slow links, on which a round must have time to finish */
  constructor(clock: Pick<Env, 'monotonicMs'>, electionMs = 0) {
    this.#retryMs = Math.max(READ_RETRY_MS, electionMs / 2);
    this.#clock = clock;
  }

  get size(): number {
    let count = this.#waiting.length;
    for (const round of this.#inFlight) count += round.reads.length;
    for (const round of this.#applying) count += round.reads.length;
    for (const round of this.#ready) count += round.reads.length;
    return count;
  }

  /** Reads failed by a leader change or a timeout. As in etcd, a shutdown does not count. */
  get failedTotal(): number {
    return this.#failedTotal;
  }

  /** Rounds that stayed unanswered and were retried. */
  get slowRoundsTotal(): number {
    return this.#slowRoundsTotal;
  }

  add(
    deadlineMs: number,
    done: Done,
    startedMs = this.#clock.monotonicMs(),
    urgency: Urgency | null = null,
  ): ReadTimeline {
    const read: Read = {
      kind: 'read',
      startedMs,
      deadlineMs,
      done,
      urgency,
      confirmedMs: null,
      caughtUpMs: null,
    };
    this.#waiting.push(read);
    return read;
  }

  /** When the waiting reads get a round if no answer comes before; infinite if they must wait for one. */
  get nextRoundMs(): number {
    const unanswered = this.#inFlight.length - this.#unsettledCount;
    if (!this.hasWaiting || unanswered === 0 || unanswered === MAX_IN_FLIGHT) return Number.POSITIVE_INFINITY;
    return this.#inFlight.at(-1)!.sentMs + this.#pacer.gapMs;
  }

  /** Whether some reads have no round yet. */
  get hasWaiting(): boolean {
    return this.#waiting.length > 0;
  }

  /** Starts or retries a round if one is due. `readIndex` returns whether raft accepted the request. */
  startRound(nowMs: number, readIndex: (context: bigint) => boolean): void {
    if (this.#inFlight.length > 0 && nowMs - this.#inFlight[0]!.sentMs >= this.#retryMs) {
      this.#requeue();
      this.#slowRoundsTotal++;
    }
    if (!this.hasWaiting || (this.#inFlight.length > this.#unsettledCount && nowMs < this.nextRoundMs))
      return;
    const context = ++this.#contexts;
    if (!readIndex(context)) return;
    this.#inFlight.push({ context, sentMs: nowMs, reads: this.#waiting });
    this.#waiting = [];
  }

  /** Records raft's read index, which serves earlier rounds too. Answers to abandoned rounds are ignored. */
  confirmed(context: bigint, index: number): void {
    const count = this.#markAnswered(context);
    const satisfied: Read[] = [];
    for (const { reads } of this.#inFlight.splice(0, count)) {
      const waiting = index > this.#appliedIndex ? takeSatisfied(reads, satisfied) : reads;
      if (waiting.length > 0) this.#applying.push({ index, reads: waiting });
    }
    this.#unsettledCount -= count;
    this.#endSatisfied(satisfied);
  }

  /** Records that a round has confirmed this leader, but that its index depends on what followers hold. */
  unsettled(context: bigint): void {
    const satisfied: Read[] = [];
    const first = this.#unsettledCount;
    for (const round of this.#inFlight.slice(first, this.#markAnswered(context)))
      round.reads = takeSatisfied(round.reads, satisfied);
    // An empty round would cause a retry, which abandons the later ones too.
    while (this.#unsettledCount > 0 && this.#inFlight[0]!.reads.length === 0) {
      this.#inFlight.shift();
      this.#unsettledCount--;
    }
    this.#endSatisfied(satisfied);
  }

  /** Notes that the leader is confirmed for the rounds up to this one, and returns their number. */
  #markAnswered(context: bigint): number {
    const count = this.#countUpTo(context);
    const nowMs = this.#clock.monotonicMs();
    if (count > this.#unsettledCount) this.#pacer.observe(this.#inFlight[count - 1]!.sentMs, nowMs);
    for (; this.#unsettledCount < count; this.#unsettledCount++) {
      for (const read of this.#inFlight[this.#unsettledCount]!.reads) read.confirmedMs = nowMs;
    }
    return count;
  }

  /** The number of rounds in flight up to this one; 0 if it was abandoned, as thousands may have been. */
  #countUpTo(context: bigint): number {
    const at = this.#inFlight.findIndex((round) => round.context >= context);
    return at >= 0 && this.#inFlight[at]!.context === context ? at + 1 : 0;
  }

  #endSatisfied(reads: readonly Read[]): void {
    for (const read of reads) {
      read.caughtUpMs = read.confirmedMs;
      read.done(null);
    }
  }

  /** Raft has given up a round, so its reads need another. */
  dropped(context: bigint): void {
    if (this.#countUpTo(context) > 0) this.#requeue();
  }

  leaderChanged(): void {
    this.#pacer = new RoundPacer();
    const reads = this.#takeInFlight();
    this.#failedTotal += reads.length;
    for (const read of reads) read.done(new DomainError('LEADER_CHANGED'));
  }

  applied(index: number): void {
    this.#appliedIndex = index;
    const wasBehind = this.hasReady;
    while (this.#applying.length > 0 && this.#applying[0]!.index <= index) {
      const { reads } = this.#applying.shift()!;
      const nowMs = this.#clock.monotonicMs();
      for (const read of reads) read.caughtUpMs = nowMs;
      const queued = reads.filter(({ urgency }) => urgency === null);
      if (queued.length > 0) this.#ready.push({ reads: queued.reverse() });
      for (const read of reads) if (read.urgency !== null) read.done(null);
    }
    if (!wasBehind && this.hasReady) this.release();
  }

  /** Whether some reads wait only for a further call of `release`, in a later turn. */
  get hasReady(): boolean {
    return this.#ready.length > 0;
  }

  /** Runs ready reads for one slice. A round can hold thousands, which must not hold up the heartbeats. */
  release(): void {
    const endMs = this.#clock.monotonicMs() + TURN_MS;
    // The clock is read often at first, since each read of a cold store waits for the disk.
    for (let count = 1, checkAt = 1; this.hasReady; count++) {
      const { reads } = this.#ready[0]!;
      if (reads.length === 1) this.#ready.shift();
      reads.pop()!.done(null);
      if (count < checkAt) continue;
      if (this.#clock.monotonicMs() >= endMs) return;
      checkAt += Math.min(checkAt, READS_PER_CLOCK_READ);
    }
  }

  /** Fails the reads that are past their deadline. As in etcd, the error names no cause (sem-016). */
  expire(nowMs: number): void {
    const late: Read[] = [];
    const keep = (read: Read) => {
      if (read.deadlineMs > nowMs) return true;
      late.push(read);
      return false;
    };
    this.#waiting = this.#waiting.filter(keep);
    for (const round of this.#inFlight) round.reads = round.reads.filter(keep);
    for (const round of this.#applying) round.reads = round.reads.filter(keep);
    this.#failedTotal += late.length;
    for (const read of late) {
      read.done(read.confirmedMs === null ? new DomainError('REQUEST_TIMED_OUT') : new ApplyLagError());
    }
  }

  failAll(error: Error): void {
    const all = [
      ...[this.#ready, this.#applying].flatMap(takeReads),
      ...this.#takeInFlight(),
      ...this.#waiting,
    ];
    this.#waiting = [];
    for (const read of all) read.done(error);
  }

  /** Abandons all rounds in flight, so that reads still end in the order in which they came. */
  #requeue(): void {
    this.#waiting = [...this.#takeInFlight(), ...this.#waiting];
  }

  #takeInFlight(): Read[] {
    this.#unsettledCount = 0;
    return takeReads(this.#inFlight);
  }
}

/** Moves the reads that ignore the backlog to `satisfied`, and returns the others. */
function takeSatisfied(reads: readonly Read[], satisfied: Read[]): Read[] {
  const others: Read[] = [];
  for (const read of reads) (read.urgency?.ignoresBacklog() ? satisfied : others).push(read);
  return others;
}

/** Empties `rounds`. */
function takeReads(rounds: { reads: Read[] }[]): Read[] {
  return rounds.splice(0).flatMap((round) => round.reads);
}

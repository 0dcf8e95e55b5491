/**
 * Linearizable reads by ReadIndex (Raft thesis §6.4). All waiting reads share one round of confirmation.
 *
 *     waiting ──startRound──▶ in flight ──confirmed(index)──▶ applying ──applied >= index──▶ done
 *
 * One round is in flight at a time, and reads that arrive meanwhile share the next. An unanswered round is
 * retried under a new context (sem-035), because a late answer to the old one says nothing about reads that
 * joined since. A round in flight during a leader change fails with LEADER_CHANGED.
 */
import type { ReadTimeline } from '../diagnostics/timeline.ts';
import type { Env } from '../env.ts';
import { DomainError, type Done } from '../errors.ts';

interface Read extends ReadTimeline {
  readonly deadlineMs: number;
  readonly done: Done;
}

export const READ_RETRY_MS = 500;

export class Reads {
  readonly #clock: Pick<Env, 'monotonicMs'>;
  readonly #retryMs: number;
  #waiting: Read[] = [];
  #inFlight: { context: bigint; sentMs: number; reads: Read[] } | null = null;
  /** Confirmed rounds that wait for the apply loop, in index order. */
  #applying: { index: number; reads: Read[] }[] = [];
  #contexts = 0n;
  #failedTotal = 0;
  #slowRoundsTotal = 0;

  /** @param electionMs a long one means slow links, on which a round must have time to finish */
  constructor(clock: Pick<Env, 'monotonicMs'>, electionMs = 0) {
    this.#retryMs = Math.max(READ_RETRY_MS, electionMs / 2);
    this.#clock = clock;
  }

  get size(): number {
    let count = this.#waiting.length + (this.#inFlight?.reads.length ?? 0);
    for (const round of this.#applying) count += round.reads.length;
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

  add(deadlineMs: number, done: Done, startedMs = this.#clock.monotonicMs()): ReadTimeline {
    const read: Read = { kind: 'read', startedMs, deadlineMs, done, confirmedMs: null, caughtUpMs: null };
    this.#waiting.push(read);
    return read;
  }

  /** Starts or retries a round if one is due. `readIndex` returns whether raft accepted the request. */
  startRound(nowMs: number, readIndex: (context: bigint) => boolean): void {
    if (this.#inFlight !== null && nowMs - this.#inFlight.sentMs >= this.#retryMs) {
      this.dropped(this.#inFlight.context);
      this.#slowRoundsTotal++;
    }
    if (this.#inFlight !== null || this.#waiting.length === 0) return;
    const context = ++this.#contexts;
    if (!readIndex(context)) return;
    this.#inFlight = { context, sentMs: nowMs, reads: this.#waiting };
    this.#waiting = [];
  }

  /** Records raft's read index. Answers to abandoned rounds are ignored. */
  confirmed(context: bigint, index: number): void {
    if (this.#inFlight?.context !== context) return;
    const nowMs = this.#clock.monotonicMs();
    for (const read of this.#inFlight.reads) read.confirmedMs = nowMs;
    this.#applying.push({ index, reads: this.#inFlight.reads });
    this.#inFlight = null;
  }

  /** Abandons a round and requeues its reads. */
  dropped(context: bigint): void {
    if (this.#inFlight?.context !== context) return;
    this.#waiting = [...this.#inFlight.reads, ...this.#waiting];
    this.#inFlight = null;
  }

  leaderChanged(): void {
    if (this.#inFlight === null) return;
    const { reads } = this.#inFlight;
    this.#inFlight = null;
    this.#failedTotal += reads.length;
    for (const read of reads) read.done(new DomainError('LEADER_CHANGED'));
  }

  applied(index: number): void {
    while (this.#applying.length > 0 && this.#applying[0]!.index <= index) {
      const { reads } = this.#applying.shift()!;
      const nowMs = this.#clock.monotonicMs();
      for (const read of reads) {
        read.caughtUpMs = nowMs;
        read.done(null);
      }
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
    if (this.#inFlight !== null) this.#inFlight.reads = this.#inFlight.reads.filter(keep);
    for (const round of this.#applying) round.reads = round.reads.filter(keep);
    this.#failedTotal += late.length;
    for (const read of late) read.done(new DomainError('REQUEST_TIMED_OUT'));
  }

  failAll(error: Error): void {
    const all = [
      ...this.#applying.flatMap((round) => round.reads),
      ...(this.#inFlight?.reads ?? []),
      ...this.#waiting,
    ];
    this.#applying = [];
    this.#inFlight = null;
    this.#waiting = [];
    for (const read of all) read.done(error);
  }
}

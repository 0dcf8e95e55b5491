/**
 * Holds each user to its calls and bytes a second, and to its number of watches, on this member.
 *
 * A user may spend one second's worth at once. The size of a response is known only afterwards, so bytes can
 * be overdrawn, and the user's next calls wait until they are repaid.
 */

import type { Env, Timer } from '../env.ts';
import { DomainError, type Done } from '../errors.ts';
import { ThrottledLog } from '../logging/throttled-log.ts';
import type { Caller } from '../operation/access.ts';
import type { UserBounds } from './operations.ts';
import { limitText, type UserLimits } from './user-limits.ts';

/** A call that would wait for longer is refused. */
const MAX_WAIT_MS = 1_000;
const LOG_INTERVAL_MS = 10_000;

interface Watches {
  readonly size: number;
}

export class Throttle {
  readonly #env: Env;
  readonly #limits: UserLimits;
  readonly #log: ThrottledLog;
  readonly #allowances = new Map<string, Allowance>();
  /** These are kept for all users, because a new limit counts the watches that are open already. */
  readonly #watches = new Map<string, Set<Watches>>();

  constructor(env: Env, limits: UserLimits) {
    this.#env = env;
    this.#limits = limits;
    this.#log = new ThrottledLog(env, LOG_INTERVAL_MS);
    limits.changed.add(() => {
      for (const [user, allowance] of this.#allowances) {
        const bounds = limits.all.get(user);
        if (bounds === undefined) this.#allowances.delete(user);
        allowance.setRates(bounds ?? NO_RATES);
      }
    });
  }

  /** Null if the caller has no limits. */
  allowanceOf(caller: Caller | null): Allowance | null {
    if (caller === null || this.#limits.all.size === 0) return null;
    const { user } = caller;
    const bounds = this.#limits.of(user);
    return bounds && (this.#allowances.get(user) ?? this.#addAllowance(user, bounds));
  }

  #addAllowance(user: string, bounds: UserBounds): Allowance {
    const allowance = new Allowance(this.#env, bounds, (limit) => this.#refusal(user, limit));
    this.#allowances.set(user, allowance);
    return allowance;
  }

  /**
   * Asks for one more watch on a stream, whose watches count for the user until `forgetWatches`.
   * @returns why it is refused, or null
   */
  admitWatch(user: string, stream: Watches): DomainError | null {
    const streams = this.#watches.getOrInsertComputed(user, () => new Set()).add(stream);
    const maxWatches = this.#limits.of(user)?.maxWatches ?? 0;
    if (maxWatches === 0) return null;
    let count = 0;
    for (const { size } of streams) count += size;
    return count < maxWatches ? null : this.#refusal(user, `${maxWatches} watches`);
  }

  forgetWatches(user: string, stream: Watches): void {
    const streams = this.#watches.get(user);
    if (streams?.delete(stream) && streams.size === 0) this.#watches.delete(user);
  }

  /** Lets all that wait go on, to find that the member has ended. */
  close(): void {
    for (const allowance of this.#allowances.values()) allowance.setRates(NO_RATES);
  }

  #refusal(user: string, limit: string): DomainError {
    this.#log.log(user, 'warn', 'a user has reached its limit', { user, limit });
    return new DomainError('USER_LIMIT_REACHED', limitText(user, limit));
  }
}

type Rates = Pick<UserBounds, 'callsPerSec' | 'bytesPerSec'>;

const NO_RATES: Rates = { callsPerSec: 0, bytesPerSec: 0 };

/** A token bucket that holds one second's worth. A rate of 0 means no limit. */
class Bucket {
  readonly perSec: number;
  /** When all that was taken has been earned again. */
  #fullMs = Number.NEGATIVE_INFINITY;

  constructor(perSec: number) {
    this.perSec = perSec;
  }

  take(tokens: number, nowMs: number): void {
    if (this.perSec > 0) this.#fullMs = Math.max(this.#fullMs, nowMs) + (1_000 * tokens) / this.perSec;
  }

  /** How long it takes until there is a token, if `ahead` are taken first. */
  waitMs(nowMs: number, ahead = 0): number {
    if (this.perSec === 0) return 0;
    return Math.max(0, Math.max(this.#fullMs - nowMs, 0) + (1_000 * (ahead + 1)) / this.perSec - 1_000);
  }
}

interface Waiter {
  readonly bytes: number;
  readonly untilMs: number;
  readonly done: Done;
}

/** What one user may still spend, and its requests that wait for more. */
export class Allowance {
  readonly #env: Env;
  readonly #refusal: (limit: string) => DomainError;
  #calls: Bucket;
  #bytes: Bucket;
  /** They go first and are never refused, because a refusal would end all watches of a stream. */
  readonly #streams = new Set<Waiter>();
  readonly #unary = new Set<Waiter>();
  #unaryBytes = 0;
  #timer: Timer | null = null;

  constructor(env: Env, rates: Rates, refusal: (limit: string) => DomainError) {
    this.#env = env;
    this.#refusal = refusal;
    this.#calls = new Bucket(rates.callsPerSec);
    this.#bytes = new Bucket(rates.bytesPerSec);
  }

  setRates({ callsPerSec, bytesPerSec }: Rates): void {
    if (callsPerSec !== this.#calls.perSec) this.#calls = new Bucket(callsPerSec);
    if (bytesPerSec !== this.#bytes.perSec) this.#bytes = new Bucket(bytesPerSec);
    // In a later turn, since this runs within a transaction of the store.
    if (this.#timer !== null) this.#wakeIn(0);
  }

  get isOverdrawn(): boolean {
    return this.#bytes.waitMs(this.#env.monotonicMs()) > 0;
  }

  /** Counts the bytes of a response. */
  spend(bytes: number): void {
    this.#bytes.take(bytes, this.#env.monotonicMs());
  }

  /** Counts a request if it may run now. */
  tryTake(bytes: number): boolean {
    return this.#timer === null && this.#take(bytes, this.#env.monotonicMs());
  }

  /** Waits briefly until a request has been counted. @param done may get USER_LIMIT_REACHED synchronously */
  wait(bytes: number, deadlineMs: number, done: Done): void {
    const nowMs = this.#env.monotonicMs();
    const untilMs = Math.min(nowMs + MAX_WAIT_MS, deadlineMs);
    const refusal = this.#refusalBy(untilMs, nowMs, this.#unary.size, this.#unaryBytes);
    if (refusal !== null) {
      done(refusal);
      return;
    }
    this.#unary.add({ bytes, untilMs, done });
    this.#unaryBytes += bytes;
    this.#schedule(nowMs);
  }

  /** Like `wait`, for as long as it takes. @returns a function that gives up the wait */
  waitForStream(bytes: number, done: () => void): () => void {
    const waiter = { bytes, untilMs: Number.POSITIVE_INFINITY, done };
    this.#streams.add(waiter);
    this.#schedule(this.#env.monotonicMs());
    return () => void this.#streams.delete(waiter);
  }

  #waitMs(nowMs: number): number {
    return Math.max(this.#calls.waitMs(nowMs), this.#bytes.waitMs(nowMs));
  }

  #take(bytes: number, nowMs: number): boolean {
    if (this.#waitMs(nowMs) > 0) return false;
    this.#calls.take(1, nowMs);
    this.#bytes.take(bytes, nowMs);
    return true;
  }

  /** Null if a request behind so many calls and bytes can run by `untilMs`. */
  #refusalBy(untilMs: number, nowMs: number, calls: number, bytes: number): DomainError | null {
    const leftMs = Math.max(0, untilMs - nowMs);
    if (this.#calls.waitMs(nowMs, calls) > leftMs)
      return this.#refusal(`${this.#calls.perSec} calls a second`);
    if (this.#bytes.waitMs(nowMs, bytes) > leftMs)
      return this.#refusal(`${this.#bytes.perSec} bytes a second`);
    return null;
  }

  #schedule(nowMs: number): void {
    if (this.#timer === null && this.#streams.size + this.#unary.size > 0)
      this.#wakeIn(Math.min(MAX_WAIT_MS, Math.ceil(this.#waitMs(nowMs))));
  }

  #wakeIn(delayMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#env.setTimer(delayMs, () => this.#wake());
  }

  #wake(): void {
    const nowMs = this.#env.monotonicMs();
    // A stream that goes on may begin to wait again, behind the others.
    for (const waiter of [...this.#streams]) {
      if (!this.#streams.has(waiter)) continue;
      if (!this.#take(waiter.bytes, nowMs)) break;
      this.#streams.delete(waiter);
      waiter.done(null);
    }
    for (const waiter of this.#unary) {
      const isTaken = this.#take(waiter.bytes, nowMs);
      const refusal = isTaken ? null : this.#refusalBy(waiter.untilMs, nowMs, 0, 0);
      if (!isTaken && refusal === null) break;
      this.#unary.delete(waiter);
      this.#unaryBytes -= waiter.bytes;
      waiter.done(refusal);
    }
    this.#timer?.cancel();
    this.#timer = null;
    this.#schedule(nowMs);
  }
}

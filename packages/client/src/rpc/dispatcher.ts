/**
 * Holds each call until it can start, and ends it at its deadline, at its signal or with the client.
 *
 *     submitted ──▶ waits for a connected endpoint with room ──▶ waits for the login ──▶ started
 *
 * An endpoint takes only so many calls at a time. The rest of a burst waits here in order, where a call costs
 * little more than its request.
 */

import type { Clock, Timer } from '../base/clock.ts';
import { asClientError, type ClientError, localError } from '../base/errors.ts';
import { type CallOptions, defaults } from '../base/options.ts';
import type { Endpoint, Endpoints } from './endpoints.ts';
import { Pacer } from './pacer.ts';
import type { Token, TokenCache } from './token.ts';

/** Node fires longer timers immediately. */
export const MAX_TIMER_MS: number = 2 ** 31 - 1;
/** About 30 years. grpc-js cannot express a timeout that is much longer. */
const MAX_TIMEOUT_MS = 1e12;
/** Enough for 20,000 calls a second at a round trip of 50 ms. */
const MAX_OPEN_CALLS = 1_000;
/**
 * Jobs that have ended while they waited take no room, so nothing else bounds how many are taken in a turn.
 */
const MAX_TAKEN_AT_ONCE = 4_000;
const NO_TOKEN: Token = { value: undefined };

/** One timer for the jobs that are due in the same millisecond. Node would fire all of theirs in one turn. */
interface Alarm {
  /** In epoch ms. */
  readonly time: number;
  readonly jobs: Set<Job>;
  readonly timer: Timer;
}

/** A unary call, or the wait for the endpoint of a stream. Its public fields belong to the `Dispatcher`. */
export abstract class Job {
  /** In epoch ms. */
  deadline = 0;
  alarm: Alarm | undefined;
  queue: JobQueue | null = null;
  previous: Job | null = null;
  next: Job | null = null;
  hasStarted = false;
  readonly signal: AbortSignal | undefined;
  readonly timeoutMs: number | undefined;

  constructor({ signal, timeoutMs }: CallOptions) {
    this.signal = signal;
    this.timeoutMs = timeoutMs;
  }

  abstract readonly needsToken: boolean;
  /** Whether it counts among the open calls of an endpoint, and so waits while all are full. */
  abstract readonly isCounted: boolean;
  /** Whether a server has it now. */
  abstract get isUnderWay(): boolean;
  abstract start(endpoint: Endpoint, token: Token): void;
  /** Ends it from outside. It must call `Dispatcher.remove`. */
  abstract abort(error: ClientError): void;
}

/** A linked list, since jobs leave it at any place and a set is slow to take the first from. */
class JobQueue {
  first: Job | null = null;
  /** While it is set, no job is taken. */
  resumption: Timer | undefined;
  #last: Job | null = null;

  add(job: Job): void {
    job.queue = this;
    job.previous = this.#last;
    if (this.#last) this.#last.next = job;
    else this.first = job;
    this.#last = job;
  }

  remove(job: Job): void {
    if (job.previous) job.previous.next = job.next;
    else this.first = job.next;
    if (job.next) job.next.previous = job.previous;
    else this.#last = job.previous;
    job.queue = job.previous = job.next = null;
  }
}

export class Dispatcher {
  /** When a server last answered a unary call, in epoch ms. */
  answeredAt = 0;
  isClosed = false;
  readonly clock: Clock;
  readonly #endpoints: Endpoints;
  readonly #tokens: TokenCache;
  readonly #callTimeoutMs: number;
  readonly #jobs = new Set<Job>();
  /** One listener serves all jobs of a signal, whose list is searched for each new listener. */
  readonly #bySignal = new Map<AbortSignal, { readonly jobs: Set<Job>; readonly onAbort: () => void }>();
  /** Those that have not fired, by their time. */
  readonly #alarms = new Map<number, Alarm>();
  readonly #pacer: Pacer;
  readonly #counted = new JobQueue();
  readonly #uncounted = new JobQueue();
  readonly #awaitingLogin = new JobQueue();
  #login: Promise<Token> | null = null;
  #redial: Timer | undefined;
  /** When the program yielded after jobs had begun to wait, in epoch ms. Until then none could advance. */
  #yieldedAt = 0;

  constructor(endpoints: Endpoints, tokens: TokenCache, callTimeoutMs: number, clock: Clock) {
    this.clock = clock;
    this.#pacer = new Pacer(clock);
    this.#endpoints = endpoints;
    this.#tokens = tokens;
    this.#callTimeoutMs = callTimeoutMs;
    // Not on every change: dialling again at once after a failure would be a busy loop.
    endpoints.onChange(() => endpoints.state.state === 'connected' && this.advance());
  }

  /** In epoch ms. @throws ClientError INVALID_ARGUMENT */
  deadlineOf(timeoutMs: number = this.#callTimeoutMs): number {
    if (Number.isNaN(timeoutMs)) throw localError('INVALID_ARGUMENT', 'timeoutMs is not a number');
    return timeoutMs > MAX_TIMEOUT_MS ? Number.POSITIVE_INFINITY : this.clock.wallMs() + timeoutMs;
  }

  /** The error for an aborted call: CLOSED if the client was closed, otherwise CANCELLED. */
  abortError(signal: AbortSignal | undefined): ClientError {
    if (this.isClosed) return localError('CLOSED', 'the client is closed');
    return localError('CANCELLED', 'the call was cancelled', signal?.reason);
  }

  /** Watches over a job's limits from now on. @throws ClientError if it is over already */
  add(job: Job): void {
    const { signal, timeoutMs = this.#callTimeoutMs } = job;
    job.deadline = this.deadlineOf(timeoutMs);
    if (this.isClosed || signal?.aborted) throw this.abortError(signal);
    this.#jobs.add(job);
    this.#setAlarm(job, timeoutMs);
    if (signal) this.#listen(signal).add(job);
  }

  /** Starts a job that has been added, for the first time or again, as soon as it can. */
  submit(job: Job): void {
    if (this.isClosed) return;
    const queue = job.isCounted ? this.#counted : this.#uncounted;
    const endpoint = queue.first === null ? this.#pick(job) : undefined;
    if (endpoint) {
      this.#start(job, endpoint);
      return;
    }
    queue.add(job);
    this.#keepDialling();
  }

  remove(job: Job): void {
    this.#jobs.delete(job);
    const { alarm } = job;
    if (alarm?.jobs.delete(job) && alarm.jobs.size === 0) {
      alarm.timer.cancel();
      if (this.#alarms.get(alarm.time) === alarm) this.#alarms.delete(alarm.time);
    }
    job.queue?.remove(job);
    const listener = job.signal && this.#bySignal.get(job.signal);
    if (!listener?.jobs.delete(job) || listener.jobs.size > 0) return;
    job.signal!.removeEventListener('abort', listener.onAbort);
    this.#bySignal.delete(job.signal!);
  }

  /** Starts the waiting jobs for which there is a connection and room now. */
  advance(): void {
    this.#startFrom(this.#uncounted);
    this.#startFrom(this.#counted);
  }

  close(): void {
    this.isClosed = true;
    this.#redial?.cancel();
    this.#abortAll(this.#jobs, this.abortError(undefined));
  }

  #abortAll(jobs: Iterable<Job>, error: ClientError): void {
    this.#pacer.forEach(jobs, (job) => this.#jobs.has(job) && job.abort(error));
  }

  #pick(job: Job): Endpoint | undefined {
    return this.#endpoints.pick(job.isCounted ? MAX_OPEN_CALLS : Number.POSITIVE_INFINITY);
  }

  #startFrom(queue: JobQueue): void {
    for (let job = queue.first, taken = 0; job !== null && !this.isClosed; job = queue.first) {
      if (queue.resumption !== undefined) return;
      if (++taken > MAX_TAKEN_AT_ONCE) {
        queue.resumption = this.clock.setTimer(0, () => {
          queue.resumption = undefined;
          this.#startFrom(queue);
        });
        return;
      }
      const endpoint = this.#pick(job);
      if (!endpoint) return;
      this.#extend(job);
      queue.remove(job);
      this.#start(job, endpoint);
    }
  }

  #start(job: Job, endpoint: Endpoint): void {
    // Its alarm, or the listener of its signal, is about to end it.
    if (job.signal?.aborted || this.clock.wallMs() >= job.deadline) return;
    const token = job.needsToken ? this.#tokens.get() : NO_TOKEN;
    if (token instanceof Promise) {
      this.#awaitLogin(job, token);
      return;
    }
    job.hasStarted = true;
    job.start(endpoint, token);
  }

  /** A login is shared between calls, so a call that gives up stops waiting for it but does not cancel it. */
  #awaitLogin(job: Job, login: Promise<Token>): void {
    const queue = this.#awaitingLogin;
    queue.add(job);
    if (this.#login === login) return;
    this.#login = login;
    const release = (): Job[] => {
      const jobs: Job[] = [];
      for (let first = queue.first; first !== null; first = queue.first) {
        jobs.push(first);
        queue.remove(first);
      }
      return jobs;
    };
    login.then(
      () => {
        for (const waiting of release()) this.submit(waiting);
      },
      (error: unknown) => this.#abortAll(release(), asClientError(error)),
    );
  }

  /** One timer for all waiting jobs. In an outage they pile up, and one for each would take a whole core. */
  #keepDialling(isFirst = true): void {
    this.#redial ??= this.clock.setTimer(defaults.retryPauseMs, () => {
      this.#redial = undefined;
      if (isFirst) this.#yieldedAt = this.clock.wallMs() - defaults.retryPauseMs;
      this.advance();
      if (this.#counted.first !== null || this.#uncounted.first !== null) this.#keepDialling(false);
    });
  }

  /**
   * The default time limit of a waiting job runs neither while the calls ahead of it are being answered, nor
   * while the program is still making the rest of its burst.
   */
  #extend(job: Job): void {
    if (job.queue !== this.#counted || job.timeoutMs !== undefined || job.hasStarted) return;
    job.deadline = Math.max(job.deadline, Math.max(this.answeredAt, this.#yieldedAt) + this.#callTimeoutMs);
  }

  #setAlarm(job: Job, delayMs: number): void {
    const limitedMs = Math.min(delayMs, MAX_TIMER_MS);
    const time = limitedMs === delayMs ? job.deadline : this.clock.wallMs() + limitedMs;
    job.alarm = this.#alarms.get(time);
    if (job.alarm === undefined) {
      job.alarm = { time, jobs: new Set(), timer: this.clock.setTimer(limitedMs, () => this.#onAlarm(time)) };
      this.#alarms.set(time, job.alarm);
    }
    job.alarm.jobs.add(job);
  }

  readonly #onAlarm = (time: number): void => {
    const { jobs } = this.#alarms.get(time)!;
    this.#alarms.delete(time);
    let late: ClientError | undefined;
    let unsent: ClientError | undefined;
    this.#pacer.forEach(jobs, (job) => {
      jobs.delete(job);
      this.#extend(job);
      if (job.deadline > time) this.#setAlarm(job, job.deadline - this.clock.wallMs());
      else if (job.queue === this.#awaitingLogin)
        job.abort(localError('DEADLINE_EXCEEDED', 'the login did not finish in time'));
      else {
        late ??= localError('DEADLINE_EXCEEDED', 'the call did not finish in time');
        if (!job.isUnderWay) unsent ??= this.#endpoints.outage() ?? late;
        job.abort(job.isUnderWay ? late : unsent!);
      }
    });
  };

  #listen(signal: AbortSignal): Set<Job> {
    const known = this.#bySignal.get(signal);
    if (known) return known.jobs;
    const jobs = new Set<Job>();
    const onAbort = (): void => this.#abortAll(jobs, this.abortError(signal));
    signal.addEventListener('abort', onAbort, { once: true });
    this.#bySignal.set(signal, { jobs, onAbort });
    return jobs;
  }
}

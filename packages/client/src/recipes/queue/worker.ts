/**
 * The loop of `Queue.consume`. It makes one step at a time, which settles the jobs that have ended and takes
 * as many items as handlers are free. `State` says whether it takes, and `holdings.ts` has its leases.
 */
import { MAX_TAKEN } from '@quorate/procedures';
import type { Init, QueueTake } from '@quorate/proto';
import type { Timer } from '../../base/clock.ts';
import { localError } from '../../base/errors.ts';
import { hasCode, isOutage } from '../../base/waiting.ts';
import { RECHECK_MS } from '../client.ts';
import { isFull } from '../full-store.ts';
import { type Holding, Holdings } from './holdings.ts';
import { type JobHost, JobRun, UNATTEMPTED, type Verdict } from './run-job.ts';
import { type Claimed, MAX_SETTLED, type Settlement, type StepOutcome, type StepRunner } from './run-step.ts';
import { Waiter } from './waiter.ts';

interface Place {
  readonly waiter: Waiter;
  readonly leaving: AbortController;
}

/** Jobs run and are settled in every state. */
type State =
  /** It takes whenever a handler is free. */
  | { readonly name: 'taking' }
  /** The queue had too few items, so it stands in line. It takes only along with a settlement. */
  | { readonly name: 'waiting'; readonly place: Place }
  /** An item is ready for it. It keeps its place until it has got one. */
  | { readonly name: 'called'; readonly place: Place }
  /**
   * It takes nothing for a while: after an error, for lack of room, or because the next item must run alone.
   */
  | { readonly name: 'paused'; readonly timer: Timer }
  /** It was told to stop, and its handlers may go on until the timer fires. */
  | { readonly name: 'draining'; readonly timer: Timer }
  /** Its handlers have been told to give up. */
  | { readonly name: 'stopped' };

interface Ended<Value> {
  readonly run: JobRun<Value>;
  readonly holding: Holding<Value>;
  readonly settlement: Settlement;
}

/** After an error that may pass, the worker waits for half of this time up to all of it. */
const PAUSE_MS = 500;
/** A worker without jobs waits so long for its last calls. If they fail, its leases end by themselves. */
const LINGER_MS = 500;

export class Worker<Value> {
  readonly #steps: StepRunner;
  readonly #host: JobHost<Value>;
  readonly #holdings: Holdings<Value>;
  readonly #stopping = new AbortController();
  #state: State = { name: 'taking' };
  /** Those whose handlers have not ended. */
  readonly #running = new Set<JobRun<Value>>();
  readonly #ended: Ended<Value>[] = [];
  readonly #cleanUps = new Set<Promise<unknown>>();
  /** Resolves once it has been told to stop, and all its jobs are settled. */
  readonly #emptied = Promise.withResolvers<void>();
  #wake = (): void => {};
  /** Whether a take is under way. Its items would lose an attempt if the program ended before the answer. */
  #isTaking = false;
  /** Whether it has said that the store is full, since it last got items without trouble. */
  #hasWarned = false;
  /** What `onError` or `backoff` has thrown, or why no more items can be taken. */
  #failure: { readonly error: unknown } | undefined;

  constructor(host: Omit<JobHost<Value>, 'stopping'>) {
    const stopping = this.#stopping.signal;
    this.#steps = host.steps;
    this.#host = { ...host, stopping };
    this.#holdings = new Holdings(host.steps, host.settings.ttlSec, stopping, (work) =>
      this.#addCleanUp(work),
    );
  }

  async run(): Promise<void> {
    const { signal } = this.#host.settings;
    const stop = (): void => this.#stop();
    signal?.addEventListener('abort', stop);
    if (signal?.aborted) stop();
    const working = this.#work();
    await Promise.race([working, this.#emptied.promise]);
    signal?.removeEventListener('abort', stop);
    const lingered = Promise.withResolvers<void>();
    const timer = this.#steps.clock.setTimer(LINGER_MS, lingered.resolve);
    await Promise.race([working, lingered.promise]);
    timer.cancel();
    this.#enter({ name: 'stopped' });
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  async #work(): Promise<void> {
    while (!this.#stopping.signal.aborted || this.#running.size + this.#ended.length > 0) {
      const mayTake = this.#freeHandlers > 0 && this.#state.name !== 'waiting';
      if (mayTake || this.#ended.length > 0) await this.#step();
      else await new Promise<void>((resolve) => (this.#wake = resolve));
    }
    this.#holdings.retire(false);
    await Promise.all(this.#cleanUps);
  }

  get #freeHandlers(): number {
    const [first] = this.#running;
    if (this.#stopping.signal.aborted || this.#state.name === 'paused' || first?.claimed.isAlone) return 0;
    return Math.min(this.#host.settings.concurrency - this.#running.size, MAX_TAKEN);
  }

  get #place(): Place | undefined {
    return 'place' in this.#state ? this.#state.place : undefined;
  }

  /** The only way from one state to the next. Nothing leads back from a stop. */
  #enter(next: State): void {
    const [former, place] = [this.#state, this.#place];
    const isRefused = this.#stopping.signal.aborted && next.name !== 'draining' && next.name !== 'stopped';
    const dropped = isRefused ? next : former;
    if ('timer' in dropped) dropped.timer.cancel();
    if (isRefused) return;
    this.#state = next;
    if (place !== undefined && place !== this.#place) {
      place.leaving.abort();
      // A waiter that may still be joining the line leaves it when its wait has ended.
      if (former.name === 'called') this.#addCleanUp(place.waiter.leave());
    }
    this.#wake();
  }

  /** Never rejects. */
  async #step(): Promise<void> {
    let ended: Ended<Value>[] = [];
    let take: Init<QueueTake> | undefined;
    try {
      if (this.#holdings.current === null && this.#ended.length === 0) await this.#holdings.grant();
      ended = this.#ended.splice(0, MAX_SETTLED);
      const holding = this.#holdings.current;
      take = holding === null || this.#freeHandlers === 0 ? undefined : this.#takeOn(holding);
      if (take === undefined && ended.length === 0) return;
      this.#isTaking = take !== undefined;
      const outcome = await this.#steps.run({ settlements: ended.map((each) => each.settlement), take });
      this.#holdings.forget(ended);
      if (take !== undefined) this.#onTaken(holding!, outcome, take.limit!);
    } catch (error) {
      await this.#onFailed(error, ended, take !== undefined);
    }
    this.#isTaking = false;
    this.#checkEmptied();
  }

  #checkEmptied(): void {
    if (this.#stopping.signal.aborted && !this.#isTaking && !this.#holdings.hasRuns) this.#emptied.resolve();
  }

  #takeOn({ lease }: Holding<Value>): Init<QueueTake> {
    const { concurrency, maxAttempts, ttlSec } = this.#host.settings;
    return {
      lease,
      ttlSec,
      limit: this.#freeHandlers,
      place: this.#place?.waiter.place ?? '',
      maxAttempts: Math.min(Math.ceil(maxAttempts), 2 ** 32 - 1),
      // A job that has ended but is not settled would be lost with the item that runs alone.
      isIdle: concurrency === 1 || this.#running.size + this.#ended.length === 0,
    };
  }

  #onTaken(holding: Holding<Value>, { jobs, isBlocked, lease, shortage }: StepOutcome, limit: number): void {
    const isOfOneTake = holding.lease === 0n;
    if (isOfOneTake && jobs.length > 0) this.#holdings.keepAlive(Object.assign(holding, { lease }));
    if (jobs.length > 0 || isBlocked) this.#enter({ name: 'taking' });
    if (shortage !== undefined) this.#warn(shortage);
    else if (jobs.length > 0) this.#hasWarned = false;
    // A worker that is idle may take the blocking item meanwhile.
    if (isBlocked ? this.#running.size > 0 : shortage !== undefined && jobs.length === 0)
      this.#pauseFor(RECHECK_MS);
    else if (jobs.length < limit && !isBlocked && !jobs[0]?.isAlone) this.#standInLine(limit);
    // The lease may have been lost during the step, and its claims with it.
    if (holding === this.#holdings.current) for (const claimed of jobs) this.#start(holding, claimed);
    if (isOfOneTake) this.#holdings.retire(false);
  }

  async #onFailed(error: unknown, ended: readonly Ended<Value>[], hasTaken: boolean): Promise<void> {
    const holdings = this.#holdings;
    const mayPass = isOutage(error) || isFull(error);
    const pauseMs = (PAUSE_MS * (1 + Math.random())) / 2;
    if (isFull(error)) this.#warn(error);
    if (hasTaken || ended.length === 0) {
      // The settlements get a step of their own, since only the take may have been refused.
      this.#ended.unshift(...ended);
      if (!isFull(error) || holdings.current?.lease === 0n) holdings.retire(hasTaken);
      if (mayPass) this.#pauseFor(pauseMs);
      else if (!hasCode(error, 'LEASE_NOT_FOUND')) this.#stop({ error });
    } else if (mayPass && this.#keepsSettling(ended)) {
      // A repetition is safe, because a delivery ends once.
      this.#ended.unshift(...ended);
      await new Promise<void>((resolve) => this.#steps.clock.setTimer(pauseMs, resolve));
    } else {
      // Their items are delivered again once the lease has ended.
      if (ended.some(({ holding }) => holding === holdings.current)) holdings.retire(false);
      try {
        for (const { run } of ended) await run.report(error);
      } catch (thrown) {
        this.#stop({ error: thrown });
      }
      holdings.forget(ended);
    }
  }

  /** A worker that is stopping waits for an outage only within its grace, and while its deliveries last. */
  #keepsSettling(ended: readonly Ended<Value>[]): boolean {
    const { name } = this.#state;
    if (name !== 'draining') return name !== 'stopped';
    return ended.some(({ holding }) => holding.renewal !== null);
  }

  #warn(error: unknown): void {
    if (!this.#hasWarned)
      console.error(
        `a worker of the queue ${this.#steps.name} has to wait for room: ${(error as Error).message}`,
      );
    this.#hasWarned = true;
  }

  #start(holding: Holding<Value>, claimed: Claimed): void {
    const run = new JobRun(this.#host, claimed);
    // The handler may stop the worker before it first waits, so the job must be known by then.
    this.#running.add(run);
    holding.runs.add(run);
    const end = (verdict: Verdict): void => {
      const { position, token } = claimed;
      this.#ended.push({ run, holding, settlement: { position, token, ...verdict } });
      this.#running.delete(run);
      if (this.#running.size === 0 && this.#state.name === 'paused') this.#enter({ name: 'taking' });
      this.#wake();
    };
    const handling = run.run().then(end, (error: unknown) => {
      this.#stop({ error });
      end({ ...UNATTEMPTED, isUnattempted: false });
    });
    this.#steps.clock.onHandler?.(handling);
  }

  #stop(failure?: { readonly error: unknown }): void {
    this.#failure ??= failure;
    if (this.#stopping.signal.aborted) return;
    const { graceMs, signal } = this.#host.settings;
    const reason = localError('CANCELLED', 'the worker is stopping', signal?.reason);
    const abortAll = (): void => {
      this.#enter({ name: 'stopped' });
      for (const run of this.#running) run.abort(reason);
    };
    this.#stopping.abort(reason);
    if (graceMs === 0) abortAll();
    else this.#enter({ name: 'draining', timer: this.#steps.clock.setTimer(graceMs, abortAll) });
    this.#checkEmptied();
  }

  #pauseFor(durationMs: number): void {
    const timer = this.#steps.clock.setTimer(durationMs, () => this.#enter({ name: 'taking' }));
    this.#enter({ name: 'paused', timer });
  }

  #standInLine(limit: number): void {
    if (this.#state.name === 'waiting' || this.#stopping.signal.aborted) return;
    const leaving = this.#place?.leaving ?? new AbortController();
    const place = this.#place ?? { waiter: new Waiter(this.#steps, { signal: leaving.signal }), leaving };
    this.#enter({ name: 'waiting', place });
    const wait = async (): Promise<void> => {
      try {
        await place.waiter.untilReady(limit);
      } catch (error) {
        if (!leaving.signal.aborted) this.#stop({ error });
      }
      if (leaving.signal.aborted) await place.waiter.leave();
      else this.#enter({ name: 'called', place });
    };
    this.#addCleanUp(wait());
  }

  #addCleanUp(cleanUp: Promise<unknown>): void {
    this.#cleanUps.add(cleanUp);
    void cleanUp.then(() => this.#cleanUps.delete(cleanUp));
  }
}

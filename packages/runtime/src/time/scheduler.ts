/**
 * The scheduler divides each turn of one event loop among the `WorkQueue`s, so that short requests overtake
 * long jobs (docs/decisions/0020-background-work.md). Read `shares.ts` first.
 *
 * A request takes several turns from its socket to its answer. If a job ran in each of them, the request
 * would wait for as many slices. So jobs run only when no request is under way, or when they are owed time.
 * Jobs that wait are owed as much time as the loop spends on other things.
 */
import { MAX_BACKGROUND_MS, MAX_REQUESTS_MS, SLICE_MS } from './shares.ts';

export interface TurnClock {
  monotonicMs(): number;
  /** Runs `callback` in a later turn of the event loop, after pending I/O. */
  afterPoll(callback: () => void): void;
  /** If there is none, as in an offline tool, each queue takes its full share of every turn. */
  readonly scheduler?: Scheduler | undefined;
}

/** Returns a copy of `loop` with a scheduler. What is given to its `afterPoll` goes before long jobs. */
export function withScheduler<Loop extends TurnClock>(loop: Loop): Loop {
  const scheduler = new Scheduler(loop);
  return { ...loop, scheduler, afterPoll: (callback: () => void) => scheduler.afterPoll(callback) };
}

/** Returns how long the running task may take: `fullMs`, or less during a short slice in the background. */
export function allowedMs({ scheduler }: Pick<TurnClock, 'scheduler'>, fullMs: number): number {
  return scheduler === undefined ? fullMs : Math.min(fullMs, scheduler.sliceMs);
}

/** A request that arrives at an otherwise idle loop waits for the rest of a slice of this length. */
const IDLE_SLICE_MS = 0.25;
/** The debt is limited, so that one long turn is not paid for in many later ones. */
const MAX_OWED_MS = 8;
/** If a slice in each turn gives jobs less than this part of the others' time, overtime makes up for it. */
const MIN_SHARE = 0.5;
/** A slice may end this early, as one does that has filled a socket's buffer. */
const SHORT_SLICE_MS = 0.5;
/** The loop counts as shared for so long after two different users have called. */
const SHARED_MS = 1_000;

export class Scheduler {
  readonly #loop: TurnClock;
  readonly #slices: (() => void)[] = [];
  #sliceMs = Number.POSITIVE_INFINITY;
  #isScheduled = false;
  /** Whether `afterPoll` has been called since the last turn. */
  #hasForeground = false;
  #owedMs = 0;
  #overtimeMs = 0;
  /** The time up to which the debt and the overtime are counted. */
  #countedMs = 0;
  /** The time of the queues of requests. It adds up over short turns, which spares each a callback. */
  #requestsMs = 0;
  #lastUser: string | null = null;
  #sharedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(loop: TurnClock) {
    this.#loop = loop;
  }

  /** How long the running slice in the background may take. It is infinite outside of one. */
  get sliceMs(): number {
    return this.#sliceMs;
  }

  /** Whether the queues of requests have used up the time that they have together. */
  get isTurnFull(): boolean {
    return this.#requestsMs >= MAX_REQUESTS_MS;
  }

  /** Whether several users have called lately. Their latency then counts for more than one's throughput. */
  get isShared(): boolean {
    return this.#lastUser !== null && this.#loop.monotonicMs() < this.#sharedUntilMs;
  }

  /** Notes whose call begins. */
  noteUser(user: string): void {
    if (user === this.#lastUser) return;
    if (this.#lastUser !== null) this.#sharedUntilMs = this.#loop.monotonicMs() + SHARED_MS;
    this.#lastUser = user;
  }

  /** Works like the loop's `afterPoll`. Long jobs give way to the callback. */
  afterPoll(callback: () => void): void {
    this.#hasForeground = true;
    this.#loop.afterPoll(callback);
  }

  /** Counts time that a queue of requests has taken. */
  charge(elapsedMs: number): void {
    if (this.isTurnFull) return;
    this.#requestsMs += elapsedMs;
    if (this.isTurnFull) this.#loop.afterPoll(this.#renew);
  }

  readonly #renew = (): void => {
    this.#requestsMs = 0;
  };

  /** Runs one slice of a queue in the background, in a later callback. Slices run in order. */
  add(slice: () => void): void {
    this.#slices.push(slice);
    if (this.#isScheduled) return;
    const nowMs = this.#loop.monotonicMs();
    if (nowMs - this.#countedMs > SLICE_MS) this.#overtimeMs = 0;
    this.#countedMs = nowMs;
    this.#schedule();
  }

  #schedule(): void {
    this.#isScheduled = true;
    this.#loop.afterPoll(this.#turn);
    if (this.#overtimeMs < SLICE_MS) return;
    this.#scheduleOvertime(this.#overtimeMs);
    this.#overtimeMs = 0;
  }

  /** Each slice has a callback of its own, since many jobs go on only after a promise or a socket's drain. */
  #scheduleOvertime(lengthMs: number): void {
    let endMs: number | undefined;
    const slice = (): void => {
      const nowMs = this.#loop.monotonicMs();
      endMs ??= nowMs + lengthMs;
      if (nowMs < endMs) this.#run(1, SLICE_MS, endMs);
    };
    for (let ms = 0; ms < lengthMs; ms += SHORT_SLICE_MS) this.#loop.afterPoll(slice);
  }

  readonly #turn = (): void => {
    const beganMs = this.#loop.monotonicMs();
    const endMs = beganMs + MAX_BACKGROUND_MS;
    const waitedMs = beganMs - this.#countedMs;
    const owedMs = Math.min(MAX_OWED_MS, this.#owedMs + waitedMs);
    const isIdle = !this.#hasForeground;
    this.#hasForeground = false;
    this.#countedMs = beganMs;
    try {
      // Jobs interrupt requests once they are owed a full slice, and are paid in whole slices.
      if (owedMs >= SLICE_MS) this.#run(this.#slices.length, owedMs - (owedMs % SLICE_MS), endMs);
      else if (isIdle) this.#run(1, IDLE_SLICE_MS, endMs);
    } finally {
      const workedMs = this.#countedMs - beganMs;
      this.#owedMs = Math.max(0, owedMs - workedMs);
      const shortfallMs = this.#overtimeMs + MIN_SHARE * waitedMs - workedMs;
      this.#overtimeMs = isIdle ? 0 : Math.min(MAX_BACKGROUND_MS, Math.max(0, shortfallMs));
      this.#isScheduled = false;
      if (this.#slices.length > 0) this.#schedule();
    }
  };

  #run(count: number, sliceMs: number, endMs: number): void {
    this.#sliceMs = sliceMs;
    try {
      let left = count;
      do this.#slices.shift()?.();
      while (--left > 0 && this.#loop.monotonicMs() < endMs);
    } finally {
      this.#sliceMs = Number.POSITIVE_INFINITY;
      this.#countedMs = this.#loop.monotonicMs();
    }
  }
}

/**
 * Lets short requests overtake long jobs on one event loop (docs/decisions/0020-background-work.md).
 *
 * A request takes several turns from its socket to its answer. If a job ran in each of them, the request
 * would wait for as many slices. So jobs run only when no request is under way, or when they are owed time.
 */

export interface TurnClock {
  monotonicMs(): number;
  /** Runs `callback` in a later event loop turn, after pending I/O. */
  afterPoll(callback: () => void): void;
  /** Without it, a long job takes a full slice in every turn. */
  readonly background?: Background | undefined;
}

export interface Background {
  /** Runs one slice of a long job in a later callback. Slices run in order, and none starves. */
  add(slice: () => void): void;
  /** How long the running slice may take. Infinite outside of one. */
  readonly sliceMs: number;
}

/** Runs the next slice of a long job. It should ask `allowedMs` how long it may take. */
export function inBackground(clock: Omit<TurnClock, 'monotonicMs'>, slice: () => void): void {
  if (clock.background === undefined) clock.afterPoll(slice);
  else clock.background.add(slice);
}

/** `fullMs`, or less during a short slice in the background. */
export function allowedMs({ background }: Pick<TurnClock, 'background'>, fullMs: number): number {
  return background === undefined ? fullMs : Math.min(fullMs, background.sliceMs);
}

/** A request that arrives at an otherwise idle loop waits for the rest of this. */
const IDLE_SLICE_MS = 0.25;
/** Jobs interrupt requests once they are owed a full slice, and are paid in such slices. */
const DUE_MS = 2;
/** So that one long turn is not paid for in many later ones. */
const MAX_OWED_MS = 8;
/**
 * Where a slice in each turn gives jobs less than this part of the others' time, overtime makes up for it.
 */
const MIN_SHARE = 0.5;
const MAX_OVERTIME_MS = 32;
/** A slice may end this early, as one that has filled a socket's buffer does. */
const SHORT_SLICE_MS = 0.5;

/** Jobs that wait are owed as much time as the loop spends on other things. */
export class BackgroundScheduler implements Background {
  readonly #loop: TurnClock;
  readonly #slices: (() => void)[] = [];
  #sliceMs = Number.POSITIVE_INFINITY;
  #isScheduled = false;
  /** Whether `afterPoll` has been called since the last turn. */
  #hasForeground = false;
  #owedMs = 0;
  #overtimeMs = 0;
  /** The time up to which both are counted. */
  #countedMs = 0;

  constructor(loop: TurnClock) {
    this.#loop = loop;
  }

  get sliceMs(): number {
    return this.#sliceMs;
  }

  /** The loop's `afterPoll`, for work that goes before the jobs. */
  afterPoll(callback: () => void): void {
    this.#hasForeground = true;
    this.#loop.afterPoll(callback);
  }

  add(slice: () => void): void {
    this.#slices.push(slice);
    if (this.#isScheduled) return;
    const nowMs = this.#loop.monotonicMs();
    if (nowMs - this.#countedMs > DUE_MS) this.#overtimeMs = 0;
    this.#countedMs = nowMs;
    this.#schedule();
  }

  #schedule(): void {
    this.#isScheduled = true;
    this.#loop.afterPoll(this.#turn);
    if (this.#overtimeMs < DUE_MS) return;
    this.#scheduleOvertime(this.#overtimeMs);
    this.#overtimeMs = 0;
  }

  /** Each slice has a callback of its own, since many jobs go on only after a promise or a socket's drain. */
  #scheduleOvertime(lengthMs: number): void {
    let endMs: number | undefined;
    const slice = (): void => {
      const nowMs = this.#loop.monotonicMs();
      endMs ??= nowMs + lengthMs;
      if (nowMs < endMs) this.#run(1, DUE_MS);
    };
    for (let ms = 0; ms < lengthMs; ms += SHORT_SLICE_MS) this.#loop.afterPoll(slice);
  }

  readonly #turn = (): void => {
    const beganMs = this.#loop.monotonicMs();
    const waitedMs = beganMs - this.#countedMs;
    const owedMs = Math.min(MAX_OWED_MS, this.#owedMs + waitedMs);
    const isIdle = !this.#hasForeground;
    this.#hasForeground = false;
    this.#countedMs = beganMs;
    try {
      if (owedMs >= DUE_MS) this.#run(this.#slices.length, owedMs - (owedMs % DUE_MS));
      else if (isIdle) this.#run(1, IDLE_SLICE_MS);
    } finally {
      const workedMs = this.#countedMs - beganMs;
      this.#owedMs = Math.max(0, owedMs - workedMs);
      const shortfallMs = this.#overtimeMs + MIN_SHARE * waitedMs - workedMs;
      this.#overtimeMs = isIdle ? 0 : Math.min(MAX_OVERTIME_MS, Math.max(0, shortfallMs));
      this.#isScheduled = false;
      if (this.#slices.length > 0) this.#schedule();
    }
  };

  #run(count: number, sliceMs: number): void {
    this.#sliceMs = sliceMs;
    try {
      for (let i = 0; i < count; i++) this.#slices.shift()?.();
    } finally {
      this.#sliceMs = Number.POSITIVE_INFINITY;
      this.#countedMs = this.#loop.monotonicMs();
    }
  }
}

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
  /** Runs one slice of a long job in a later turn. Slices run in order, and none starves. */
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

/** Jobs that wait are owed as much time as the loop spends on other things. */
export class BackgroundScheduler implements Background {
  readonly #loop: TurnClock;
  readonly #slices: (() => void)[] = [];
  #sliceMs = Number.POSITIVE_INFINITY;
  #isScheduled = false;
  /** Whether `afterPoll` has been called since the last turn. */
  #hasForeground = false;
  #owedMs = 0;
  /** The time up to which `#owedMs` is counted. */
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
    this.#isScheduled = true;
    this.#countedMs = this.#loop.monotonicMs();
    this.#loop.afterPoll(this.#turn);
  }

  readonly #turn = (): void => {
    const beganMs = this.#loop.monotonicMs();
    const owedMs = Math.min(MAX_OWED_MS, this.#owedMs + beganMs - this.#countedMs);
    const isIdle = !this.#hasForeground;
    this.#hasForeground = false;
    try {
      if (owedMs >= DUE_MS) this.#run(this.#slices.length, owedMs - (owedMs % DUE_MS));
      else if (isIdle) this.#run(1, IDLE_SLICE_MS);
    } finally {
      this.#sliceMs = Number.POSITIVE_INFINITY;
      this.#countedMs = this.#loop.monotonicMs();
      this.#owedMs = Math.max(0, owedMs - (this.#countedMs - beganMs));
      this.#isScheduled = this.#slices.length > 0;
      if (this.#isScheduled) this.#loop.afterPoll(this.#turn);
    }
  };

  #run(count: number, sliceMs: number): void {
    this.#sliceMs = sliceMs;
    for (let i = 0; i < count; i++) this.#slices.shift()!();
  }
}

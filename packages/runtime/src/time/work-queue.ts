/**
 * A queue spreads one kind of work over turns of the event loop, within that kind's share (`shares.ts`). A
 * thousand tasks in one queue therefore delay heartbeats and other requests no more than a few do.
 */
import { Rotation } from './rotation.ts';
import { allowedMs, type TurnClock } from './scheduler.ts';
import { SHARES, SLICE_MS, turnMsOf, type WorkKind } from './shares.ts';

/** Long work is a generator. It yields wherever it may be interrupted, at least once a millisecond or so. */
export type Steps<Result> = Generator<void, Result, void>;

/** Short work is a function, which counts as a single step. */
type Task = Steps<void> | (() => void);

/**
 * In a crowded queue or a shared loop, new work begins with this part of a slice, which is enough for a small
 * read.
 */
const CROWDED_SLICE = 0.05;

export class WorkQueue {
  readonly #clock: TurnClock;
  readonly #kind: WorkKind;
  readonly #turnMs: number;
  readonly #isBackground: boolean;
  readonly #tasks = new Rotation<{ readonly task: Task; readonly owner: unknown }>();
  #isScheduled = false;
  /**
   * The time taken since the queue last yielded. It adds up over short turns, which spares each a callback.
   */
  #spentMs = 0;
  /** When the running task began, or null between tasks. */
  #startedMs: number | null = null;
  #lastAsync: Promise<unknown> = Promise.resolve();

  constructor(clock: TurnClock, kind: WorkKind) {
    this.#clock = clock;
    this.#kind = kind;
    this.#turnMs = turnMsOf(kind);
    this.#isBackground = SHARES[kind].priority === 'background';
  }

  /** The part of a slice that new work may take at once, before it joins the queue. */
  get firstSlice(): number {
    const isCrowded =
      this.#tasks.size >= SHARES[this.#kind].slices || this.#clock.scheduler?.isShared === true;
    return isCrowded ? CROWDED_SLICE : 1;
  }

  /**
   * Begins `task` in a later turn. Owners take one step each in rotation, and so do the tasks of one owner.
   * @param owner is any value that stands for a user. Tasks without one count as those of a single owner.
   */
  add(task: Task, owner?: unknown): void {
    this.#tasks.push({ task, owner }, owner);
    this.#schedule();
  }

  /**
   * Runs the first slice of `steps` at once, and the rest as a task.
   * @param done is called exactly once, and synchronously if the first slice is enough
   * @param check is called before each step, and cancels the work by throwing
   */
  run<Result>(
    steps: Steps<Result>,
    done: (error: Error | null, result: Result | null) => void,
    check?: () => void,
    owner?: unknown,
  ): void {
    const task = reporting(steps, done, check);
    const endMs = this.#clock.monotonicMs() + allowedMs(this.#clock, this.firstSlice * SLICE_MS);
    do if (task.next().done === true) return;
    while (this.#clock.monotonicMs() < endMs);
    this.add(task, owner);
  }

  /** Works like `add`, and resolves with the result of `steps`. */
  complete<Result>(steps: Steps<Result>): Promise<Result> {
    return new Promise((resolve, reject) => {
      this.add(reporting(steps, (error, result) => (error === null ? resolve(result!) : reject(error))));
    });
  }

  /** Runs `task` at once if the queue has time left, and adds it otherwise. Tasks may call this too. */
  admit(task: () => void, owner?: unknown): void {
    const startedMs = this.#startedMs;
    if (!this.#hasTime(startedMs === null ? 0 : this.#clock.monotonicMs() - startedMs)) this.add(task, owner);
    else if (startedMs === null) this.#step(task);
    else task();
  }

  /**
   * Admits asynchronous tasks one after the other, and counts the time until each has settled. A task holds
   * up all later ones, so it must not wait for the network. Without a task, the work that is counted is what
   * the caller does between this `await` and its next.
   */
  admitAsync<Result = void>(task?: () => Promise<Result>): Promise<Result> {
    let beganMs = 0;
    const result = this.#lastAsync
      .then(() => new Promise<void>((resolve) => this.admit(resolve)))
      .then(() => {
        beganMs = this.#clock.monotonicMs();
        return task?.() as Promise<Result>;
      });
    // The caller resumes before the second of these two callbacks runs.
    this.#lastAsync = result.catch(() => {}).then(() => this.#charge(this.#clock.monotonicMs() - beganMs));
    return result;
  }

  #hasTime(runningMs = 0): boolean {
    const spentMs = this.#spentMs + runningMs;
    if (this.#isBackground) return spentMs < allowedMs(this.#clock, this.#turnMs);
    return spentMs < SLICE_MS || (spentMs < this.#turnMs && this.#clock.scheduler?.isTurnFull !== true);
  }

  /** @returns whether the task has ended */
  #step(task: Task): boolean {
    const startedMs = this.#clock.monotonicMs();
    this.#startedMs = startedMs;
    try {
      if (typeof task !== 'function') return task.next().done === true;
      task();
      return true;
    } finally {
      this.#startedMs = null;
      this.#charge(this.#clock.monotonicMs() - startedMs);
    }
  }

  #charge(elapsedMs: number): void {
    this.#spentMs += elapsedMs;
    if (this.#isBackground) return;
    this.#clock.scheduler?.charge(elapsedMs);
    // The share is renewed even if nothing waits, so that the next task need not.
    if (!this.#hasTime()) this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    const { scheduler } = this.#clock;
    if (this.#isBackground && scheduler !== undefined) scheduler.add(this.#turn);
    else this.#clock.afterPoll(this.#turn);
  }

  /** Tasks that are added meanwhile do not lengthen the turn. */
  readonly #turn = (): void => {
    this.#isScheduled = false;
    this.#spentMs = 0;
    try {
      for (let left = this.#tasks.size; left > 0;) {
        const next = this.#tasks.shift();
        if (this.#step(next.task)) left--;
        else this.#tasks.push(next, next.owner);
        if (!this.#hasTime()) break;
      }
    } finally {
      if (this.#tasks.size > 0) this.#schedule();
    }
  };
}

/** Passes the result or the error of `steps` to `done`. An error of `done` itself is not caught. */
function* reporting<Result>(
  steps: Steps<Result>,
  done: (error: Error | null, result: Result | null) => void,
  check?: () => void,
): Steps<void> {
  let step: IteratorResult<void, Result>;
  try {
    for (;;) {
      check?.();
      step = steps.next();
      if (step.done === true) break;
      yield;
    }
  } catch (error) {
    // This runs the `finally` blocks of work that was cancelled.
    steps.return(undefined as never);
    done(error as Error, null);
    return;
  }
  done(null, step.value);
}

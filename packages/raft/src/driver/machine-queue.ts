/** Runs the calls of a state machine one at a time and in log order (thesis §2.1), even asynchronous ones. */

/** What a state machine (thesis §2.1) may return: a value, or a promise of it. */
export type Awaitable<Value> = Value | PromiseLike<Value>;

/** Passes a value to `next`, without leaving the current turn unless it is a promise. */
export function after<Value>(
  value: Awaitable<Value>,
  next: (value: Value) => Awaitable<void>,
): Awaitable<void> {
  return isPromiseLike(value) ? Promise.resolve(value).then(next) : next(value);
}

/** Whether a state machine (thesis §2.1) has returned something to wait for. */
export function isPromiseLike<Value>(value: Awaitable<Value>): value is PromiseLike<Value> {
  return typeof (value as Partial<PromiseLike<Value>> | null | undefined)?.then === 'function';
}

type Job = () => Awaitable<void>;

export class MachineQueue {
  readonly #onError: (error: unknown) => void;
  #jobs: Job[] = [];
  #isRunning = false;
  #isStopped = false;

  /** @param onError gets the first failure, after which no job runs */
  constructor(onError: (error: unknown) => void) {
    this.#onError = onError;
  }

  /** Runs `job` at once if no earlier one is unfinished. */
  add(job: Job): void {
    this.#jobs.push(job);
    if (!this.#isRunning) void this.#run();
  }

  stop(): void {
    this.#isStopped = true;
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    try {
      while (this.#jobs.length > 0) {
        for (const job of this.#jobs.splice(0)) {
          if (this.#isStopped) return;
          const outcome = job();
          if (isPromiseLike(outcome)) await outcome;
        }
      }
      this.#isRunning = false;
    } catch (error) {
      this.#onError(error);
    }
  }
}

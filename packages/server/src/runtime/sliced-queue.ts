/**
 * Runs tasks one after the other, within one time slice per event loop turn. Unlike in a `RoundRobin` they
 * may be asynchronous, and what they do after an `await` counts too.
 */
import { type Env, yieldToEventLoop } from '../env.ts';

export class SlicedQueue {
  readonly #env: Env;
  readonly #sliceMs: number;
  #sliceEndMs = 0;
  #last: Promise<unknown> = Promise.resolve();

  /** @param sliceMs no further task begins in a slice that has lasted this long */
  constructor(env: Env, sliceMs: number) {
    this.#env = env;
    this.#sliceMs = sliceMs;
  }

  /** @param task holds up all later ones, so it must not wait for the network */
  run<T>(task: () => Promise<T>): Promise<T> {
    const result = this.#last.then(() => this.#waitForSlice()).then(task);
    this.#last = result.catch(() => {});
    return result;
  }

  /** Waits like a task. What the caller then does before its next `await` counts as that task. */
  waitForTurn(): Promise<void> {
    return this.run(async () => {});
  }

  async #waitForSlice(): Promise<void> {
    if (this.#env.monotonicMs() < this.#sliceEndMs) return;
    await yieldToEventLoop(this.#env);
    this.#sliceEndMs = this.#env.monotonicMs() + this.#sliceMs;
  }
}

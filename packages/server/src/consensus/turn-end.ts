/**
 * Schedules the work at the end of a turn: notifying watchers and writing to sockets.
 *
 * Normally that work runs after the next poll of the sockets, so that it can be batched with new requests.
 * With a lone writer the poll would only add latency, so the driver runs the work at once (`runAndFlush`).
 */
import type { Env } from '../env.ts';

export class TurnEnd {
  readonly #env: Pick<Env, 'afterPoll'>;
  /** Non-null during `runAndFlush`. */
  #deferred: (() => void)[] | null = null;

  constructor(env: Pick<Env, 'afterPoll'>) {
    this.#env = env;
  }

  /** Runs `callback` at the end of the turn, as `Env.afterPoll` does or sooner. */
  afterPoll(callback: () => void): void {
    if (this.#deferred === null) this.#env.afterPoll(callback);
    else this.#deferred.push(callback);
  }

  /** Runs `turn`, then the callbacks it deferred. Anything that those defer waits for the next poll. */
  runAndFlush(turn: () => void): void {
    const deferred: (() => void)[] = [];
    this.#deferred = deferred;
    try {
      turn();
    } catch (error) {
      for (const callback of deferred) this.#env.afterPoll(callback);
      throw error;
    } finally {
      this.#deferred = null;
    }
    for (const callback of deferred) callback();
  }
}

/** Paces the store's scrub, which finds damaged bytes that no client reads. */
import type { Store } from '@quorate/mvcc';
import type { Env } from '../env.ts';

/** A member that has just started needs its disk for catching up and for its clients' first reads. */
export const FIRST_SCRUB_AFTER_MS = 60_000;
/** From the end of one pass to the beginning of the next. */
export const SCRUB_PERIOD_MS = 24 * 3_600_000;
export const SCRUB_BYTES_PER_SECOND = 1 << 20;

export class Scrubber {
  readonly #store: Pick<Store, 'scrub'>;
  readonly #env: Pick<Env, 'monotonicMs' | 'log'>;
  #nextMs: number;

  constructor(store: Pick<Store, 'scrub'>, env: Pick<Env, 'monotonicMs' | 'log'>) {
    this.#store = store;
    this.#env = env;
    this.#nextMs = env.monotonicMs() + FIRST_SCRUB_AFTER_MS;
  }

  tick(nowMs: number): void {
    if (nowMs < this.#nextMs) return;
    this.#nextMs = Number.POSITIVE_INFINITY;
    // The store reports damage itself, and stops the member.
    this.#store.scrub(SCRUB_BYTES_PER_SECOND, (_error, isComplete) => {
      this.#nextMs = this.#env.monotonicMs() + (isComplete ? SCRUB_PERIOD_MS : 1_000);
      if (isComplete) this.#env.log.log('info', 'scrubbed the store and found no damage');
    });
  }
}

/**
 * Holds back the retries of deletions while many deletions are under way. Waiters that leave together
 * overload the member, and would use up their retries on a backlog that those very retries slow down.
 */
import type { Env } from '../../env.ts';

/** Well below the backlog at which a member refuses writes. Also the most retries in one turn. */
const MAX_PENDING = 500;

export class RetryGate {
  readonly #env: Pick<Env, 'afterPoll'>;
  readonly #waiting: (() => void)[] = [];
  #pending = 0;
  #isScheduled = false;

  constructor(env: Pick<Env, 'afterPoll'>) {
    this.#env = env;
  }

  /** Each call must be paired with `endDeletion`. */
  beginDeletion(): void {
    this.#pending += 1;
  }

  endDeletion(): void {
    this.#pending -= 1;
    this.#schedule();
  }

  /** Runs `retry` in a later turn, in order of arrival. */
  whenOpen(retry: () => void): void {
    this.#waiting.push(retry);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || this.#waiting.length === 0 || this.#pending >= MAX_PENDING) return;
    this.#isScheduled = true;
    this.#env.afterPoll(() => {
      this.#isScheduled = false;
      for (const retry of this.#waiting.splice(0, Math.max(0, MAX_PENDING - this.#pending))) retry();
      this.#schedule();
    });
  }
}

/**
 * Bounds the time that one turn of the event loop spends on input.
 *
 * Node reads up to 2 MiB from each socket in a turn, and takes 1,000 messages from a port. If those consist
 * of small requests, a few clients would keep heartbeats and timers waiting for seconds.
 */
import type { TransportEnv } from './options.ts';

const TURN_MS = 20;

type Loop = Pick<TransportEnv, 'monotonicMs' | 'afterPoll'>;

export class InputBudget {
  /** Counts the turns in which the budget was used. */
  turn = 0;
  readonly #loop: Loop;
  /** Null until the budget's first use in a turn. */
  #endMs: number | null = null;
  #waiting = 0;

  constructor(loop: Loop) {
    this.#loop = loop;
  }

  /** Whether more input may be handled now. The first call in a turn starts the clock. */
  hasTime(): boolean {
    const nowMs = this.#loop.monotonicMs();
    if (this.#endMs !== null) return nowMs < this.#endMs;
    this.#endMs = nowMs + TURN_MS;
    this.#loop.afterPoll(this.#renew);
    return true;
  }

  /** Calls `handle` once there is time again, after those that began to wait earlier. */
  wait(handle: () => void): void {
    this.#waiting++;
    // A callback each, so that the work which one leaves to promises is done before the next reads the clock.
    const attempt = (): void => {
      if (!this.hasTime()) {
        this.#loop.afterPoll(attempt);
        return;
      }
      handle();
      // Or other work would use up the next poll's time, and every read would have to wait from then on.
      if (--this.#waiting === 0) this.#renew();
    };
    this.#loop.afterPoll(attempt);
  }

  readonly #renew = (): void => {
    this.#endMs = null;
    this.turn++;
  };
}

/**
 * Bounds the time that one turn of the event loop spends on input.
 *
 * Node reads up to 2 MiB from each socket in a turn, and takes 1,000 messages from a port. If those consist
 * of small requests, a few clients would keep heartbeats and timers waiting for seconds.
 */
import { turnMsOf } from '@quorate/runtime';
import type { TransportEnv } from './options.ts';

const TURN_MS = turnMsOf('input');
const SETTLED = Promise.resolve();

type Loop = Pick<TransportEnv, 'monotonicMs' | 'afterPoll'>;

export class InputBudget {
  /** Counts the turns in which the budget was used. */
  turn = 0;
  readonly #loop: Loop;
  #isInUse = false;
  #spentMs = 0;
  /** Null unless input is being handled. */
  #startedMs: number | null = null;

  constructor(loop: Loop) {
    this.#loop = loop;
  }

  /**
   * Whether more input may be handled now. If so, the rest of the running callback is charged, with what it
   * leaves to promises. Other work is not, or a busy client port would throttle the links between members.
   */
  hasTime(): boolean {
    if (this.#startedMs !== null) return this.#spentMs + this.#loop.monotonicMs() - this.#startedMs < TURN_MS;
    if (this.#spentMs >= TURN_MS) return false;
    if (!this.#isInUse) this.#loop.afterPoll(this.#renew);
    this.#isInUse = true;
    this.#startedMs = this.#loop.monotonicMs();
    void SETTLED.then(this.#chargeAfterPromises);
    return true;
  }

  /** Calls `handle` once there is time again, after those that began to wait earlier. */
  wait(handle: () => void): void {
    // A callback each, so that the work which one leaves to promises is done before the next reads the clock.
    const attempt = (): void => (this.hasTime() ? handle() : this.#loop.afterPoll(attempt));
    this.#loop.afterPoll(attempt);
  }

  /** A tick that a promise asks for runs when no other promise is left. */
  readonly #chargeAfterPromises = (): void => process.nextTick(this.#charge);

  readonly #charge = (): void => {
    if (this.#startedMs !== null) this.#spentMs += this.#loop.monotonicMs() - this.#startedMs;
    this.#startedMs = null;
  };

  readonly #renew = (): void => {
    this.#isInUse = false;
    this.#spentMs = 0;
    this.#startedMs = null;
    this.turn++;
  };
}

/** Requests that are harmless to repeat, such as a change of members, and are repeated until they hold. */
import { type Clock, RETRY_TICKS } from './clock.ts';
import type { RaftNodeError } from './errors.ts';

export interface Goal {
  /** @throws RaftNodeError if it can no longer be reached */
  isReached(): boolean;
  attempt(): void;
}

interface Pursuit extends PromiseWithResolvers<void> {
  readonly deadline: number;
  nextAttempt: number;
}

export class Goals {
  readonly #clock: Clock;
  readonly #pursuits = new Map<Goal, Pursuit>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(goal: Goal): Promise<void> {
    const pursuit = { ...Promise.withResolvers<void>(), deadline: this.#clock.deadline(), nextAttempt: 0 };
    this.#pursuits.set(goal, pursuit);
    return pursuit.promise;
  }

  pursue(): void {
    const { now } = this.#clock;
    for (const [goal, pursuit] of this.#pursuits) {
      if (this.#settle(goal, pursuit)) {
        this.#pursuits.delete(goal);
      } else if (now >= pursuit.nextAttempt) {
        pursuit.nextAttempt = now + RETRY_TICKS;
        goal.attempt();
      }
    }
  }

  rejectAll(error: RaftNodeError): void {
    for (const pursuit of this.#pursuits.values()) pursuit.reject(error);
    this.#pursuits.clear();
  }

  #settle(goal: Goal, pursuit: Pursuit): boolean {
    try {
      if (goal.isReached()) pursuit.resolve();
      else if (this.#clock.now >= pursuit.deadline) pursuit.reject(this.#clock.timeoutError(true));
      else return false;
    } catch (error) {
      pursuit.reject(error);
    }
    return true;
  }
}

/** Requests that are harmless to repeat, such as a change of members, and are repeated until they hold. */
import { type Clock, RETRY_TICKS } from './clock.ts';
import type { RaftNodeError } from './errors.ts';
import type { Request } from './request.ts';

export interface Goal {
  /** @throws RaftNodeError if it can no longer be reached */
  isReached(): boolean;
  /** Returns whether the attempt may take effect. */
  attempt(): boolean;
}

interface Pursuit {
  readonly goal: Goal;
  readonly request: Request;
  nextAttempt: number;
}

export class Goals {
  readonly #clock: Clock;
  readonly #pursuits = new Set<Pursuit>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  add(goal: Goal, request: Request): void {
    this.#pursuits.add({ goal, request, nextAttempt: 0 });
  }

  pursue(): void {
    const { now } = this.#clock;
    for (const pursuit of this.#pursuits) {
      const { goal, request } = pursuit;
      try {
        if (goal.isReached()) request.resolve(undefined);
      } catch (error) {
        request.reject(error);
      }
      if (!request.tick()) {
        this.#pursuits.delete(pursuit);
      } else if (now >= pursuit.nextAttempt) {
        pursuit.nextAttempt = now + RETRY_TICKS;
        if (goal.attempt()) request.mayTakeEffect = true;
      }
    }
  }

  rejectAll(error: RaftNodeError): void {
    for (const { request } of this.#pursuits) request.reject(error);
    this.#pursuits.clear();
  }
}

/**
 * Spreads the failure of many calls over turns of the event loop. Each costs an error with a stack and its
 * caller's handler, so a whole burst at once would block the loop for longer than a lock's TTL.
 */
import type { Clock } from '../base/clock.ts';

const STEPS_PER_TURN = 64;

export class Pacer {
  /** They are served in rotation, so that a single timeout need not wait for the rest of a burst. */
  readonly #pending = new Set<() => boolean>();
  readonly #clock: Clock;
  #stepsLeft = STEPS_PER_TURN;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Calls `step` for each item: at once, unless this turn has had its share. */
  forEach<Item>(items: Iterable<Item>, step: (item: Item) => void): void {
    const iterator = items[Symbol.iterator]();
    this.#pending.add(() => {
      const { done, value } = iterator.next();
      if (!done) step(value);
      return !done;
    });
    this.#run();
  }

  #run(): void {
    for (const advance of this.#pending) {
      if (this.#stepsLeft === 0) break;
      this.#pending.delete(advance);
      if (!advance()) continue;
      this.#pending.add(advance);
      if (this.#stepsLeft === STEPS_PER_TURN) this.#clock.setTimer(0, this.#onNextTurn);
      this.#stepsLeft = Math.max(0, this.#stepsLeft - 1);
    }
  }

  readonly #onNextTurn = (): void => {
    this.#stepsLeft = STEPS_PER_TURN;
    this.#run();
  };
}

/** Runs tasks in the background, within one shared budget per event loop turn, however many there are. */
import { allowedMs, inBackground, type TurnClock } from '../background.ts';

export class RoundRobin {
  readonly #clock: TurnClock;
  readonly #turnMs: number;
  readonly #tasks: (() => boolean)[] = [];
  #isScheduled = false;

  /** @param turnMs no further task begins in a turn that has lasted this long */
  constructor(clock: TurnClock, turnMs: number) {
    this.#clock = clock;
    this.#turnMs = turnMs;
  }

  /** Tasks that wait. */
  get size(): number {
    return this.#tasks.length;
  }

  /**
   * Adding does not lengthen a running turn.
   * @param task returns true to go to the back of the queue, which may be reached again in the same turn
   */
  add(task: () => boolean): void {
    this.#tasks.push(task);
    this.#schedule();
  }

  #schedule(): void {
    if (this.#isScheduled || this.#tasks.length === 0) return;
    this.#isScheduled = true;
    inBackground(this.#clock, () => {
      this.#isScheduled = false;
      this.#runTurn();
      this.#schedule();
    });
  }

  #runTurn(): void {
    const endMs = this.#clock.monotonicMs() + allowedMs(this.#clock, this.#turnMs);
    for (let left = this.#tasks.length; left > 0;) {
      const task = this.#tasks.shift()!;
      if (task()) this.#tasks.push(task);
      else left--;
      if (this.#clock.monotonicMs() >= endMs) return;
    }
  }
}

/** The reservations of one budget that wait for their clients. */
import type { BudgetClock } from './types.ts';

const CHECKS_PER_STALL = 4;

export class Stalls<Holder> {
  readonly #clock: BudgetClock;
  readonly #maxMs: number | undefined;
  readonly #isContended: () => boolean;
  readonly #stalled = new Map<Holder, { readonly sinceMs: number; readonly evict: () => void }>();
  #timer: { cancel(): void } | null = null;

  constructor(clock: BudgetClock, maxMs: number | undefined, isContended: () => boolean) {
    this.#clock = clock;
    this.#maxMs = maxMs;
    this.#isContended = isContended;
  }

  /** A holder that is stalled already keeps its time. */
  add(holder: Holder, graceMs: number, evict: () => void): void {
    if (this.#maxMs === undefined) return;
    this.#stalled.getOrInsert(holder, { sinceMs: this.#clock.monotonicMs() + graceMs, evict });
    this.#checkLater(this.#maxMs);
  }

  delete(holder: Holder): void {
    if (this.#stalled.size === 0 || !this.#stalled.delete(holder) || this.#stalled.size > 0) return;
    // A timer would keep a process alive that has nothing left to do.
    this.#timer?.cancel();
    this.#timer = null;
  }

  #checkLater(maxMs: number): void {
    this.#timer ??= this.#clock.setTimer(maxMs / CHECKS_PER_STALL, () => {
      this.#timer = null;
      const beforeMs = this.#clock.monotonicMs() - maxMs;
      // All that are overdue go together, or a crowd would hold the budget for one stall after another.
      if (this.#isContended())
        for (const { sinceMs, evict } of [...this.#stalled.values()]) if (sinceMs <= beforeMs) evict();
      if (this.#stalled.size > 0) this.#checkLater(maxMs);
    });
  }
}

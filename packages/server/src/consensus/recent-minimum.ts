/** How fast a minimum is forgotten, in case the route or the disk has changed: 1 ms a minute. */
const FORGET_RATE = 1 / 60_000;

/** The shortest of recent durations, which tells what something takes when nobody is busy. */
export class RecentMinimum {
  #ms = Number.POSITIVE_INFINITY;
  #observedMs = 0;

  /** Infinite before the first observation. */
  get ms(): number {
    return this.#ms;
  }

  observe(startedMs: number, endedMs: number): void {
    this.#ms = Math.min(this.#ms + FORGET_RATE * (endedMs - this.#observedMs), endedMs - startedMs);
    this.#observedMs = endedMs;
  }
}

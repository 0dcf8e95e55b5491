/**
 * Limits how often a crowded range, one with many watches, is served.
 *
 * A response costs the server and its client several times as much as one more event in it. So when a crowded
 * range changes rapidly, its revisions are collected for a moment and sent together. Each range has its own
 * leaky bucket: an isolated change, or a short burst, is never delayed.
 */
import type { WatchEntry } from './watch.ts';

/** The sustained interval between a range's rounds grows with its watches: 25,000 responses a second. */
const INTERVAL_PER_WATCH_MS = 0.04;
/** Also the longest that an event is delayed. */
const MAX_INTERVAL_MS = 25;
/** Rounds that may follow the first one without a pause. */
const BURST_ROUNDS = 4;

export class Pacer {
  readonly #dueMs = new WeakMap<WatchEntry, number>();

  /** The earliest monotonic time at which one of `ranges` may be served. */
  dueMs(ranges: Iterable<WatchEntry>): number {
    let dueMs = Number.POSITIVE_INFINITY;
    for (const range of ranges) dueMs = Math.min(dueMs, this.#dueMsOf(range));
    return dueMs;
  }

  /** Records a round. One that was sent early leaves no debt. */
  charge(ranges: Iterable<WatchEntry>, nowMs: number): void {
    for (const range of ranges) {
      const intervalMs = Math.min(range.watches.length * INTERVAL_PER_WATCH_MS, MAX_INTERVAL_MS);
      const fromMs = Math.max(this.#dueMsOf(range), nowMs - BURST_ROUNDS * intervalMs);
      this.#dueMs.set(range, Math.min(fromMs, nowMs) + intervalMs);
    }
  }

  #dueMsOf(range: WatchEntry): number {
    return this.#dueMs.get(range) ?? Number.NEGATIVE_INFINITY;
  }
}

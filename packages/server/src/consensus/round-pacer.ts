/**
 * Decides when a round of reads may start while another is in flight.
 *
 * Waiting for that one costs a read up to a second round trip, and a further round costs processor time on
 * every member. So rounds overlap if the members are far apart, but not if they are merely busy. The fastest
 * recent round tells the two apart, as the minimum round-trip time does in TCP's congestion control.
 */
import { RecentMinimum } from './recent-minimum.ts';

const ROUNDS_PER_TRIP = 4;
/** A faster round consists mostly of the members' own work. */
const MIN_TRIP_MS = 1;

export class RoundPacer {
  readonly #fastest = new RecentMinimum();
  #latestMs = Number.POSITIVE_INFINITY;

  /** The time between the starts of overlapping rounds; infinite if they should not overlap. */
  get gapMs(): number {
    return this.#fastest.ms < MIN_TRIP_MS ? Number.POSITIVE_INFINITY : this.#latestMs / ROUNDS_PER_TRIP;
  }

  observe(sentMs: number, answeredMs: number): void {
    this.#fastest.observe(sentMs, answeredMs);
    this.#latestMs = answeredMs - sentMs;
  }
}

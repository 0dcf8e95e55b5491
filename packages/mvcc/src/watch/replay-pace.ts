/**
 * Tells whether writers outpace the watches that catch up. Replaying an event can cost more than writing it,
 * so with the background's share of the time, such a watch would fall behind until a compaction ends it.
 */

const PERIOD_MS = 50;
/** Each replay must scan this many revisions for each one that is written. */
const MIN_PACE = 4;
/** A verdict lasts this long, since the replays look quick as soon as they are favoured. */
const HOLD_MS = 1_000;

export class ReplayPace {
  #periodMs = Number.NEGATIVE_INFINITY;
  /** The store's, when the period began. */
  #revision = 0;
  #scanned = 0;
  #outpacedMs = Number.NEGATIVE_INFINITY;

  /** As of the last `update`. */
  get isOutpaced(): boolean {
    return this.#periodMs < this.#outpacedMs + HOLD_MS;
  }

  addScanned(revisions: number): void {
    this.#scanned += revisions;
  }

  /** Call this after each slice. */
  update(nowMs: number, revision: number, replayCount: number): void {
    const elapsedMs = nowMs - this.#periodMs;
    if (elapsedMs < PERIOD_MS) return;
    const isSlow = this.#scanned < MIN_PACE * replayCount * (revision - this.#revision);
    // A longer period had no replay for most of its time.
    if (isSlow && elapsedMs < HOLD_MS) this.#outpacedMs = nowMs;
    this.#periodMs = nowMs;
    this.#revision = revision;
    this.#scanned = 0;
  }
}

/**
 * Measures how far writers keep the live watches behind. Delivering an event can cost more than writing it,
 * so with a fixed share of the time, all of them would lag ever more, until a compaction ends them.
 *
 * It times one revision after another. A wait counts only when it is over and others still wait, so that a
 * single long delivery takes no more than its share.
 */

/** With up to this lag, delivery gets one slice in a turn. */
const TOLERATED_MS = 20;

export class DeliveryLag {
  /** The revision that is being timed, or 0. */
  #revision = 0;
  #sinceMs = 0;
  #lagMs = 0;

  get isBehind(): boolean {
    return this.#lagMs > TOLERATED_MS;
  }

  /** How many slices delivery needs in the next turn, with fractions. This is the lag for `slicesFor`. */
  get slices(): number {
    return this.#lagMs / TOLERATED_MS;
  }

  /**
   * Call this after each turn of delivery.
   * @param cursor the first revision that still waits
   * @param revision the store's
   */
  update(nowMs: number, cursor: number, revision: number): void {
    if (cursor > revision) this.#revision = this.#lagMs = 0;
    else if (cursor > this.#revision) {
      if (this.#revision > 0) this.#lagMs = nowMs - this.#sinceMs;
      this.#revision = revision;
      this.#sinceMs = nowMs;
    }
  }
}

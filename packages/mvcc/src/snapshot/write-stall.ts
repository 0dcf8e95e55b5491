/**
 * Pauses writes for the sake of open snapshots that they outpace.
 *
 * A snapshot gets one slice in a turn, in which bulk writers add megabytes. Once it holds up removal, the
 * file grows by all of those, and would reach its quota before the snapshot ends. A pause makes the turns
 * short.
 */

/** Writers may be this far ahead, in bytes. */
const FREE_BYTES = 32 << 20;
/** Each byte written is paid for by so many that snapshots read. */
const MIN_PACE = 2;
/** Reading so much earns a millisecond of pause. So little is wasted on a snapshot with a slow receiver. */
const BYTES_PER_PAUSE_MS = 32 << 10;
/** Snapshots rest through a shorter pause. Writes go on for as long between two. */
const MIN_PAUSE_MS = 20;
const MAX_PAUSE_MS = 100;

export class WriteStall {
  readonly #monotonicMs: () => number;
  #aheadBytes = 0;
  #earnedMs = 0;
  #notBeforeMs = Number.NEGATIVE_INFINITY;

  constructor(monotonicMs: () => number) {
    this.#monotonicMs = monotonicMs;
  }

  /** Counts a write while a snapshot holds up removal. */
  addWritten(bytes: number): void {
    this.#aheadBytes += bytes;
  }

  /** Counts a slice of a snapshot. */
  addRead(bytes: number): void {
    this.#aheadBytes = Math.max(0, this.#aheadBytes - bytes / MIN_PACE);
    this.#earnedMs = Math.min(MAX_PAUSE_MS, this.#earnedMs + bytes / BYTES_PER_PAUSE_MS);
  }

  /** For when removal is no longer held up. */
  reset(): void {
    this.#aheadBytes = 0;
  }

  /** See `Store.takePauseMs`. */
  takePauseMs(): number {
    if (this.#aheadBytes <= FREE_BYTES || this.#earnedMs < MIN_PAUSE_MS) return 0;
    const nowMs = this.#monotonicMs();
    if (nowMs < this.#notBeforeMs) return 0;
    const pauseMs = Math.floor(this.#earnedMs);
    this.#earnedMs = 0;
    this.#notBeforeMs = nowMs + pauseMs + MIN_PAUSE_MS;
    return pauseMs;
  }
}

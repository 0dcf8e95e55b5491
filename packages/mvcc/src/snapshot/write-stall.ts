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
/** Writes go on for at least so long between two pauses. */
const RUN_MS = 25;
/** A pause lasts as long for each `FREE_BYTES` that they are ahead, up to this. */
const MAX_PAUSE_MS = 100;
/** A snapshot that reads nothing for so long waits for its receiver, which a pause does not help. */
const IDLE_MS = 30;

export class WriteStall {
  readonly #monotonicMs: () => number;
  #aheadBytes = 0;
  #hasRead = false;
  /** When the last pause ended, or the present one will. */
  #endMs = Number.NEGATIVE_INFINITY;
  /** How far further reads can put that off; null between pauses. */
  #limitMs: number | null = null;

  constructor(monotonicMs: () => number) {
    this.#monotonicMs = monotonicMs;
  }

  /** Counts a write while a snapshot holds up removal. */
  addWritten(bytes: number): void {
    this.#aheadBytes += bytes;
  }

  /** Counts a slice of a snapshot. */
  addRead(bytes: number): void {
    this.#aheadBytes = Math.max(0, this.#aheadBytes - Math.ceil(bytes / MIN_PACE));
    this.#hasRead = true;
  }

  /** For when removal is no longer held up. */
  reset(): void {
    this.#aheadBytes = 0;
  }

  /** Whether the next write has to wait. It should then ask again within a few milliseconds. */
  holds(): boolean {
    if (this.#aheadBytes <= FREE_BYTES) return false;
    const nowMs = this.#monotonicMs();
    if (this.#limitMs === null && nowMs < this.#endMs + RUN_MS) return false;
    if (this.#hasRead) {
      this.#hasRead = false;
      this.#limitMs ??= nowMs + Math.min(MAX_PAUSE_MS, (RUN_MS * this.#aheadBytes) / FREE_BYTES);
      this.#endMs = Math.min(this.#limitMs, nowMs + IDLE_MS);
    }
    if (nowMs < this.#endMs) return true;
    if (this.#limitMs !== null) this.#endMs = nowMs;
    this.#limitMs = null;
    return false;
  }
}

/**
 * Tells whether writers outpace the watches that catch up. Replaying an event can cost more than writing it,
 * so with the background's share of the time, such a watch would fall behind until a compaction ends it.
 * In doubt it says yes, which only costs other requests some latency.
 */

const PERIOD_MS = 50;
/** Each replay must scan this many revisions for each one that is written. */
const MIN_PACE = 4;
/** A verdict lasts this long, since the replays look quick as soon as they are favoured. */
const HOLD_MS = 1_000;
/** Outpaced replays need this multiple of the time that all other work takes. */
const OUTPACED_SHARE = 1.5;

interface Position {
  readonly cursor: number;
}

export class ReplayPace {
  #periodMs = Number.NEGATIVE_INFINITY;
  /** The store's, when the period began. */
  #revision = 0;
  /** Those of the replays at that time. */
  #cursors = new WeakMap<Position, number>();
  /** By all replays. A watch that is often parked has none that lasts for a period. */
  #scanned = 0;
  #outpacedMs = Number.NEGATIVE_INFINITY;
  /** When the last run ended, if it left replays that are outpaced. */
  #pausedMs: number | null = null;

  /** As of the last `update`. */
  get isOutpaced(): boolean {
    return this.#periodMs < this.#outpacedMs + HOLD_MS;
  }

  /** How long the replays need to run now in order to gain on the writers. */
  lagMs(nowMs: number): number {
    return OUTPACED_SHARE * (nowMs - (this.#pausedMs ?? nowMs));
  }

  /** Call this after each run, with null if no replay is left. */
  pause(nowMs: number | null): void {
    this.#pausedMs = this.isOutpaced ? nowMs : null;
  }

  addScanned(revisions: number): void {
    this.#scanned += revisions;
  }

  /** Call this after each slice. */
  update(nowMs: number, revision: number, replays: readonly Position[]): void {
    const elapsedMs = nowMs - this.#periodMs;
    if (elapsedMs < PERIOD_MS) return;
    const needed = MIN_PACE * (revision - this.#revision);
    const isSlow =
      (this.#scanned > 0 && this.#scanned < needed * replays.length) ||
      replays.some(
        (replay) => replay.cursor < needed + (this.#cursors.get(replay) ?? Number.NEGATIVE_INFINITY),
      );
    // A longer period had no replay for most of its time.
    if (isSlow && elapsedMs < HOLD_MS) this.#outpacedMs = nowMs;
    this.#periodMs = nowMs;
    this.#revision = revision;
    this.#cursors = new WeakMap(replays.map((replay) => [replay, replay.cursor]));
    this.#scanned = 0;
  }
}

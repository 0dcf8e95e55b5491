/**
 * Keeps the history that unfinished reads need. A compaction refuses new reads at once, but what it lets the
 * store forget (records, tombstones in the index, links to those) stays until the earlier reads have ended.
 */
import type { SlicedWork } from './sliced.ts';

export interface HistoryRead<T> extends SlicedWork<T> {
  /** It needs all that a compaction at this revision leaves. */
  readonly oldestRevision: number;
}

export interface HistoryPin {
  readonly revision: number;
  /** When its read first saw that a compaction had passed it. */
  overtakenMs: number | null;
}

export class HistoryPins {
  readonly #pins = new Set<HistoryPin>();
  /** Null when it has to be searched for. */
  #oldest: number | null = null;

  /** The lowest pinned revision, or `compactRevision` if that is lower. Nothing needs the history below. */
  keptRevision(compactRevision: number): number {
    if (this.#oldest === null) {
      this.#oldest = Number.MAX_SAFE_INTEGER;
      for (const { revision } of this.#pins) this.#oldest = Math.min(this.#oldest, revision);
    }
    return Math.min(this.#oldest, compactRevision);
  }

  /** @param revision not below the compact revision */
  pin(revision: number): HistoryPin {
    const pin = { revision, overtakenMs: null };
    this.#pins.add(pin);
    this.#oldest = null;
    return pin;
  }

  release(pin: HistoryPin): void {
    this.#pins.delete(pin);
    this.#oldest = null;
  }
}

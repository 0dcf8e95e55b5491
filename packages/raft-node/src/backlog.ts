/**
 * Measures the committed log that waits for the machine. While there is too much of it, the node takes no new
 * entries. Uncommitted entries do not count, because it may take further ones to commit them.
 */
import type { Entry } from '@quorate/raft';

/** A full node takes entries again at this share of its limit, so that it does not refuse every other one. */
const RESUME_SHARE = 0.75;

export class Backlog {
  bytes = 0;
  isFull = false;
  readonly #maxBytes: number;
  /** `#totals[n]` is the running total of the entries' sizes through the index `#base + n`. */
  #totals = [0];
  #base = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** Notes entries that are appended to the log, perhaps in place of earlier ones. */
  onLogged(entries: readonly Entry[]): void {
    if (entries.length === 0) return;
    const kept = entries[0]!.index - this.#base;
    if (kept >= 1 && kept <= this.#totals.length) {
      this.#totals.length = kept;
    } else {
      this.#base = entries[0]!.index - 1;
      this.#totals = [0];
    }
    for (const { data } of entries) this.#totals.push(this.#totals.at(-1)! + data.length);
  }

  update(appliedIndex: number, commitIndex: number): void {
    const applied = this.#positionOf(appliedIndex);
    this.bytes = Math.max(0, this.#totals[this.#positionOf(commitIndex)]! - this.#totals[applied]!);
    this.isFull = this.bytes > this.#maxBytes * (this.isFull ? RESUME_SHARE : 1);
    if (applied < this.#totals.length / 2) return;
    this.#totals.splice(0, applied);
    this.#base += applied;
  }

  #positionOf(index: number): number {
    return Math.min(Math.max(index - this.#base, 0), this.#totals.length - 1);
  }
}

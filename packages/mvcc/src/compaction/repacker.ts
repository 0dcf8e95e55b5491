/**
 * Closes the holes that removal leaves in the pages of `log`. New records are appended, so nothing else would
 * fill them, and under random overwrites the pages would end up half empty.
 *
 * Each removed byte earns the right to move `MOVES_PER_REMOVAL` bytes. When that is enough for a window, the
 * surviving records at the place of the latest removal are rewritten into full pages. So a region is repacked
 * as often as it loses records, at a bounded cost, and without a map of the holes.
 */
import type { BackendTransaction } from '../backend/backend.ts';
import { EMPTY } from '../bytes.ts';
import { LOG } from '../format/tables.ts';
import { RowBuffer } from './row-buffer.ts';

/** With n moves per removal, pages stay at least n / (n + 1) full on average. */
const MOVES_PER_REMOVAL = 3;
/** Larger records have pages of their own: they leave no holes, and moving them gains nothing. */
const MAX_RECORD_BYTES = 2_000;
/** The pages at both ends of a window stay partly empty, so less than this share of one is not moved. */
const MIN_WINDOW_SHARE = 1 / 16;

export class Repacker {
  readonly #windowBytes: number;
  #creditBytes = 0;
  readonly #garbage = new RowBuffer();
  readonly #survivors = new RowBuffer();

  constructor(windowBytes: number) {
    this.#windowBytes = windowBytes;
  }

  get isDue(): boolean {
    return this.#creditBytes >= this.#windowBytes;
  }

  noteRemoved(bytes: number): void {
    if (bytes > MAX_RECORD_BYTES) return;
    this.#creditBytes = Math.min(this.#creditBytes + MOVES_PER_REMOVAL * bytes, 4 * this.#windowBytes);
  }

  /**
   * Rewrites one window from the start of `[low, high)`, leaving out the garbage.
   * @param isGarbage is asked once for each record of the window, in order
   */
  repack(
    transaction: BackendTransaction,
    low: Uint8Array,
    high: Uint8Array,
    isGarbage: (key: Uint8Array) => boolean,
  ): { removed: number; moved: number } {
    const garbage = this.#garbage;
    const survivors = this.#survivors;
    garbage.clear();
    survivors.clear();
    let scannedBytes = 0;
    let keptBytes = 0;
    transaction.scan(LOG, { low, high }, (key, value) => {
      if (isGarbage(key)) {
        garbage.add(key, EMPTY);
        this.noteRemoved(value.length);
      } else if (value.length <= MAX_RECORD_BYTES) {
        survivors.add(key, value);
        keptBytes += value.length;
      } else return false;
      scannedBytes += value.length;
      return scannedBytes < this.#windowBytes;
    });
    for (let row = 0; row < garbage.count; row++) transaction.remove(LOG, garbage.key(row));
    const minBytes = MIN_WINDOW_SHARE * this.#windowBytes;
    this.#creditBytes -= Math.max(keptBytes, minBytes);
    if (keptBytes < minBytes) return { removed: garbage.count, moved: 0 };
    transaction.repack(LOG, survivors);
    return { removed: garbage.count, moved: survivors.count };
  }
}

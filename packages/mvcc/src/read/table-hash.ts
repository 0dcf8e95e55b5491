/**
 * A checksum of `log` and `meta`, for comparing one member over time. It must survive a restart, so it skips
 * the derived tables, which depend on flush timing, and the `flushRow`, which changes even on no-op entries.
 */

import { EMPTY, equalBytes, successor } from '../bytes.ts';
import { BufferedCrc } from '../format/crc.ts';
import { LOG, META } from '../format/tables.ts';
import { BYTES_PER_CLOCK_CHECK, ROW_COST_BYTES } from './log-cursor.ts';
import type { SlicedWork } from './sliced.ts';
import type { ReadView } from './view.ts';

const DATA_TABLES = [LOG, META];

export class TableHash implements SlicedWork<number> {
  readonly #view: ReadView;
  readonly #flushRowKey: Uint8Array | null;
  #table = 0;
  #from: Uint8Array = EMPTY;
  readonly #crc: BufferedCrc;

  /** @param flushRowKey the table key of the `flushRow` in `meta` */
  constructor(view: ReadView, flushRowKey: Uint8Array | null) {
    this.#view = view;
    this.#flushRowKey = flushRowKey;
    // A compaction must change the hash at once, although records are removed later.
    this.#crc = new BufferedCrc(`${view.compactRevision}`);
  }

  step(clockMs: () => number, deadlineMs: number): number | null {
    for (; this.#table < DATA_TABLES.length; this.#table++, this.#from = EMPTY) {
      let untilClockCheck = BYTES_PER_CLOCK_CHECK;
      let ended = true;
      const table = DATA_TABLES[this.#table]!;
      this.#view.reader.scan(table, { low: this.#from, high: null }, (key, value) => {
        if (table === META && this.#flushRowKey !== null && equalBytes(key, this.#flushRowKey)) return true;
        this.#crc.update(key);
        this.#crc.update(value);
        untilClockCheck -= ROW_COST_BYTES + key.length + value.length;
        if (untilClockCheck > 0) return true;
        untilClockCheck = BYTES_PER_CLOCK_CHECK;
        if (clockMs() < deadlineMs) return true;
        this.#from = successor(key);
        ended = false;
        return false;
      });
      if (!ended) return null;
    }
    return this.#crc.digest();
  }
}

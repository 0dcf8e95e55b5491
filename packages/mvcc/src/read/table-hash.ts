/**
 * A checksum of `log` and `meta`, for comparing one member over time. It must survive a restart, so it skips
 * the derived tables, which depend on flush timing, and the `flushRow`, which changes even on no-op entries.
 */

import { EMPTY, equalBytes, successor } from '../bytes.ts';
import { BufferedCrc } from '../format/crc.ts';
import { REVISION_KEY_BYTES, writeRevisionKey } from '../format/revision.ts';
import { META } from '../format/tables.ts';
import { BYTES_PER_CLOCK_CHECK, LogCursor, ROW_COST_BYTES } from '../records/log-cursor.ts';
import { Records } from '../records/records.ts';
import { openMetaRow } from '../rows/meta-row.ts';
import type { SlicedWork } from './sliced.ts';
import type { ReadView } from './view.ts';

export class TableHash implements SlicedWork<number> {
  readonly #view: ReadView;
  readonly #flushRowKey: Uint8Array | null;
  /** Without the view's cache, which may still hold records that have been removed. */
  readonly #stored: Records;
  readonly #log: LogCursor;
  readonly #revisionKey = new Uint8Array(REVISION_KEY_BYTES);
  #from: Uint8Array = EMPTY;
  readonly #crc: BufferedCrc;

  /** @param flushRowKey the table key of the `flushRow` in `meta` */
  constructor(view: ReadView, flushRowKey: Uint8Array | null) {
    this.#view = view;
    this.#flushRowKey = flushRowKey;
    this.#stored = new Records(view.reader, view.records.flushedMain);
    this.#log = new LogCursor(this.#stored, 0, view.records.flushedMain);
    // A compaction must change the hash at once, although records are removed later.
    this.#crc = new BufferedCrc(`${view.compactRevision}`);
  }

  step(clockMs: () => number, deadlineMs: number): number | null {
    const outOfTime = (): boolean => clockMs() >= deadlineMs;
    return this.#addLog(outOfTime) && this.#addMeta(outOfTime) ? this.#crc.digest() : null;
  }

  /** Returns false if it ran out of time. */
  #addLog(outOfTime: () => boolean): boolean {
    this.#stored.reader = this.#view.reader;
    return this.#log.scan(outOfTime, (main, sub, { bytes, start, end }) => {
      writeRevisionKey(this.#revisionKey, 0, main, sub);
      this.#crc.update(this.#revisionKey);
      this.#crc.update(bytes, start, end);
      return true;
    });
  }

  /** Returns false if it ran out of time. */
  #addMeta(outOfTime: () => boolean): boolean {
    let untilClockCheck = BYTES_PER_CLOCK_CHECK;
    let ended = true;
    this.#view.reader.scan(META, { low: this.#from, high: null }, (key, value) => {
      if (this.#flushRowKey !== null && equalBytes(key, this.#flushRowKey)) return true;
      this.#crc.update(key);
      this.#crc.update(openMetaRow(this.#view.reader, key, value));
      untilClockCheck -= ROW_COST_BYTES + key.length + value.length;
      if (untilClockCheck > 0) return true;
      untilClockCheck = BYTES_PER_CLOCK_CHECK;
      if (!outOfTime()) return true;
      this.#from = successor(key);
      ended = false;
      return false;
    });
    return ended;
  }
}

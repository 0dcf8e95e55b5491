/** A scan of the log that can yield and resume, for hashes and snapshots. */

import type { RecordVisitor } from '../backend/backend.ts';
import { RecordHeader, readRecordHeader } from '../format/log-record.ts';
import type { Records } from './records.ts';

/** Bytes scanned between clock checks, and the fixed cost charged per row. */
export const BYTES_PER_CLOCK_CHECK = 256 << 10;
export const ROW_COST_BYTES = 4 << 10;

export class LogCursor {
  /** The header of the record being visited. */
  readonly header = new RecordHeader();
  readonly #records: Records;
  readonly #last: number;
  readonly #areValuesWanted: boolean;
  #main: number;
  #sub = 0;

  /** Covers main revisions `first` through `last`. @param areValuesWanted see `Records.skim` */
  constructor(records: Records, first: number, last: number, areValuesWanted = true) {
    this.#records = records;
    this.#main = first;
    this.#last = last;
    this.#areValuesWanted = areValuesWanted;
  }

  /**
   * A scan for pointers. It starts early enough to see the successor of each superseded record still on disk
   * or in the cache.
   */
  static afterRemoval(records: Records, removalFinished: number, last: number): LogCursor {
    const first = Math.max(0, Math.min(removalFinished, records.firstMemoryMain()));
    return new LogCursor(records, first, last, false);
  }

  /** Continues until time runs out or `visit` returns false. Returns whether it reached the end. */
  scan(outOfTime: () => boolean, visit: RecordVisitor): boolean {
    let untilClockCheck = BYTES_PER_CLOCK_CHECK;
    let wantsMore = true;
    let ended = true;
    const step: RecordVisitor = (main, sub, frame) => {
      if (!wantsMore || (untilClockCheck <= 0 && outOfTime())) {
        this.#main = main;
        this.#sub = sub;
        ended = false;
        return false;
      }
      if (untilClockCheck <= 0) untilClockCheck = BYTES_PER_CLOCK_CHECK;
      untilClockCheck -= ROW_COST_BYTES + frame.end - frame.start;
      readRecordHeader(frame.bytes, frame.start, this.header);
      wantsMore = visit(main, sub, frame);
      return true;
    };
    this.#records.walk(this.#main, this.#sub, this.#last, step, this.#areValuesWanted);
    if (ended) this.#main = this.#last + 1;
    return ended;
  }
}

/**
 * Shows a fold every record that the store keeps of a range's keys. It goes through the index, so the cost
 * depends on the range and not on the store.
 */
import { EMPTY, isEmptyRange } from '../bytes.ts';
import { KeyValueParts, readKeyValue } from '../format/key-value.ts';
import type { HistoryFold, KeyRange, RecordView } from '../types.ts';
import type { HistoryRead } from './history-pins.ts';
import { LOOKUPS_PER_CHECK, upperBound } from './range-scan.ts';
import { VersionCursor } from './version-cursor.ts';
import type { ReadView } from './view.ts';

/** Records between two looks at the clock. Each may have to come from the disk. */
const RECORDS_PER_CHECK = 4 * LOOKUPS_PER_CHECK;

class View extends KeyValueParts implements RecordView {
  bytes: Uint8Array = EMPTY;
  annotationStart = 0;
  annotationEnd = 0;
  isCurrent = false;
}

export class HistoryFoldRead<T> implements HistoryRead<T> {
  readonly oldestRevision: number;
  readonly #view: ReadView;
  readonly #fold: HistoryFold<T>;
  readonly #revision: number;
  readonly #high: Uint8Array | null;
  readonly #cursor: VersionCursor;
  readonly #record = new View();
  /** The next key after the cursor's, or null at the end. */
  #at: Uint8Array | null;
  /** Whether the cursor is about to give its key's newest record. */
  #isNewest = false;

  constructor(view: ReadView, range: KeyRange, fold: HistoryFold<T>) {
    this.oldestRevision = view.compactRevision;
    this.#view = view;
    this.#fold = fold;
    this.#revision = view.revision;
    this.#high = upperBound(range);
    this.#at = isEmptyRange(range.key, this.#high) ? null : range.key;
    this.#cursor = new VersionCursor(view.records, view.revision, view.compactRevision);
  }

  step(clockMs: () => number, deadlineMs: number): T | null {
    const cursor = this.#cursor;
    let [untilCheck, isOver] = [RECORDS_PER_CHECK, false];
    const finishKey = (): void => {
      while (!cursor.isFinished && !isOver) {
        this.#takeRecord();
        if (--untilCheck > 0) continue;
        untilCheck = RECORDS_PER_CHECK;
        isOver = clockMs() >= deadlineMs;
      }
    };
    finishKey();
    while (this.#at !== null && !isOver) {
      this.#at = this.#view.heads.walk(this.#at, this.#high, Math.max(0, this.oldestRevision), (head) => {
        if (isOver) return false;
        cursor.start(head);
        this.#isNewest = true;
        finishKey();
        return true;
      });
      isOver ||= clockMs() >= deadlineMs;
    }
    return this.#at === null && cursor.isFinished ? this.#fold.result(this.#revision) : null;
  }

  #takeRecord(): void {
    const frame = this.#cursor.next(false);
    const { header, main } = this.#cursor;
    // A deletion at the compact revision stays only for watches, and no further compaction would free it.
    if (frame === null || (header.tombstone && main <= this.oldestRevision)) return;
    const record = this.#record;
    readKeyValue(frame.bytes, header.keyValueStart, frame.end, record);
    record.bytes = frame.bytes;
    record.annotationStart = header.annotationStart;
    record.annotationEnd = header.eventStart;
    record.isCurrent = this.#isNewest && !header.tombstone;
    this.#isNewest = false;
    this.#fold.add(record);
  }
}

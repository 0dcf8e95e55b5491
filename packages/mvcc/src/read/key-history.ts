/** Reads the latest records of one key, with their annotations. */
import { copyBytes } from '../bytes.ts';
import { heldBytesOf, lazyRecord, recordFromFrame } from '../records/stored-record.ts';
import { FutureRevisionError, type HistoryOptions, type KeyHistory, type KeyVersion } from '../types.ts';
import type { HistoryRead } from './history-pins.ts';
import { VersionCursor } from './version-cursor.ts';
import type { ReadView } from './view.ts';

export class KeyHistoryRead implements HistoryRead<KeyHistory> {
  readonly oldestRevision: number;
  readonly #view: ReadView;
  readonly #options: HistoryOptions;
  readonly #now: number;
  readonly #revision: number;
  readonly #cursor: VersionCursor;
  readonly #versions: KeyVersion[] = [];
  #bytes = 0;

  /** @throws FutureRevisionError */
  constructor(view: ReadView, options: HistoryOptions) {
    if (options.revision > view.revision) throw new FutureRevisionError('the revision is in the future');
    const { compactRevision } = view;
    this.oldestRevision = compactRevision;
    this.#view = view;
    this.#options = options;
    this.#now = view.revision;
    this.#revision = options.revision <= 0 ? view.revision : options.revision;
    this.#cursor = new VersionCursor(
      view.records,
      Math.max(this.#revision, compactRevision),
      compactRevision,
    );
    const head = view.heads.lookup(options.key);
    if (head !== null) this.#cursor.start(head);
  }

  step(clockMs: () => number, deadlineMs: number): KeyHistory | null {
    const { limit, maxBytes, keysOnly } = this.#options;
    const cursor = this.#cursor;
    do {
      const frame = cursor.next(!keysOnly);
      if (frame === null || cursor.main > this.#revision) return this.#result(false);
      const isFull = this.#versions.length >= limit || this.#bytes >= maxBytes;
      // The next page begins at an earlier revision, so this one has to be whole.
      if (isFull && cursor.main !== this.#versions.at(-1)?.record.modRevision) return this.#result(true);
      const annotation = copyBytes(
        frame.bytes.subarray(cursor.header.annotationStart, cursor.header.eventStart),
      );
      const record =
        keysOnly && !cursor.header.tombstone
          ? lazyRecord(frame, cursor.sub, this.#view.records).loadWithoutValue()
          : recordFromFrame(frame, cursor.sub);
      this.#versions.push({ record, annotation });
      this.#bytes += heldBytesOf(record);
    } while (clockMs() < deadlineMs);
    return null;
  }

  #result(more: boolean): KeyHistory {
    return { versions: this.#versions, more, revision: this.#now, compactRevision: this.oldestRevision };
  }
}

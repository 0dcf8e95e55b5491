/** Follows one key's records back in time, as far as a compaction leaves them. */
import type { RecordFrame } from '../backend/backend.ts';
import type { HeadEntry } from '../format/head-entry.ts';
import { RecordHeader, readRecordHeader } from '../format/log-record.ts';
import type { Records } from '../records/records.ts';

export class VersionCursor {
  /** The header of the record that `next` has returned. */
  readonly header = new RecordHeader();
  /** The revision of that record. */
  main = 0;
  sub = 0;
  readonly #records: Records;
  readonly #revision: number;
  readonly #compactRevision: number;
  #nextMain = 0;
  #nextSub = 0;

  /** @param revision later records are skipped. It must not be below `compactRevision`. */
  constructor(records: Records, revision: number, compactRevision: number) {
    this.#records = records;
    this.#revision = revision;
    this.#compactRevision = compactRevision;
  }

  get isFinished(): boolean {
    return this.#nextMain === 0;
  }

  start({ main, sub }: HeadEntry): void {
    this.#nextMain = main;
    this.#nextSub = sub;
  }

  /**
   * The next older record, or null at the end. The result is the same however far removal has got.
   * @param isValueWanted see `Records.skim`
   */
  next(isValueWanted: boolean): RecordFrame | null {
    const { header } = this;
    while (this.#nextMain !== 0) {
      const main = this.#nextMain;
      const sub = this.#nextSub;
      const isSkipped = main > this.#revision;
      const frame =
        isValueWanted && !isSkipped ? this.#records.peek(main, sub) : this.#records.skim(main, sub);
      if (frame === null) break;
      readRecordHeader(frame.bytes, frame.start, header);
      if (header.tombstone && main < this.#compactRevision) break;
      const jumps = header.jumpMain > this.#revision;
      // A compaction keeps the record that was current at its revision, and none before it.
      this.#nextMain = main <= this.#compactRevision ? 0 : jumps ? header.jumpMain : header.previousMain;
      this.#nextSub = jumps ? header.jumpSub : header.previousSub;
      if (isSkipped) continue;
      this.main = main;
      this.sub = sub;
      return frame;
    }
    this.#nextMain = 0;
    return null;
  }
}

/**
 * A page of the records that pass a filter, in the order of a rank. It chooses and sorts by the heads, and
 * then copies each record once, straight into the page. Without values, the heads are all that it reads.
 */
import type { HeadEntry } from '../format/head-entry.ts';
import { RecordHeader, readRecordHeader } from '../format/log-record.ts';
import type { Entry } from '../lsm/block.ts';
import { PageBuilder } from '../range-cache/page-builder.ts';
import { orderInSteps, type Steps } from '../steps.ts';
import type { Selection, SelectionOptions } from '../types.ts';
import { LOOKUPS_PER_CHECK, RangeScan } from './range-scan.ts';
import { StagedKeys } from './staged-keys.ts';
import type { ReadView } from './view.ts';

/** A chosen record's numbers, in lists that grow and in those of the sort. */
const CHOSEN_BYTES = 80;
/** Until the first record has been read. */
const GUESSED_RECORD_BYTES = 256;
/** Copying a staged key takes no lookup. */
const STAGED_PER_CHECK = 256;

const header = new RecordHeader();

export class SelectionRead extends RangeScan<Selection> {
  readonly #options: SelectionOptions;
  readonly #page = new PageBuilder(this.view.rangeCache.pool);
  /** Of the chosen records, in key order. */
  readonly #ranks: number[] = [];
  /** Their main and sub revisions, unless they are staged. */
  readonly #revisions: number[] = [];
  readonly #staged: StagedKeys | null;

  constructor(view: ReadView, options: SelectionOptions) {
    super(view, { ...options, limit: 0 });
    this.#options = options;
    this.#staged = options.keysOnly === true ? new StagedKeys() : null;
    this.afterScan = this.#sortAndCopy();
  }

  override expectedBytes(): number {
    if (this.#staged !== null) return super.expectedBytes();
    if (this.taken === 0)
      return (super.expectedBytes() * (CHOSEN_BYTES + GUESSED_RECORD_BYTES)) / CHOSEN_BYTES;
    const { limit } = this.#options;
    const wanted = limit > 0 ? Math.min(limit, this.#ranks.length) : this.#ranks.length;
    return (this.#page.bytes * wanted) / this.taken;
  }

  discard(): void {
    this.#page.release?.();
  }

  protected readBatch(at: Uint8Array): void {
    this.at = this.scanBatch(at, this.high);
    this.heldBytes = CHOSEN_BYTES * this.#ranks.length + (this.#staged?.bytes ?? 0);
  }

  protected take(head: HeadEntry, entry: Entry): boolean {
    const record = this.view.versionAt(head, this.revision);
    if (record === null) return false;
    const { filter, orderBy } = this.#options;
    if (filter?.(record) === false) return true;
    this.#ranks.push(orderBy?.(record, this.counted) ?? 0);
    if (this.#staged === null) this.#revisions.push(record.modRevision, record.sub);
    else this.#staged.add(entry.borrowKey(), record);
    return true;
  }

  *#sortAndCopy(): Steps<void> {
    const { orderBy, limit } = this.#options;
    const order = orderBy === undefined ? null : yield* orderInSteps(this.#ranks);
    const wanted = limit > 0 ? Math.min(limit, this.#ranks.length) : this.#ranks.length;
    const perCheck = this.#staged === null ? LOOKUPS_PER_CHECK : STAGED_PER_CHECK;
    while (this.taken < wanted) {
      this.#copy(order === null ? this.taken : order[this.taken]!);
      if (++this.taken < wanted && this.taken % perCheck === 0) yield;
    }
  }

  /** A staged key has been counted. As with a `RangeRead`, the caller's bound allows for one more copy. */
  #copy(chosen: number): void {
    if (this.#staged !== null) {
      this.#staged.copyTo(this.#page, chosen);
      return;
    }
    const { bytes, start, end } = this.view.records.frame(
      this.#revisions[2 * chosen]!,
      this.#revisions[2 * chosen + 1]!,
    );
    readRecordHeader(bytes, start, header);
    this.#page.record(bytes, header.keyValueStart, end);
    this.heldBytes += end - header.keyValueStart;
  }

  protected result(count: number): Selection {
    const { bytes, release } = this.#page;
    const more = this.taken < this.#ranks.length;
    return {
      chunks: this.#page.finish(),
      release,
      bytes,
      records: this.taken,
      more,
      count,
      revision: this.now,
      scannedBytes: this.scannedBytes,
    };
  }
}

/**
 * A page of the records that pass a filter, in the order of a rank. It chooses and sorts by the heads, and
 * then copies each record once, straight into the page.
 */
import type { HeadEntry } from '../format/head-entry.ts';
import { RecordHeader, readRecordHeader } from '../format/log-record.ts';
import { LOOKUPS_PER_CHECK, RangeScan } from '../read/range-scan.ts';
import type { ReadView } from '../read/view.ts';
import { type Steps, sortInSteps } from '../steps.ts';
import type { Selection, SelectionOptions } from '../types.ts';
import { PageBuilder } from './page-builder.ts';

/** A `Chosen`, and its places in the lists of the sort. */
const CHOSEN_BYTES = 80;
/** Until the first record has been read. */
const GUESSED_RECORD_BYTES = 256;

interface Chosen {
  readonly main: number;
  readonly sub: number;
  readonly rank: number;
}

const header = new RecordHeader();

export class SelectionRead extends RangeScan<Selection> {
  readonly #options: SelectionOptions;
  readonly #page = new PageBuilder(this.view.rangeCache.pool);
  #chosen: Chosen[] = [];

  constructor(view: ReadView, options: SelectionOptions) {
    super(view, { ...options, limit: 0 });
    this.#options = options;
    this.afterScan = this.#sortAndCopy();
  }

  override expectedBytes(): number {
    if (this.taken === 0)
      return (super.expectedBytes() * (CHOSEN_BYTES + GUESSED_RECORD_BYTES)) / CHOSEN_BYTES;
    const { limit } = this.#options;
    const wanted = limit > 0 ? Math.min(limit, this.#chosen.length) : this.#chosen.length;
    return (this.#page.bytes * wanted) / this.taken;
  }

  discard(): void {
    this.#page.release?.();
  }

  protected readBatch(at: Uint8Array): void {
    this.at = this.scanBatch(at, this.high);
    this.heldBytes = CHOSEN_BYTES * this.#chosen.length;
  }

  protected take(head: HeadEntry): boolean {
    const record = this.view.versionAt(head, this.revision);
    if (record === null) return false;
    const { filter, orderBy } = this.#options;
    if (filter?.(record) !== false)
      this.#chosen.push({
        main: record.modRevision,
        sub: record.sub,
        rank: orderBy?.(record, this.counted) ?? 0,
      });
    return true;
  }

  *#sortAndCopy(): Steps<void> {
    const { orderBy, limit } = this.#options;
    if (orderBy !== undefined) this.#chosen = yield* sortInSteps(this.#chosen, (a, b) => a.rank - b.rank);
    for (const { main, sub } of this.#chosen) {
      const { bytes, start, end } = this.view.records.frame(main, sub);
      readRecordHeader(bytes, start, header);
      this.#page.record(bytes, header.keyValueStart, end);
      this.heldBytes += end - header.keyValueStart;
      if (++this.taken === limit || this.taken === this.#chosen.length) return;
      if (this.taken % LOOKUPS_PER_CHECK === 0 || this.heldBytes >= this.roomBytes) yield;
    }
  }

  protected result(count: number): Selection {
    const { bytes, release } = this.#page;
    const more = this.taken < this.#chosen.length;
    return {
      chunks: this.#page.finish(),
      release,
      bytes,
      records: this.taken,
      more,
      count,
      revision: this.now,
    };
  }
}

/**
 * A range read at a fixed revision, in time slices. Most reads finish in the first slice.
 *
 * The count ignores the limit. It comes from the index for the current revision. For a past one, see
 * `past-count.ts`.
 */

import type { HeadEntry } from '../format/head-entry.ts';
import type { Entry } from '../lsm/block.ts';
import { heldBytesOf, recordWithoutValue, type StoredRecord } from '../records/stored-record.ts';
import type { RangeOptions, RangeResult } from '../types.ts';
import type { PageCounts } from './page-counts.ts';
import { RangeScan } from './range-scan.ts';
import { RankedRead } from './ranked-read.ts';
import type { ReadView } from './view.ts';

/** @param pages null inside a transaction, whose state may still change or be rolled back */
export function beginRange(
  view: ReadView,
  options: RangeOptions,
  pages: PageCounts | null,
): RangeScan<RangeResult> {
  const isRanked = options.rankBy !== undefined && options.limit > 0 && options.countOnly !== true;
  return isRanked ? new RankedRead(view, options) : new RangeRead(view, options, pages);
}

/**
 * Reads a whole range without yielding. A single key, which most requests ask for, needs no scan.
 * @throws CompactedError, FutureRevisionError
 */
export function readAtOnce(view: ReadView, options: RangeOptions, pages: PageCounts | null): RangeResult {
  if (options.end !== null) return beginRange(view, options, pages).step(() => 0, 1)!;
  const revision = options.revision <= 0 ? view.revision : options.revision;
  view.checkReadable(revision);
  const record = view.get(options.key, revision);
  const isLeftOut = record === null || options.countOnly === true || options.filter?.(record) === false;
  const records = isLeftOut ? [] : [project(options.key, record, options)];
  return { records, count: record === null ? 0 : 1, revision: view.revision };
}

function project(key: Uint8Array, record: StoredRecord, { keysOnly }: RangeOptions): StoredRecord {
  return keysOnly === true ? recordWithoutValue(key, record) : record;
}

class RangeRead extends RangeScan<RangeResult> {
  readonly #options: RangeOptions;
  readonly #pages: PageCounts | null;
  readonly #records: StoredRecord[] = [];

  constructor(view: ReadView, options: RangeOptions, pages: PageCounts | null) {
    super(view, options);
    this.#options = options;
    this.#pages = pages;
    if (options.countOnly === true) this.limit = 0;
    if (this.at === null) return;
    if (this.revision === this.now) this.knownCount = view.heads.count(this.low, this.high);
    else this.countFrom(pages?.find(this.revision, this.low, this.high) ?? null);
  }

  protected readBatch(at: Uint8Array): void {
    this.at = this.scanBatch(at, this.high);
  }

  protected take(head: HeadEntry, entry: Entry): boolean {
    const { filter, keysOnly = false } = this.#options;
    // A value that is left out would stay in memory, in a slab that it shares with those that are taken.
    const record = this.view.versionAt(head, this.revision, !keysOnly && filter === undefined);
    if (record === null) return false;
    if (filter?.(record) === false) return true;
    const kept = keysOnly ? recordWithoutValue(entry.borrowKey(), record) : record.load();
    this.heldBytes += heldBytesOf(kept);
    this.taken = this.#records.push(kept);
    return true;
  }

  protected result(count: number): RangeResult {
    const left = count - this.taken;
    const result = { records: this.#records, count, revision: this.now };
    if (this.#options.filter !== undefined) return { ...result, scannedBytes: this.scannedBytes };
    if (left > 0) {
      // A caller that reads one extra key to detect further pages starts the next page at that key.
      for (const [extra, { key }] of this.#records.slice(-2).reverse().entries())
        this.#pages?.remember(this.revision, key, this.high, left + extra);
    }
    return result;
  }
}

/**
 * A range read at a fixed revision, in time slices. Most reads finish in the first slice.
 *
 * The count ignores the limit. It comes from the index for the current revision. For a past revision
 * every key has to be visited, unless an earlier page left the count in `PageCounts`.
 */

import type { RangeOptions, RangeResult } from '../types.ts';
import type { PageCounts } from './page-counts.ts';
import { BATCH_BYTES, RangeScan } from './range-scan.ts';
import { recordWithoutValue, type StoredRecord } from './stored-record.ts';
import type { ReadView } from './view.ts';

/**
 * Reads a whole range without yielding. A single key, which most requests ask for, needs no scan.
 * @throws CompactedError, FutureRevisionError
 */
export function readAtOnce(view: ReadView, options: RangeOptions, pages: PageCounts | null): RangeResult {
  if (options.end !== null) return new RangeRead(view, options, pages).step(() => 0, 1)!;
  const revision = options.revision <= 0 ? view.revision : options.revision;
  view.checkReadable(revision);
  const record = view.get(options.key, revision);
  const records =
    record === null || options.countOnly === true ? [] : [project(options.key, record, options)];
  return { records, count: record === null ? 0 : 1, revision: view.revision };
}

function project(key: Uint8Array, record: StoredRecord, { keysOnly }: RangeOptions): StoredRecord {
  return keysOnly === true ? recordWithoutValue(key, record) : record;
}

export class RangeRead extends RangeScan<RangeResult> {
  readonly #options: RangeOptions;
  readonly #pages: PageCounts | null;
  readonly #records: StoredRecord[] = [];
  /** The key before `lastKey`. */
  #keyBefore: Uint8Array | null = null;

  /** @param pages null inside a transaction, whose state may still change or be rolled back */
  constructor(view: ReadView, options: RangeOptions, pages: PageCounts | null = view.pages) {
    super(view, options);
    this.#options = options;
    this.#pages = pages;
    if (options.countOnly === true) this.limit = 0;
    if (this.at === null) return;
    if (this.revision === this.now) this.knownCount = view.heads.count(this.low, this.high);
    else this.countFrom(pages?.find(this.revision, this.low, this.high) ?? null);
  }

  protected readBatch(at: Uint8Array): void {
    const { items, next } = this.scanHeads(at, this.high);
    this.at = next;
    let batchBytes = 0;
    for (const { key, head } of items) {
      if (batchBytes >= BATCH_BYTES) {
        this.at = key;
        return;
      }
      const full = this.taken >= this.limit;
      if (full && this.knownCount !== -1) return;
      const record = this.view.versionAt(head, this.revision);
      if (record === null) continue;
      this.counted++;
      if (full) continue;
      this.#keyBefore = this.lastKey;
      this.lastKey = key;
      const projected = project(key, record, this.#options);
      // This also loads the lazy bytes, which is required because the result may be used in a later turn.
      batchBytes += projected.encoded.length;
      this.taken = this.#records.push(projected);
    }
  }

  protected result(count: number): RangeResult {
    const left = count - this.taken;
    if (left > 0 && this.lastKey !== null && this.taken === this.limit) {
      this.#pages?.remember(this.revision, this.lastKey, this.high, left);
      // A caller that reads one extra key to detect further pages starts the next page at that key.
      if (this.#keyBefore !== null)
        this.#pages?.remember(this.revision, this.#keyBefore, this.high, left + 1);
    }
    return { records: this.#records, count, revision: this.now };
  }
}

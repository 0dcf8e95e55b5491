/**
 * The state and the loop shared by both kinds of range read: records (`RangeRead`) and bytes (`PageRead`).
 */
import { isEmptyRange, successor } from '../bytes.ts';
import { CompactedError, type KeyRange, type PageOptions } from '../types.ts';
import type { HeadScan } from './heads.ts';
import type { Remainder } from './page-counts.ts';
import type { ReadView } from './view.ts';

/** Keys and value bytes read between clock checks. */
const BATCH_KEYS = 128;
export const BATCH_BYTES = 1 << 20;

const NO_HEADS: HeadScan = { items: [], next: null };

/** The exclusive upper bound of a request's range, or null if it has none. */
export function upperBound({ key, end }: KeyRange): Uint8Array | null {
  if (end === null) return successor(key);
  return end.length === 1 && end[0] === 0 ? null : end;
}

export abstract class RangeScan<T> {
  protected readonly view: ReadView;
  /** Store revision when the read began. */
  protected readonly now: number;
  protected readonly revision: number;
  protected readonly low: Uint8Array;
  protected readonly high: Uint8Array | null;
  protected limit: number;
  /** Records in the result so far. */
  protected taken = 0;
  /** Number of keys in the range, or -1 if the scan has to count them in `counted`. */
  protected knownCount = -1;
  protected counted = 0;
  protected lastKey: Uint8Array | null = null;
  /** Where the scan resumes; null at the end. */
  protected at: Uint8Array | null;
  /** What an earlier page has counted. Its start is moved up to `low`, which gives `knownCount`. */
  #earlier: Remainder | null = null;
  #leastBatchKeys = 1;

  /** @throws CompactedError, FutureRevisionError */
  constructor(view: ReadView, options: PageOptions) {
    this.view = view;
    this.now = view.revision;
    this.revision = options.revision <= 0 ? view.revision : options.revision;
    view.checkReadable(this.revision);
    this.low = options.key;
    this.high = upperBound(options);
    this.at = isEmptyRange(this.low, this.high) ? null : this.low;
    this.limit = options.limit > 0 ? options.limit : Number.MAX_SAFE_INTEGER;
  }

  /**
   * Reads until `deadlineMs`. Returns null if there is more to do. Throws if compaction overtook the read.
   */
  step(clockMs: () => number, deadlineMs: number): T | null {
    if (this.revision < this.view.compactRevision) throw new CompactedError('a compaction passed the read');
    while (this.#earlier !== null) {
      this.#countTowardsLow(this.#earlier);
      if (this.#earlier !== null && clockMs() >= deadlineMs) return null;
    }
    while (!this.isComplete) {
      this.readBatch(this.at!);
      if (!this.isComplete && clockMs() >= deadlineMs) return null;
    }
    return this.result(this.knownCount === -1 ? this.counted : this.knownCount);
  }

  protected get isComplete(): boolean {
    return (
      this.at === null || (this.knownCount !== -1 && this.taken >= Math.min(this.limit, this.knownCount))
    );
  }

  /** Derives the count from an earlier page's, unless more keys lie in between than in the range itself. */
  protected countFrom(earlier: Remainder | null): void {
    if (earlier === null) return;
    const { heads } = this.view;
    const between = heads.count(earlier.low, this.low);
    if (between === 0 || between < heads.count(this.low, this.high)) this.#earlier = earlier;
  }

  #countTowardsLow({ low, left }: Remainder): void {
    const { items, next } = isEmptyRange(low, this.low) ? NO_HEADS : this.#scan(low, this.low, BATCH_KEYS);
    const passed = items.filter(({ head }) => this.view.existsAt(head, this.revision)).length;
    this.#earlier = next === null ? null : { low: next, left: left - passed };
    if (next === null) this.knownCount = left - passed;
  }

  /** The next batch of heads. Deleted keys use up a batch too, so batches grow until the page is full. */
  protected scanHeads(at: Uint8Array, high: Uint8Array | null): HeadScan {
    const missing = this.knownCount === -1 ? BATCH_KEYS : this.limit - this.taken;
    const max = Math.min(BATCH_KEYS, Math.max(missing, this.#leastBatchKeys));
    this.#leastBatchKeys = Math.min(BATCH_KEYS, 2 * this.#leastBatchKeys);
    return this.#scan(at, high, max);
  }

  /** A read of the past needs deleted keys too. */
  #scan(low: Uint8Array, high: Uint8Array | null, max: number): HeadScan {
    return this.view.heads.scan(low, high, this.revision !== this.view.revision, max);
  }

  protected abstract readBatch(at: Uint8Array): void;
  protected abstract result(count: number): T;
}

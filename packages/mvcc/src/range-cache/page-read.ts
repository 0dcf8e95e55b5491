/**
 * A range read that produces response bytes directly, without an object per record.
 *
 * It proceeds span by span (`range-cache.ts`). A cached span contributes a view of its bytes; any other span,
 * or one that changed after the read's revision, is read key by key.
 */

import { compareBytes, EMPTY, equalBytes } from '../bytes.ts';
import { BATCH_BYTES, RangeScan } from '../read/range-scan.ts';
import type { ReadView } from '../read/view.ts';
import type { PageOptions, RangePage } from '../types.ts';
import { encodeRange } from './encode-range.ts';
import type { EncodedRange } from './encoded-range.ts';
import { PageBuilder } from './page-builder.ts';

/** Each takes a fraction of a microsecond, which is not worth a look at the clock. */
const CACHED_SPANS_PER_BATCH = 32;

export class PageRead extends RangeScan<RangePage> {
  readonly #page = new PageBuilder();
  #batchBytes = 0;
  /** Where the scan probably goes on. Spans may be split or merged between two slices. */
  #nextSpan = 0;
  /**
   * The last record taken, if it was cached. Reading a key is a cache miss, so only the final one is read.
   */
  #lastRange: EncodedRange | null = null;
  #lastRecord = 0;

  constructor(view: ReadView, options: PageOptions) {
    super(view, options);
    // Without a limit, the scan visits and counts every key anyway.
    if (options.limit > 0 && this.at !== null) this.#findCount(options.revision);
  }

  /** @param asked the revision of the request */
  #findCount(asked: number): void {
    const { rangeCache } = this.view;
    const earlier = asked > 0 ? this.view.pages.find(this.revision, this.low, this.high) : null;
    if (earlier !== null && equalBytes(earlier.low, this.low)) this.knownCount = earlier.left;
    else if (this.revision === this.now || rangeCache.unchangedSince(this.revision, this.low, this.high)) {
      this.knownCount = this.view.heads.count(this.low, this.high);
    } else this.countFrom(earlier);
  }

  protected readBatch(): void {
    for (let spans = 0; spans < CACHED_SPANS_PER_BATCH && !this.isComplete; spans++) {
      if (!this.#readSpan(this.at!)) return;
    }
  }

  /** Reads from `at` to the end of its span, or one batch of that. Returns whether it was cached already. */
  #readSpan(at: Uint8Array): boolean {
    const { rangeCache } = this.view;
    let index = rangeCache.startsAt(this.#nextSpan, at) ? this.#nextSpan : rangeCache.find(at);
    // Split even if the span has changed, so that writes elsewhere in it do not keep the next list out too.
    if (!rangeCache.span(index).cacheable) index = this.#split(index, at);
    // The cache only applies if the span has not changed since the read's revision.
    if (rangeCache.span(index).changedAt <= this.revision || this.revision === this.view.revision) {
      const span = rangeCache.span(index);
      if (rangeCache.recordRead(span)) {
        const made = encodeRange(this.view, rangeCache.from(index), rangeCache.to(index), rangeCache.maxKeys);
        rangeCache.store(index, made.encoded, made.end);
        // The span was split and may now end before `at`.
        if (made.end !== null && compareBytes(made.end, at) <= 0) return false;
        this.#readCached(made.encoded, at, index);
        return false;
      }
      if (span.encoded !== null) {
        this.#readCached(span.encoded, at, index);
        return true;
      }
    }
    this.#copy(at, this.#least(rangeCache.to(index)));
    return false;
  }

  #split(index: number, at: Uint8Array): number {
    const { rangeCache } = this.view;
    const { low, high } = this.view.heads.around(at);
    rangeCache.split(index, low ?? EMPTY, high);
    return rangeCache.find(at);
  }

  #least(to: Uint8Array | null): Uint8Array | null {
    if (to === null) return this.high;
    return this.high === null || compareBytes(to, this.high) < 0 ? to : this.high;
  }

  #readCached(encoded: EncodedRange, at: Uint8Array, index: number): void {
    const { rangeCache } = this.view;
    const to = rangeCache.to(index);
    this.#nextSpan = index + 1;
    const goesOn = to !== null && (this.high === null || compareBytes(to, this.high) < 0);
    const first = rangeCache.startsAt(index, at) ? 0 : encoded.lowerBound(at);
    const end = goesOn || this.high === null ? encoded.count : encoded.lowerBound(this.high);
    const taken = Math.min(end - first, this.limit - this.taken);
    if (taken > 0) {
      this.#page.share(encoded.slice(first, first + taken));
      this.taken += taken;
      this.#lastRange = encoded;
      this.#lastRecord = first + taken - 1;
    }
    this.counted += end - first;
    this.at = goesOn ? to : null;
  }

  /** Reads one batch of `[at, high)` from the store. */
  #copy(at: Uint8Array, high: Uint8Array | null): void {
    const { items, next } = this.scanHeads(at, high);
    this.#batchBytes = 0;
    for (const { key, head } of items) {
      if (this.#batchBytes >= BATCH_BYTES) {
        this.at = key;
        return;
      }
      if (this.taken >= this.limit) {
        if (this.knownCount !== -1) return;
        if (this.view.existsAt(head, this.revision)) this.counted++;
        continue;
      }
      if (!this.view.peekVersion(head, this.revision, this.#take)) continue;
      this.counted++;
      this.taken++;
      this.lastKey = key;
      this.#lastRange = null;
    }
    // Continue with the next span, unless this was the end of the range.
    this.at = next ?? (high === this.high ? null : high);
  }

  readonly #take = (bytes: Uint8Array, start: number, end: number): void => {
    this.#batchBytes += this.#page.record(bytes, start, end);
  };

  protected result(count: number): RangePage {
    const left = count - this.taken;
    if (left > 0 && this.taken > 0) {
      const lastKey = this.#lastRange?.key(this.#lastRecord) ?? this.lastKey!;
      this.view.pages.remember(this.revision, lastKey, this.high, left);
    }
    const { bytes } = this.#page;
    return {
      chunks: this.#page.finish(),
      bytes,
      records: this.taken,
      count,
      revision: this.now,
    };
  }
}

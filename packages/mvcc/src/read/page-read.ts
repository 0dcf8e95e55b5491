/**
 * A range read that produces response bytes directly, without an object per record.
 *
 * It proceeds span by span (`range-cache.ts`). A cached span contributes a view of its bytes; any other span,
 * or one whose entry is newer than the read's revision, is read key by key. Keys without values come from the
 * index alone.
 */

import { compareBytes, EMPTY, equalBytes } from '../bytes.ts';
import type { HeadEntry } from '../format/head-entry.ts';
import type { Entry } from '../lsm/block.ts';
import type { EncodedRange } from '../range-cache/encoded-range.ts';
import { PageBuilder } from '../range-cache/page-builder.ts';
import { type Span, WIDE_FACTOR } from '../range-cache/range-cache.ts';
import { retainCopy } from '../records/retain.ts';
import type { PageOptions, RangePage } from '../types.ts';
import { encodeRange } from './encode-range.ts';
import { RangeScan } from './range-scan.ts';
import type { ReadView } from './view.ts';

/** Each takes a fraction of a microsecond, which is not worth a look at the clock. */
const CACHED_SPANS_PER_BATCH = 32;
/** A read counts as a list once it has taken this share of a full entry's keys. */
const LIST_SHARE = 0.25;

export class PageRead extends RangeScan<RangePage> {
  readonly #page = new PageBuilder(this.view.rangeCache.pool);
  readonly #keysOnly: boolean;
  /** Where the scan probably goes on. Spans may be split or merged between two slices. */
  #nextSpan = 0;
  #lastSpan: Span | null = null;
  /** That of the record which reached the limit. */
  #lastKey: Uint8Array | null = null;

  constructor(view: ReadView, options: PageOptions) {
    super(view, options);
    this.#keysOnly = options.keysOnly === true;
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

  protected readBatch(at: Uint8Array): void {
    if (this.#keysOnly) this.#copy(at, this.high);
    else this.#readSpans();
    this.heldBytes = this.#page.bytes - this.sharedBytes;
  }

  discard(): void {
    this.#page.release?.();
  }

  #readSpans(): void {
    for (let spans = 0; spans < CACHED_SPANS_PER_BATCH && !this.isComplete; spans++) {
      const before = this.#page.bytes;
      if (!this.#readSpan(this.at!)) return;
      this.sharedBytes += this.#page.bytes - before;
    }
  }

  /** Reads from `at` to the end of its span, or one batch of that. Returns whether it was cached already. */
  #readSpan(at: Uint8Array): boolean {
    const { rangeCache } = this.view;
    let index = rangeCache.startsAt(this.#nextSpan, at) ? this.#nextSpan : rangeCache.find(at);
    // Split even if the span has changed, so that writes elsewhere in it do not keep the next list out too.
    if (!rangeCache.span(index).cacheable) index = this.#split(index, at);
    const span = rangeCache.span(index);
    const cached = span.encoded;
    // A large span takes several batches, which must not count as several reads. Beyond the limit, keys
    // are only counted, which is no reason to load their values.
    const isRead = span !== this.#lastSpan && this.taken < this.limit;
    if (isRead && rangeCache.recordRead(span) && !this.#encode(index, at)) return false;
    this.#lastSpan = span;
    const encoded = rangeCache.entryAt(span, this.revision, this.view.records);
    const { counted } = this;
    if (encoded === null) this.#copy(at, this.#least(rangeCache.to(index)));
    else this.#readCached(encoded, at, index);
    rangeCache.recordLength(span, this.counted, this.#page.bytes);
    if (this.taken >= LIST_SHARE * rangeCache.maxKeys) rangeCache.recordList(span);
    if (this.counted === counted && this.#hasPassedWhole(index, at)) rangeCache.recordEmpty(index);
    return encoded !== null && encoded === cached;
  }

  /** Whether the step from `at` has covered the span as it is now. */
  #hasPassedWhole(index: number, at: Uint8Array): boolean {
    const { rangeCache } = this.view;
    return (
      this.revision >= rangeCache.span(index).changedAt &&
      rangeCache.startsAt(index, at) &&
      this.at !== null &&
      rangeCache.startsAt(index + 1, this.at)
    );
  }

  /** Caches a span, which may split it. Returns whether it still holds `at`. */
  #encode(index: number, at: Uint8Array): boolean {
    const { view } = this;
    const cache = view.rangeCache;
    const { changedAt, isWide, isWritten } = cache.span(index);
    const isForPast = this.revision < changedAt;
    const maxKeys = isWide && !isWritten && !isForPast ? WIDE_FACTOR * cache.maxKeys : cache.maxKeys;
    // The records may have to come from the disk.
    const isEnough = (keys: number): boolean =>
      keys === maxKeys || (keys > 0 && keys % cache.maxKeys === 0 && this.isOverdue);
    const { encoded, end, since } = encodeRange(
      view,
      cache.from(index),
      cache.to(index),
      isEnough,
      isForPast,
    );
    cache.store(index, encoded, end, since);
    return end === null || compareBytes(at, end) < 0;
  }

  #split(index: number, at: Uint8Array): number {
    const { rangeCache, heads } = this.view;
    const isWide = !rangeCache.span(index).isWritten && this.#isLong();
    const { low, high } = heads.around(at, isWide);
    rangeCache.split(index, low ?? EMPTY, high, isWide);
    const found = rangeCache.find(at);
    rangeCache.span(found).keys = heads.count(rangeCache.from(found), rangeCache.to(found));
    return found;
  }

  /**
   * Whether it fills a usual entry. Small pages do not count: one list would read a wide span several times.
   */
  #isLong(): boolean {
    const { rangeCache, heads } = this.view;
    const { maxKeys } = rangeCache;
    if (this.limit < WIDE_FACTOR * maxKeys) return false;
    return this.taken >= maxKeys || heads.count(this.low, this.high) >= maxKeys;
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
      if (this.taken === this.limit) this.#lastKey = encoded.key(first + taken - 1);
    }
    this.counted += end - first;
    this.at = goesOn ? to : null;
  }

  /** Reads one batch of `[at, high)` from the store. */
  #copy(at: Uint8Array, high: Uint8Array | null): void {
    // Continue with the next span, unless this was the end of the range.
    this.at = this.scanBatch(at, high) ?? (high === this.high ? null : high);
  }

  protected take(head: HeadEntry, entry: Entry): boolean {
    if (this.#keysOnly) {
      const record = this.view.versionAt(head, this.revision);
      if (record === null) return false;
      this.#page.recordWithoutValue(entry.borrowKey(), record);
    } else if (!this.view.peekVersion(head, this.revision, this.#append)) return false;
    if (++this.taken === this.limit) this.#lastKey = retainCopy(entry.borrowKey());
    return true;
  }

  readonly #append = (bytes: Uint8Array, start: number, end: number): void => {
    this.#page.record(bytes, start, end);
  };

  protected result(count: number): RangePage {
    const left = count - this.taken;
    const lastKey = left > 0 ? this.#lastKey : null;
    if (lastKey !== null) this.view.pages.remember(this.revision, lastKey, this.high, left);
    const { bytes } = this.#page;
    return {
      chunks: this.#page.finish(),
      release: this.#page.release,
      bytes,
      records: this.taken,
      lastKey,
      count,
      revision: this.now,
    };
  }
}

/**
 * Caches frequently read key ranges in wire format.
 *
 *   span       0           1            2
 *   from       ""          "/pods/m"    "/pods/x"
 *   changedAt  1           840          1
 *   encoded    -           -            64 records, 18 KB
 *
 * The key space starts as one span, and reads split it on demand at boundaries taken from in-memory indexes
 * (`ReadView.around`). Flushes do not affect the cache.
 *
 * - An entry holds its span from `encodedAt` until the first of its `changes`. A write joins those or drops
 *   the entry, before any read can see the write.
 * - A span is unchanged at every revision from `changedAt` on.
 * - A span is cached after `READS_BEFORE_CACHING` reads. A write resets the count, so write-heavy spans never
 *   are, unless it is one of the first few after a list: patching costs the next list less than a miss.
 * - A short read counts as a fraction of one, so that an entry is built only after the misses have cost
 *   about as much.
 * - Large entries suit long reads, and small ones writes. So a long read makes a span *wide*, unless writes
 *   have been seen there. The first write divides its entry for good.
 * - A queue leaves a trail of empty spans, which are merged once reads have wasted enough time on them.
 * - Eviction is roughly LRU, but a new entry is admitted only if it has over twice the reads of the one it
 *   would evict, or `LEAD_READS` since that one's last. Spans that are read equally often would otherwise
 *   keep replacing each other.
 */

import { assert } from '../assert.ts';
import { compareBytes } from '../bytes.ts';
import type { Records } from '../records/records.ts';
import type { EncodedRange } from './encoded-range.ts';
import { type Change, divideRange, MAX_ENTRY_BYTES, patchRange } from './entries.ts';
import { type LruLinks, LruList } from './lru-list.ts';
import { PagePool } from './page-pool.ts';
import { SpanBounds } from './span-bounds.ts';

/** The weight of a read that costs half as much as building the span's entry, or more. */
const FULL_WEIGHT = 32;
/** Finding the start of a range costs as much as reading this many keys. */
const SEEK_KEYS = 4;
const READS_BEFORE_CACHING = 3;
const MAX_READS = 1 << 10;
/** Each span costs about 200 bytes, and every put searches the list. */
const MAX_SPANS = 1 << 14;
/** A span also keeps its first key, which may be long, and deleted by now. */
const MAX_BOUND_BYTES = 8 << 20;
/** After this many writes without a range read, uncached spans are merged to make that search short. */
const MERGE_AFTER_WRITES = 1 << 14;
/** Merging costs about as much as so many visits of each span. */
const MERGE_COST = 16;
/** So many reads of one span, and none of another, hardly ever happen by chance. */
const LEAD_READS = 16;
/** The writes that a span tolerates after a list. */
const MAX_CHANGES = 32;
/** A patch copies the whole entry, which short reads do not repay. So it counts as this many writes. */
const PATCH_COST = 8;
/** The entry of a wide span may have this many times the usual keys. */
export const WIDE_FACTOR = 8;

export interface Span extends LruLinks<Span> {
  /** Whether a read chose the bounds of this span. Otherwise it is a gap between such spans. */
  cacheable: boolean;
  /** Whether its bounds, or its entry, take in more than `maxKeys` keys. */
  isWide: boolean;
  /** Whether a write has hit it, or a span that it came from, while that was cacheable. */
  isWritten: boolean;
  changedAt: number;
  /** Its `changedAt` when a read last found no key in it. Only a hint. */
  emptyAt: number;
  /** The total weight of its recent reads. */
  reads: number;
  /** The cache's clock at its last read. */
  readAt: number;
  /** The weight of its reads from `leadsSince` on, while the entry that it would evict had none. */
  lead: number;
  leadsSince: number;
  /** The weight of its last read. It stands for the next one, whose length is not known in advance. */
  readWeight: number;
  /** How many keys it had when it was cut out or cached, which tells what an entry would cost. */
  keys: number;
  /** How many more writes leave `reads` and `encoded` in place. */
  tolerance: number;
  encoded: EncodedRange | null;
  encodedAt: number;
  /** What `encoded` lacks, oldest first. Null if it is current. */
  changes: Change[] | null;
}

/** A gap that inherits what is known about writes and the length of reads. */
function newSpan(
  { changedAt, isWritten, readWeight }: Pick<Span, 'changedAt' | 'isWritten' | 'readWeight'>,
  reads = 0,
): Span {
  return {
    cacheable: false,
    isWide: false,
    isWritten,
    changedAt,
    emptyAt: -1,
    reads,
    readAt: 0,
    lead: 0,
    leadsSince: 0,
    readWeight,
    keys: 0,
    tolerance: 0,
    encoded: null,
    encodedAt: 0,
    changes: null,
    older: null,
    newer: null,
    isReferenced: false,
  };
}

const isEmpty = (span: Span): boolean => span.emptyAt === span.changedAt;
const isUncached = (span: Span): boolean => span.encoded === null;

export class RangeCache {
  /** Maximum keys per entry, except in wide spans. */
  readonly maxKeys: number;
  readonly pool = new PagePool();
  readonly #maxBytes: number;
  #bounds = new SpanBounds();
  #spans: Span[];
  /** The cached spans. */
  readonly #lru = new LruList<Span>();
  #bytes = 0;
  /** Counts reads. */
  #clock = 0;
  #writesSinceRead = 0;
  /** Visits of an empty span after another. */
  #wastedVisits = 0;

  /** @param revision the store's current revision; earlier changes are unknown */
  constructor(maxBytes: number, maxKeys: number, revision: number) {
    this.maxKeys = maxKeys;
    this.#maxBytes = maxBytes;
    this.#spans = [newSpan({ changedAt: revision, isWritten: false, readWeight: FULL_WEIGHT })];
  }

  /** Memory used by all entries. */
  get bytes(): number {
    return this.#bytes;
  }

  get count(): number {
    return this.#lru.size;
  }

  get spanCount(): number {
    return this.#spans.length;
  }

  /** Index of the span that holds `key`. */
  find(key: Uint8Array): number {
    return this.#bounds.find(key);
  }

  /** Whether `key` is the very array that `to(index - 1)` returns, which spares a scan the search. */
  startsAt(index: number, key: Uint8Array): boolean {
    return this.#bounds.from[index] === key;
  }

  from(index: number): Uint8Array {
    return this.#bounds.from[index]!;
  }

  /** The span's exclusive end, or null if it is unbounded. */
  to(index: number): Uint8Array | null {
    return this.#bounds.from[index + 1] ?? null;
  }

  span(index: number): Span {
    return this.#spans[index]!;
  }

  /** Whether `[low, high)` is unchanged since `revision`. */
  unchangedSince(revision: number, low: Uint8Array, high: Uint8Array | null): boolean {
    for (let i = this.find(low); i < this.#spans.length; i++) {
      if (high !== null && compareBytes(this.from(i), high) >= 0) break;
      if (this.#spans[i]!.changedAt > revision) return false;
    }
    return true;
  }

  /** Notes a write. If its transaction aborts, `reverted` must follow. */
  changed(key: Uint8Array, main: number, sub = 0): void {
    const index = this.find(key);
    let span = this.#spans[index]!;
    if (span.isWide && span.encoded !== null) {
      this.#divide(index);
      span = this.#spans[this.find(key)]!;
    }
    span.changedAt = main;
    span.isWritten ||= span.cacheable;
    if (span.tolerance > 0) {
      span.tolerance--;
      if (span.encoded !== null) {
        span.changes ??= [];
        span.changes.push({ main, sub });
      }
    } else this.#reset(span);
    if (++this.#writesSinceRead % MERGE_AFTER_WRITES === 0) this.#mergeUncached();
  }

  /** Notes many committed writes. `isChanged` tells whether one lies in `[low, high)`. */
  changedWhere(isChanged: (low: Uint8Array, high: Uint8Array | null) => boolean, main: number): void {
    for (const [index, span] of this.#spans.entries()) {
      if (!isChanged(this.from(index), this.to(index))) continue;
      span.changedAt = main;
      span.isWritten ||= span.cacheable;
      this.#reset(span);
    }
  }

  /** The revision of an aborted write will be used again, so no entry may refer to it. */
  reverted(key: Uint8Array): void {
    this.#reset(this.#spans[this.find(key)]!);
  }

  /** Notes that a read of many keys has visited the span. */
  recordList(span: Span): void {
    span.tolerance = MAX_CHANGES - (span.changes?.length ?? 0);
  }

  /** Notes how many keys and bytes a read has passed so far, this span included. */
  recordLength(span: Span, keys: number, bytes: number): void {
    const entryKeys = Math.min(span.keys, this.maxKeys);
    const share = (SEEK_KEYS + keys) / (SEEK_KEYS + entryKeys) + bytes / MAX_ENTRY_BYTES;
    span.readWeight = Math.ceil(FULL_WEIGHT * Math.min(1, 2 * share));
  }

  /** Notes that a read has found no key in the whole span. This may change the indexes of all spans. */
  recordEmpty(index: number): void {
    const span = this.#spans[index]!;
    span.emptyAt = span.changedAt;
    if (index === 0 || !isEmpty(this.#spans[index - 1]!)) return;
    if (++this.#wastedVisits < MERGE_COST * this.#spans.length) return;
    this.#wastedVisits = 0;
    // As a gap, it would be split again at the deleted keys that the index still has.
    this.#merge(isEmpty, { cacheable: true });
  }

  /** The span's records at `revision`, or null if the cache does not have them. Entries only move forward. */
  entryAt(span: Span, revision: number, records: Records): EncodedRange | null {
    const { encoded, changes } = span;
    if (encoded === null || revision < span.encodedAt) return null;
    if (changes === null || revision < changes[0]!.main) return encoded;
    const due = changes.filter(({ main }) => main <= revision);
    const patched = patchRange(encoded, due, records, this.maxKeys, this.pool);
    this.#drop(span);
    span.tolerance = Math.max(0, span.tolerance - PATCH_COST);
    if (patched !== null && this.#keep(span, patched, due.at(-1)!.main) && due.length < changes.length)
      span.changes = changes.slice(due.length);
    return patched;
  }

  /** Counts a read. Returns whether the span should be cached now. */
  recordRead(span: Span): boolean {
    this.#writesSinceRead = 0;
    span.readAt = ++this.#clock;
    if (span.reads < MAX_READS * FULL_WEIGHT) span.reads += span.readWeight;
    if (span.encoded !== null) {
      span.isReferenced = true;
      return false;
    }
    return span.reads >= READS_BEFORE_CACHING * FULL_WEIGHT && span.cacheable && this.#admits(span);
  }

  /** Makes the part of `[low, high)` inside the gap `index` a cacheable span, unless there are too many. */
  split(index: number, low: Uint8Array, high: Uint8Array | null, isWide = false): void {
    const span = this.#spans[index]!;
    if (this.#spans.length + 2 > MAX_SPANS || this.#bounds.bytes > MAX_BOUND_BYTES) {
      this.#mergeUncached();
      return;
    }
    const to = this.to(index);
    const end = high !== null && (to === null || compareBytes(high, to) < 0) ? high : to;
    let at = index;
    if (compareBytes(this.from(index), low) < 0) this.#insert(++at, low, newSpan(span));
    const middle = this.#spans[at]!;
    if (end !== null && end !== to) this.#insert(at + 1, end, newSpan(span, span.reads));
    middle.cacheable = true;
    middle.isWide = isWide;
    middle.reads = span.reads;
  }

  /**
   * Caches a span as it is now. If the entry covers it only up to `end`, the span is split there.
   * @param since a revision from which on the covered part is unchanged
   */
  store(index: number, encoded: EncodedRange, end: Uint8Array | null, since: number): void {
    const span = this.#spans[index]!;
    assert(span.encoded === null, 'a span has one encoded range');
    // Short reads have paid for one entry, and not for the rest of the span too.
    const reads = span.readWeight === FULL_WEIGHT ? span.reads : 0;
    if (end !== null) this.#insert(index + 1, end, newSpan(span, reads));
    span.changedAt = Math.min(span.changedAt, since);
    span.isWide = encoded.count > this.maxKeys;
    this.#keep(span, encoded, span.changedAt);
  }

  /** Replaces a wide span with spans of the usual size, which keep what it had cached. */
  #divide(index: number): void {
    const span = this.#spans[index]!;
    const { reads, tolerance, encodedAt } = span;
    const parts = divideRange(span.encoded!, this.maxKeys);
    this.#drop(span);
    span.isWide = false;
    span.isWritten = true;
    for (const [at, encoded] of parts.entries()) {
      if (at > 0) this.#insert(index + at, encoded.key(0), newSpan(span, reads));
      const part = this.#spans[index + at]!;
      part.cacheable = true;
      part.tolerance = tolerance;
      part.readAt = span.readAt;
      this.#keep(part, encoded, encodedAt);
    }
  }

  /** Returns false if the entry is too large. */
  #keep(span: Span, encoded: EncodedRange, encodedAt: number): boolean {
    if (encoded.size > this.#maxBytes) return false;
    while (this.#bytes + encoded.size > this.#maxBytes) this.#evict(this.#lru.findVictim()!);
    span.encoded = encoded;
    span.encodedAt = encodedAt;
    span.keys = encoded.count;
    this.#bytes += encoded.size;
    this.#lru.add(span);
    return true;
  }

  /** Evicts all entries. The spans stay. */
  clear(): void {
    this.pool.clear();
    while (this.#lru.size > 0) this.#drop(this.#lru.findVictim()!);
  }

  /** Whether there is room for the span, or it deserves to evict the LRU entry. */
  #admits(span: Span): boolean {
    if (this.#maxBytes === 0) return false;
    const usual = this.#lru.size === 0 ? 0 : this.#bytes / this.#lru.size;
    if (this.#bytes + usual <= this.#maxBytes) return true;
    const victim = this.#lru.findVictim()!;
    if (span.reads > 2 * victim.reads) return true;
    if (victim.readAt > span.leadsSince) {
      span.leadsSince = this.#clock;
      span.lead = 0;
    }
    span.lead += span.readWeight;
    return span.lead >= LEAD_READS * FULL_WEIGHT;
  }

  #reset(span: Span): void {
    span.reads = span.lead = 0;
    // So that the next read chooses closer bounds.
    if (span.isWide) span.cacheable = span.isWide = false;
    if (span.encoded !== null) this.#drop(span);
  }

  /** Its former reads would bring it back at the next one. */
  #evict(span: Span): void {
    span.reads = 0;
    this.#drop(span);
  }

  #drop(span: Span): void {
    this.#bytes -= span.encoded!.size;
    span.encoded = span.changes = null;
    span.lead = 0;
    this.#lru.delete(span);
  }

  #insert(index: number, from: Uint8Array, span: Span): void {
    this.#bounds.insert(index, from);
    this.#spans.splice(index, 0, span);
  }

  #mergeUncached(): void {
    this.#merge(isUncached, { cacheable: false });
    // Still too fragmented to be useful, so start over.
    if (this.#spans.length * 2 > MAX_SPANS || this.#bounds.bytes * 2 > MAX_BOUND_BYTES) {
      this.#merge(() => true, { cacheable: false });
      this.#spans[0]!.isWritten = true;
    }
  }

  /** Makes one uncached span of each run of chosen ones. */
  #merge(isChosen: (span: Span) => boolean, { cacheable }: Pick<Span, 'cacheable'>): void {
    const chosen = this.#spans.map(isChosen);
    const bounds = new SpanBounds();
    const spans: Span[] = [];
    for (const [i, span] of this.#spans.entries()) {
      if (i === 0 || !chosen[i - 1] || !chosen[i]) {
        if (i > 0) bounds.insert(spans.length, this.from(i));
        spans.push(span);
        continue;
      }
      const last = spans.at(-1)!;
      this.#reset(span);
      this.#reset(last);
      last.changedAt = Math.max(last.changedAt, span.changedAt);
      last.isWritten ||= span.isWritten;
      last.cacheable = cacheable;
    }
    this.#bounds = bounds;
    this.#spans = spans;
  }
}

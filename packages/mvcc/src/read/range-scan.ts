/** The state and the loop shared by `RangeRead`, `RankedRead` and `PageRead`. */
import { SMALL_BYTES } from '@quorate/runtime';
import { isEmptyRange, successor } from '../bytes.ts';
import type { HeadEntry } from '../format/head-entry.ts';
import type { Entry } from '../lsm/block.ts';
import type { Steps } from '../steps.ts';
import { type KeyRange, type PageOptions, ReadTooLargeError } from '../types.ts';
import type { HistoryRead } from './history-pins.ts';
import type { Remainder } from './page-counts.ts';
import { countPast, type PastCount } from './past-count.ts';
import type { ReadView } from './view.ts';

/** The work between clock checks, in bytes of records. Finding a head or a record counts as bytes too. */
const BATCH_COST = 1 << 20;
const HEAD_COST = 2 << 10;
const LOOKUP_COST = 6 << 10;
/** A record that is not in the page cache takes a thousand times as long, so an overdue batch ends early. */
export const LOOKUPS_PER_CHECK = 8;
export const OVERDUE_MS = 10;
/** A result that exceeds its guess by this factor is guessed at again. */
const OUTGROWN = 1.25;

/** The exclusive upper bound of a request's range, or null if it has none. */
export function upperBound({ key, end }: KeyRange): Uint8Array | null {
  if (end === null) return successor(key);
  return end.length === 1 && end[0] === 0 ? null : end;
}

export abstract class RangeScan<T> implements HistoryRead<T> {
  /** The memory of the result so far. */
  heldBytes = 0;
  /** What it has of the cache besides. That counts towards its size, but takes no further memory. */
  protected sharedBytes = 0;
  readonly #maxBytes: number | undefined;
  readonly #onLarge: PageOptions['onLarge'];
  /** The size at which `onLarge` is called next. */
  #largeBytes = Number.POSITIVE_INFINITY;
  #defersOnLarge: boolean;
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
  /** Where the scan resumes; null at the end. */
  protected at: Uint8Array | null;
  /** Runs before the scan, and gives `knownCount`. */
  #pastCount: PastCount | null = null;
  /** Completes the result. Records stay in the log while the revision is pinned. */
  protected afterScan: Steps<void> | null = null;
  protected scannedBytes = 0;
  /** The keys that the range has at present, once `expectedBytes` has asked. */
  #presentCount: number | undefined;
  #clockMs!: () => number;
  #overdueMs = Number.POSITIVE_INFINITY;

  /** @throws CompactedError, FutureRevisionError */
  constructor(view: ReadView, options: PageOptions) {
    this.#maxBytes = options.maxBytes;
    this.#onLarge = options.onLarge;
    this.#defersOnLarge = options.defersOnLarge === true;
    if (this.#onLarge !== undefined && !this.#defersOnLarge) this.#largeBytes = SMALL_BYTES;
    this.view = view;
    this.now = view.revision;
    this.revision = options.revision <= 0 ? view.revision : options.revision;
    view.checkReadable(this.revision);
    this.low = options.key;
    this.high = upperBound(options);
    this.at = isEmptyRange(this.low, this.high) ? null : this.low;
    this.limit = options.limit > 0 ? options.limit : Number.MAX_SAFE_INTEGER;
  }

  get oldestRevision(): number {
    return this.revision;
  }

  /** See `SlicedWork.step`. Throws if the read is too large. */
  step(clockMs: () => number, deadlineMs: number): T | null {
    const result = this.#advance(clockMs, deadlineMs);
    if (result === null && this.#defersOnLarge) {
      this.#defersOnLarge = false;
      this.#largeBytes = SMALL_BYTES;
      this.checkSize();
    }
    return result;
  }

  #advance(clockMs: () => number, deadlineMs: number): T | null {
    while (this.#pastCount !== null) {
      const { done, value } = this.#pastCount.next();
      if (done) {
        this.knownCount = value;
        this.#pastCount = null;
      } else if (clockMs() >= deadlineMs) return null;
    }
    this.#clockMs = clockMs;
    this.#overdueMs = deadlineMs + OVERDUE_MS;
    while (!this.isComplete) {
      this.readBatch(this.at!);
      this.checkSize();
      if (!this.isComplete && clockMs() >= deadlineMs) return null;
    }
    while (this.afterScan !== null) {
      const { done } = this.afterScan.next();
      this.checkSize();
      if (done) this.afterScan = null;
      else if (clockMs() >= deadlineMs) return null;
    }
    return this.result(this.knownCount === -1 ? this.counted : this.knownCount);
  }

  /** Assumes that the keys to come are like those so far. */
  expectedBytes(): number {
    return this.#extrapolate(this.heldBytes);
  }

  #extrapolate(bytes: number): number {
    this.#presentCount ??= this.view.heads.count(this.low, this.high);
    return (bytes * Math.min(this.limit, this.#presentCount)) / Math.max(1, this.counted);
  }

  protected checkSize(): void {
    const bytes = this.heldBytes + this.sharedBytes;
    if (this.#maxBytes !== undefined && bytes > this.#maxBytes)
      throw new ReadTooLargeError(bytes, this.#maxBytes);
    if (bytes < this.#largeBytes) return;
    const isWhole = this.isComplete && this.afterScan === null;
    const guess = isWhole
      ? bytes
      : Math.max(bytes, this.expectedBytes() + this.#extrapolate(this.sharedBytes));
    this.#largeBytes = OUTGROWN * guess;
    this.#onLarge?.(guess);
  }

  /** Whether the slice has taken far longer than it should. */
  protected get isOverdue(): boolean {
    return this.#clockMs() >= this.#overdueMs;
  }

  protected get isComplete(): boolean {
    return (
      this.at === null || (this.knownCount !== -1 && this.taken >= Math.min(this.limit, this.knownCount))
    );
  }

  /** Tries to spare a read of the past the keys beyond its limit. */
  protected countFrom(earlier: Remainder | null): void {
    if (this.limit === Number.MAX_SAFE_INTEGER) return;
    this.#pastCount = countPast(this.view, { low: this.low, high: this.high }, this.revision, earlier);
  }

  /** Takes and counts one batch of `[at, high)`. Returns the key to resume from, or null at `high`. */
  protected scanBatch(at: Uint8Array, high: Uint8Array | null): Uint8Array | null {
    const { heads, records } = this.view;
    // So that little is lost if `onLarge` ends the read.
    const maxPeekedBytes = this.#largeBytes === SMALL_BYTES ? SMALL_BYTES : BATCH_COST;
    let visited = 0;
    let nextCheck = LOOKUPS_PER_CHECK;
    records.peekedCount = records.peekedBytes = 0;
    const next = heads.walk(at, high, this.view.deletedAfter(this.revision), (head, entry) => {
      const cost = HEAD_COST * visited++ + LOOKUP_COST * records.peekedCount + records.peekedBytes;
      if (this.isComplete || cost >= BATCH_COST || records.peekedBytes >= maxPeekedBytes) return false;
      if (records.peekedCount >= nextCheck) {
        if (this.isOverdue) return false;
        nextCheck = records.peekedCount + LOOKUPS_PER_CHECK;
      }
      const exists =
        this.taken < this.limit ? this.take(head, entry) : this.view.existsAt(head, this.revision);
      if (exists) this.counted++;
      return true;
    });
    this.scannedBytes += records.peekedBytes;
    return next;
  }

  /** Offers a key for the result. Returns whether it existed at the read's revision. */
  protected abstract take(head: HeadEntry, entry: Entry): boolean;
  protected abstract readBatch(at: Uint8Array): void;
  protected abstract result(count: number): T;
}

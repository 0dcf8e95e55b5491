/**
 * A range read with `rankBy`. It chooses first, and then loads only the chosen records. Unless their values
 * decide, the heads are enough for that.
 */
import { compareBytes, copyBytes, EMPTY } from '../bytes.ts';
import type { HeadEntry } from '../format/head-entry.ts';
import type { RangeOptions, RangeResult } from '../types.ts';
import { RangeScan } from './range-scan.ts';
import { heldBytesOf, type StoredRecord } from './stored-record.ts';
import type { ReadView } from './view.ts';

/** Candidates are sorted once there are this many, and twice the limit. */
const MIN_SORTED = 32;
/** A candidate and its record, which is not loaded. */
const CANDIDATE_BYTES = 128;

interface Candidate {
  readonly record: StoredRecord;
  readonly rank: number;
  /** Empty unless it decides. */
  readonly value: Uint8Array;
  readonly position: number;
}

export class RankedRead extends RangeScan<RangeResult> {
  readonly #options: RangeOptions;
  readonly #wanted: number;
  readonly #candidates: Candidate[] = [];
  #candidateBytes = 0;
  /** Enough records rank like this one or better. */
  #cutoff: Candidate | undefined;
  readonly #records: StoredRecord[] = [];

  constructor(view: ReadView, options: RangeOptions) {
    super(view, { ...options, limit: 0 });
    this.#options = options;
    this.#wanted = options.limit;
  }

  /** A record stays in the log for as long as the read's revision is readable, which each step checks. */
  override step(clockMs: () => number, deadlineMs: number, roomBytes?: number): RangeResult | null {
    const result = super.step(clockMs, deadlineMs, roomBytes);
    if (result === null) return null;
    for (const { record } of this.#candidates.slice(this.#records.length)) {
      const kept = this.#options.keysOnly === true ? record.loadWithoutValue() : record.load();
      this.#records.push(kept);
      this.heldBytes += heldBytesOf(kept);
      this.checkSize();
      const mustYield = this.heldBytes >= this.roomBytes || clockMs() >= deadlineMs;
      if (mustYield && this.#records.length < this.#candidates.length) return null;
    }
    return result;
  }

  protected readBatch(at: Uint8Array): void {
    this.at = this.scanBatch(at, this.high);
    // Once the scan has ended, `step` counts the chosen records instead.
    this.heldBytes = this.at === null ? 0 : this.#candidateBytes;
    if (this.at !== null) return;
    this.#prune();
    this.#candidates.sort((a, b) => a.position - b.position);
  }

  protected take(head: HeadEntry): boolean {
    const record = this.view.versionAt(head, this.revision);
    if (record === null) return false;
    const { filter, rankBy } = this.#options;
    const position = this.counted;
    const rank = typeof rankBy === 'function' ? rankBy(record, position) : 0;
    if (filter?.(record) === false) return true;
    const lent = typeof rankBy === 'function' ? EMPTY : record.peekValue();
    if (this.#cutoff !== undefined && this.#compare(rank, lent, this.#cutoff) >= 0) return true;
    const value = lent.length === 0 ? EMPTY : copyBytes(lent);
    this.#candidateBytes += CANDIDATE_BYTES + value.length;
    if (this.#candidates.push({ record, rank, value, position }) >= Math.max(MIN_SORTED, 2 * this.#wanted))
      this.#prune();
    return true;
  }

  #compare(rank: number, value: Uint8Array, other: Candidate): number {
    if (this.#options.rankBy === 'highest-value') return compareBytes(other.value, value);
    return rank - other.rank || compareBytes(value, other.value);
  }

  #prune(): void {
    // The sort is stable, so equal ranks stay in key order.
    this.#candidates.sort((a, b) => this.#compare(a.rank, a.value, b));
    for (const { value } of this.#candidates.splice(this.#wanted))
      this.#candidateBytes -= CANDIDATE_BYTES + value.length;
    this.#cutoff = this.#candidates[this.#wanted - 1];
  }

  protected result(count: number): RangeResult {
    return { records: this.#records, count, revision: this.now, scannedBytes: this.scannedBytes };
  }
}

/**
 * A range read with `rankBy`. It chooses first, and then loads only the chosen records. Unless their values
 * decide, the heads are enough for that.
 */
import { compareBytes, copyBytes, EMPTY } from '../bytes.ts';
import type { HeadEntry } from '../format/head-entry.ts';
import { heldBytesOf, type StoredRecord } from '../records/stored-record.ts';
import { type Steps, sortInSteps } from '../steps.ts';
import type { RangeOptions, RangeResult } from '../types.ts';
import { RangeScan } from './range-scan.ts';
import type { ReadView } from './view.ts';

/** Candidates are sorted once there are this many, and twice the limit. */
const MIN_SORTED = 32;
/** That sort cannot yield. With a higher limit, all candidates are kept, and sorted in steps at the end. */
const MAX_PRUNED = 1_024;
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
  readonly #valueSign: number;
  #candidates: Candidate[] = [];
  #valueBytes = 0;
  /** Enough records rank like this one or better. */
  #cutoff: Candidate | undefined;
  readonly #records: StoredRecord[] = [];

  constructor(view: ReadView, options: RangeOptions) {
    super(view, { ...options, limit: 0 });
    this.#options = options;
    this.#wanted = options.limit;
    this.#valueSign = options.rankBy === 'highest-value' ? -1 : 1;
    this.afterScan = this.#loadChosen();
    // The index can count only the keys of the present.
    if (options.rankBy === 'highest-key' && options.filter === undefined && this.revision === this.now)
      this.#skipToLastKeys();
  }

  #skipToLastKeys(): void {
    if (this.at === null) return;
    this.at = this.view.heads.beforeLast(this.low, this.high, this.#wanted);
    this.counted = this.view.heads.count(this.low, this.at);
  }

  *#loadChosen(): Steps<void> {
    const best = (yield* sortInSteps(this.#candidates, this.#byRank)).slice(0, this.#wanted);
    this.#candidates = yield* sortInSteps(best, (a, b) => a.position - b.position);
    for (const { record } of this.#candidates) {
      const kept = this.#options.keysOnly === true ? record.loadWithoutValue() : record.load();
      this.heldBytes += heldBytesOf(kept);
      if (this.#records.push(kept) < this.#candidates.length) yield;
    }
  }

  protected readBatch(at: Uint8Array): void {
    this.at = this.scanBatch(at, this.high);
    // Once the scan has ended, the chosen records count instead.
    this.heldBytes = this.at === null ? 0 : CANDIDATE_BYTES * this.#candidates.length + this.#valueBytes;
  }

  protected take(head: HeadEntry): boolean {
    const record = this.view.versionAt(head, this.revision);
    if (record === null) return false;
    const { filter, rankBy } = this.#options;
    const position = this.counted;
    if (filter?.(record) === false) return true;
    const cutoff = this.#cutoff;
    let rank = 0;
    let value: Uint8Array = EMPTY;
    if (rankBy === 'highest-key') rank = -position;
    else if (typeof rankBy === 'function') {
      rank = rankBy(record, position);
      if (cutoff !== undefined && rank >= cutoff.rank) return true;
    } else {
      const lent = record.peekValue();
      if (cutoff !== undefined && this.#valueSign * compareBytes(lent, cutoff.value) >= 0) return true;
      value = copyBytes(lent);
    }
    const count = this.#candidates.push({ record, rank, value, position });
    this.#valueBytes += value.length;
    if (this.#wanted <= MAX_PRUNED && count >= Math.max(MIN_SORTED, 2 * this.#wanted)) this.#prune();
    return true;
  }

  /** The sorts are stable, so equal ranks stay in key order. */
  readonly #byRank = (a: Candidate, b: Candidate): number =>
    a.rank - b.rank || this.#valueSign * compareBytes(a.value, b.value);

  #prune(): void {
    this.#candidates = this.#candidates.sort(this.#byRank).slice(0, this.#wanted);
    this.#valueBytes = this.#candidates.reduce((sum, { value }) => sum + value.length, 0);
    this.#cutoff = this.#candidates[this.#wanted - 1];
  }

  protected result(count: number): RangeResult {
    return { records: this.#records, count, revision: this.now, scannedBytes: this.scannedBytes };
  }
}

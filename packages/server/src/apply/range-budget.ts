/**
 * Bounds what the ranges of one txn load, since a small txn can ask for the whole store thousands of times.
 * The range that crosses the bound is still read whole, so a txn can read whatever a range alone can.
 */
import type { RangePage, RangeResult } from '@quorate/mvcc';
import type { TooLargeOutcome } from './results.ts';

const MAX_LOADED_BYTES = 512 * 1024 * 1024;
/** Charged for the objects around a record, which outweigh the bytes of a small one. */
const RECORD_OVERHEAD_BYTES = 512;

export class RangeBudget {
  #loadedBytes = 0;
  #hasRefused = false;

  /** Whether another range may be read. */
  admit(): boolean {
    this.#hasRefused = this.#loadedBytes > MAX_LOADED_BYTES;
    return !this.#hasRefused;
  }

  /** The keys that a filter or an order has left out took time, so they count too. */
  charge({ records, count, scannedBytes }: RangeResult): void {
    let bytes = 0;
    for (const record of records) bytes += record.encoded.length;
    const keys = scannedBytes === undefined ? records.length : count;
    this.#loadedBytes += Math.max(bytes, scannedBytes ?? 0) + keys * RECORD_OVERHEAD_BYTES;
  }

  chargePage({ bytes, records }: RangePage): void {
    this.#loadedBytes += bytes + records * RECORD_OVERHEAD_BYTES;
  }

  /** Null unless a range was refused. */
  get tooLarge(): TooLargeOutcome | null {
    if (!this.#hasRefused) return null;
    return { kind: 'too-large', bytes: this.#loadedBytes, maxBytes: MAX_LOADED_BYTES };
  }
}

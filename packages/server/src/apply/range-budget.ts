/**
 * Bounds what the ranges of one read-only txn load, since a small txn can ask for the whole store thousands
 * of times.
 *
 * The range that crosses the bound on work is still read whole. The bound on memory also ends a running one.
 */
import { heldBytesOf, type RangePage, type RangeResult } from '@quorate/mvcc';
import { COPIES_OF_RECORDS } from './range.ts';

const MAX_LOADED_BYTES = 512 * 1024 * 1024;
/** Charged for the objects around a record, which outweigh the bytes of a small one. */
const RECORD_OVERHEAD_BYTES = 512;

export class RangeBudget {
  /** Null unless something was refused. */
  tooLarge: { readonly bytes: number; readonly maxBytes: number } | null = null;
  readonly #maxHeldBytes: number;
  #heldBytes = 0;
  #loadedBytes = 0;

  /** @param maxCallBytes see `MemberLimits` */
  constructor(maxCallBytes = Number.POSITIVE_INFINITY) {
    this.#maxHeldBytes = Math.floor(maxCallBytes / COPIES_OF_RECORDS);
  }

  get heldBytes(): number {
    return this.#heldBytes;
  }

  /** The memory that the next range may take. */
  get leftBytes(): number {
    return this.#maxHeldBytes - this.#heldBytes;
  }

  /** Whether another range may be read. */
  admit(): boolean {
    if (this.#loadedBytes > MAX_LOADED_BYTES)
      this.tooLarge ??= { bytes: this.#loadedBytes, maxBytes: MAX_LOADED_BYTES };
    return this.tooLarge === null;
  }

  /** The keys that a filter or an order has left out took time, so they count too. */
  charge({ records, count, scannedBytes }: RangeResult): void {
    let bytes = 0;
    for (const record of records) bytes += record.encoded.length;
    const keys = scannedBytes === undefined ? records.length : count;
    this.#loadedBytes += Math.max(bytes, scannedBytes ?? 0) + keys * RECORD_OVERHEAD_BYTES;
    for (const record of records) this.#hold(heldBytesOf(record));
  }

  chargePage({ bytes, records }: RangePage): void {
    this.#loadedBytes += bytes + records * RECORD_OVERHEAD_BYTES;
    this.#hold(bytes);
  }

  #hold(bytes: number): void {
    this.#heldBytes += bytes;
    if (this.leftBytes < 0) this.tooLarge ??= { bytes: this.#heldBytes, maxBytes: this.#maxHeldBytes };
  }
}

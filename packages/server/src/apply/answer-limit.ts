/**
 * Refuses a write whose answer would be too large, since an error must mean that nothing was written.
 *
 * The proposer puts its limit into the entry. Every member measures the answer while it applies the entry,
 * without holding the records, and all of them undo it if the limit is passed. So the measure is part of the
 * state machine: it depends only on the records, and changing it needs a new feature level.
 */
import type { KeyRecord, Steps, WriteTransaction } from '@quorate/mvcc';
import { RangeRequest_SortTarget as SortTarget } from '@quorate/proto';
import { DomainError } from '../errors.ts';
import type { RangeOperation } from './kv-types.ts';
import { isSorted, keyRange, passesFilters } from './range.ts';

/** Charged for the objects around each record of the answer. */
const RECORD_BYTES = 256;
/** Charged as work for each key that a range visits. */
const VISIT_BYTES = 512;
/**
 * No further range is read after this much work, since a small txn can ask for the store thousands of times.
 */
const MAX_WORK_BYTES = 512 * 1024 * 1024;
/** A sorted range with a higher limit counts with all of its records. */
export const MAX_SORTED_LIMIT = 1_000;

export class AnswerLimit {
  #leftBytes: number;
  #workBytes = 0;

  constructor(maxBytes: number) {
    this.#leftBytes = maxBytes;
  }

  /** @throws DomainError ANSWER_TOO_LARGE */
  addRecord(record: KeyRecord): void {
    this.#add(sizeOf(record, true));
  }

  /**
   * A sorted range with a limit counts its largest record that many times.
   * @throws DomainError ANSWER_TOO_LARGE
   */
  *addRange(reader: Pick<WriteTransaction, 'rangeInSteps'>, range: RangeOperation): Steps<void> {
    if (this.#workBytes > MAX_WORK_BYTES) throw new DomainError('ANSWER_TOO_LARGE');
    const { revision, limit, countOnly } = range;
    const sorts = isSorted(range);
    const sortsValues = range.sortTarget === SortTarget.VALUE;
    const isRanked = sorts && limit > 0 && limit <= MAX_SORTED_LIMIT;
    let visited = 0;
    let taken = 0;
    let totalBytes = 0;
    let largestBytes = 0;
    // The read keeps no record but the one that ends it.
    const endsRead = (record: KeyRecord): boolean => {
      visited++;
      if (!passesFilters(range, record)) return false;
      const bytes = sizeOf(record, !range.keysOnly || sortsValues);
      totalBytes += bytes;
      largestBytes = Math.max(largestBytes, bytes);
      return (!sorts && ++taken === limit) || (!isRanked && totalBytes > this.#leftBytes);
    };
    const { count } = yield* reader.rangeInSteps({
      ...keyRange(range.key, range.rangeEnd),
      revision,
      countOnly,
      limit: 1,
      keysOnly: true,
      filter: endsRead,
    });
    const heldBytes = isRanked ? Math.min(totalBytes, limit * largestBytes) : totalBytes;
    // At a past revision, even counting may visit every key.
    this.#workBytes +=
      (revision > 0 ? count : visited) * VISIT_BYTES + (sortsValues ? totalBytes : heldBytes);
    this.#add(heldBytes);
  }

  #add(bytes: number): void {
    this.#leftBytes -= bytes;
    if (this.#leftBytes < 0) throw new DomainError('ANSWER_TOO_LARGE');
  }
}

/** Does not copy the value. */
function sizeOf(record: KeyRecord, withValue: boolean): number {
  const { key } = record.loadWithoutValue?.() ?? record;
  return RECORD_BYTES + key.length + (withValue ? (record.peekValue?.() ?? record.value).length : 0);
}

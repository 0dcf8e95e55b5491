/** Puts and deletes, alone or within a txn. */
import type { KeyRecord, WriteTransaction } from '@quorate/mvcc';
import { DomainError } from '../errors.ts';
import type { DeleteRangeOperation, PutOperation } from './operations.ts';
import { keyRange } from './range.ts';
import type { RangeBudget } from './range-budget.ts';
import type { DeleteRangeOutcome, PutOutcome } from './results.ts';

export interface Leases {
  exists(id: bigint): boolean;
}

/**
 * Applies a put whose lease the caller has checked (sem-040, sem-043).
 * @throws DomainError KEY_NOT_FOUND if an ignore flag is set and the key does not exist
 */
export function applyPut(transaction: WriteTransaction, put: PutOperation): PutOutcome {
  let { value, lease } = put;
  if (put.ignoreValue || put.ignoreLease) {
    const present = transaction.get(put.key);
    if (present === null) throw new DomainError('KEY_NOT_FOUND');
    if (put.ignoreValue) value = present.value;
    if (put.ignoreLease) lease = present.lease;
  }
  const previous = put.prevKv ? transaction.get(put.key) : null;
  transaction.put(put.key, value, lease);
  return { kind: 'put', revision: transaction.revision, previous };
}

/**
 * The caller must correct the outcome's revision if the transaction changes nothing.
 * @param budget null if nobody waits for the answer
 */
export function applyDeleteRange(
  transaction: WriteTransaction,
  operation: DeleteRangeOperation,
  budget: RangeBudget | null,
): DeleteRangeOutcome {
  const previous: KeyRecord[] = [];
  const range = keyRange(operation.key, operation.rangeEnd);
  const deleted =
    operation.prevKv && budget !== null
      ? transaction.deleteRange(range, previous, budget.leftBytes)
      : transaction.deleteRange(range);
  budget?.holdRecords(previous);
  return { kind: 'delete-range', revision: transaction.revision, deleted, previous };
}

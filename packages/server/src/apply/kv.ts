/** Puts and deletes, alone or within a txn. */
import type { KeyRecord, Steps, WriteTransaction } from '@quorate/mvcc';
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
  const present = put.prevKv || put.ignoreValue || put.ignoreLease ? transaction.get(put.key) : null;
  if (put.ignoreValue || put.ignoreLease) {
    if (present === null) throw new DomainError('KEY_NOT_FOUND');
    if (put.ignoreValue) value = present.value;
    if (put.ignoreLease) lease = present.lease;
  }
  transaction.put(put.key, value, lease);
  if (!put.prevKv) present?.release?.();
  return { kind: 'put', revision: transaction.revision, previous: put.prevKv ? present : null };
}

/** @param budget null if nobody waits for the answer */
export function* applyDeleteRange(
  transaction: WriteTransaction,
  operation: DeleteRangeOperation,
  budget: RangeBudget | null,
): Steps<DeleteRangeOutcome> {
  const previous: KeyRecord[] = [];
  const range = keyRange(operation.key, operation.rangeEnd);
  const keep = (record: KeyRecord): void => {
    if (budget!.holdRecord(record)) previous.push(record);
  };
  const isWanted = operation.prevKv && budget !== null;
  const deleted = yield* transaction.deleteRangeInSteps(range, isWanted ? keep : undefined);
  return { kind: 'delete-range', revision: currentRevision(transaction), deleted, previous };
}

/** The revision visible inside the transaction, which advances with its first write. */
export function currentRevision({ revision, changeCount }: WriteTransaction): number {
  return changeCount > 0 ? revision : revision - 1;
}

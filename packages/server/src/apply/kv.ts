/** Puts and deletes, alone or within a txn. */
import type { KeyRecord, Steps, WriteTransaction } from '@quorate/mvcc';
import { DomainError } from '../errors.ts';
import type { AnswerLimit } from './answer-limit.ts';
import type { DeleteRangeOperation, PutOperation } from './kv-types.ts';
import { keyRange } from './range.ts';
import type { DeleteRangeOutcome, PutOutcome } from './results.ts';

export interface Leases {
  exists(id: bigint): boolean;
}

/** What an entry's answer needs of this member. */
export interface Answer {
  /** If not, the outcome lacks ranges and deleted records. */
  readonly isAwaited: boolean;
  /** The same on every member. Null if the entry has none. */
  readonly limit: AnswerLimit | null;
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

/** @throws DomainError ANSWER_TOO_LARGE, after which the transaction must be aborted */
export function* applyDeleteRange(
  transaction: WriteTransaction,
  operation: DeleteRangeOperation,
  answer: Answer,
): Steps<DeleteRangeOutcome> {
  const previous: KeyRecord[] = [];
  const range = keyRange(operation.key, operation.rangeEnd);
  const keep = (record: KeyRecord): void => {
    if (addPrevious(answer, record)) previous.push(record);
  };
  const isWanted = operation.prevKv && (answer.isAwaited || answer.limit !== null);
  const deleted = yield* transaction.deleteRangeInSteps(range, isWanted ? keep : undefined);
  return { kind: 'delete-range', revision: currentRevision(transaction), deleted, previous };
}

/** @returns whether the answer is awaited */
export function addPrevious({ isAwaited, limit }: Answer, record: KeyRecord): boolean {
  limit?.addRecord(record);
  // The answer may be encoded in later turns, when a record can no longer load its bytes.
  if (isAwaited) void record.encoded;
  return isAwaited;
}

/** The revision visible inside the transaction, which advances with its first write. */
export function currentRevision({ revision, changeCount }: WriteTransaction): number {
  return changeCount > 0 ? revision : revision - 1;
}

/**
 * Keeps a delete out of the log if it would not fit into memory. One revision is applied in one piece, so it
 * would end all members at once, and again at each restart.
 *
 * This is an estimate from the local store, and no part of the state machine.
 */
import type { KeyRange, Store } from '@quorate/mvcc';
import type { TxnStep } from '../../apply/operations.ts';
import { keyRange } from '../../apply/range.ts';
import type { MemberLimits } from '../../member/member-config.ts';

/** Measured with short keys and a watcher: the head, its undo row, the tombstone and the event. */
const BYTES_PER_KEY = 500;
/** An estimate, of those in the memtables, their flushes and a watch's response. */
const KEY_COPIES = 8;

export class DeleteTooLargeError extends Error {
  override readonly name = 'DeleteTooLargeError';
  constructor(bytes: number, maxBytes: number) {
    super(
      `the delete needs more memory than --memory-limit allows (${bytes} vs. ${maxBytes}): delete fewer keys at a time`,
    );
  }
}

/** @throws DeleteTooLargeError, and what reading the store does */
export function checkDeleteSize(
  store: Pick<Store, 'rangeSync' | 'keyBytes'>,
  step: TxnStep,
  { maxCallBytes, maxRequestBytes }: MemberLimits,
): void {
  const ranges = deletedRanges(step, []);
  let keys = 0;
  for (const range of ranges)
    keys += store.rangeSync({ ...range, revision: 0, limit: 0, countOnly: true }).count;
  let bytes = keys * BYTES_PER_KEY;
  // Only their length needs a walk, and no key is longer than a request.
  if (bytes + keys * KEY_COPIES * maxRequestBytes <= maxCallBytes) return;
  for (const range of ranges) if (bytes <= maxCallBytes) bytes += KEY_COPIES * store.keyBytes(range);
  if (bytes > maxCallBytes) throw new DeleteTooLargeError(bytes, maxCallBytes);
}

/** All branches count, and a key once for each range that holds it. That also bounds the walk. */
function deletedRanges(step: TxnStep, found: KeyRange[]): KeyRange[] {
  if (step.kind === 'txn') {
    for (const nested of step.success) deletedRanges(nested, found);
    for (const nested of step.failure) deletedRanges(nested, found);
  } else if (step.kind === 'delete-range' && step.rangeEnd.length > 0) {
    found.push(keyRange(step.key, step.rangeEnd));
  }
  return found;
}

/**
 * Keeps a delete out of the log if it would not fit into memory. One revision is applied in one piece, so it
 * would end all members at once, and again at each restart.
 *
 * This is an estimate from the local store, and no part of the state machine.
 */
import type { KeyRange, Store } from '@quorate/mvcc';
import type { TxnStep } from '../../apply/operations.ts';
import { keyRange } from '../../apply/range.ts';

/**
 * Measured with a watcher: the head, its undo row, the tombstone and the event, and their copies of the key.
 */
const BYTES_PER_KEY = 500;
const KEY_COPIES = 8;
/** A delete that would fit even with keys of this mean length is spared a walk over them. */
const LONG_KEY_BYTES = 4_096;

type Counter = Pick<Store, 'rangeSync' | 'keyBytes'>;
type Measure = (store: Counter, range: KeyRange) => number;

export class DeleteTooLargeError extends Error {
  override readonly name = 'DeleteTooLargeError';
  constructor(bytes: number, maxBytes: number) {
    super(
      `the delete needs more memory than --memory-limit allows (${bytes} vs. ${maxBytes}): delete fewer keys at a time`,
    );
  }
}

/** @throws DeleteTooLargeError, and what reading the store does */
export function checkDeleteSize(store: Counter, step: TxnStep, maxBytes: number): void {
  const keys = total(store, step, countKeys);
  if (keys * (BYTES_PER_KEY + KEY_COPIES * LONG_KEY_BYTES) <= maxBytes) return;
  let bytes = keys * BYTES_PER_KEY;
  if (bytes <= maxBytes) bytes += KEY_COPIES * total(store, step, (_, range) => store.keyBytes(range));
  if (bytes > maxBytes) throw new DeleteTooLargeError(bytes, maxBytes);
}

function countKeys(store: Counter, range: KeyRange): number {
  return store.rangeSync({ ...range, revision: 0, limit: 0, countOnly: true }).count;
}

/**
 * Of the deleted ranges. A txn counts with its larger branch, and a key once for each range that holds it.
 */
function total(store: Counter, step: TxnStep, measure: Measure): number {
  if (step.kind === 'txn')
    return Math.max(branchTotal(store, step.success, measure), branchTotal(store, step.failure, measure));
  if (step.kind !== 'delete-range' || step.rangeEnd.length === 0) return 0;
  return measure(store, keyRange(step.key, step.rangeEnd));
}

function branchTotal(store: Counter, steps: readonly TxnStep[], measure: Measure): number {
  let sum = 0;
  for (const step of steps) sum += total(store, step, measure);
  return sum;
}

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
/** Their median length stands for all, so that one long key does not count a million times. */
const SAMPLED_KEYS = 5;
/** With fewer keys, a sample would be a good part of the delete's cost. */
const MIN_SAMPLED_RANGE = 1_000;

type Counter = Pick<Store, 'rangeSync'>;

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
  const bytes = deleteBytes(store, step);
  if (bytes > maxBytes) throw new DeleteTooLargeError(bytes, maxBytes);
}

/** A txn counts with its dearer branch, and a key once for each range that holds it. */
function deleteBytes(store: Counter, step: TxnStep): number {
  if (step.kind === 'txn')
    return Math.max(branchBytes(store, step.success), branchBytes(store, step.failure));
  if (step.kind !== 'delete-range' || step.rangeEnd.length === 0) return 0;
  return rangeBytes(store, keyRange(step.key, step.rangeEnd));
}

function branchBytes(store: Counter, steps: readonly TxnStep[]): number {
  let bytes = 0;
  for (const step of steps) bytes += deleteBytes(store, step);
  return bytes;
}

function rangeBytes(store: Counter, range: KeyRange): number {
  const { count } = store.rangeSync({ ...range, revision: 0, limit: 0, countOnly: true });
  if (count < MIN_SAMPLED_RANGE) return count * BYTES_PER_KEY;
  const { records } = store.rangeSync({ ...range, revision: 0, limit: SAMPLED_KEYS, keysOnly: true });
  const lengths = records.map(({ key }) => key.length).sort((a, b) => a - b);
  return count * (BYTES_PER_KEY + KEY_COPIES * lengths[SAMPLED_KEYS >> 1]!);
}

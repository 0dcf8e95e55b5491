/**
 * lmdb-js copies each value into one buffer for the thread. If the program around an embedded store loads the
 * same addon again, the copies go to a new buffer, and we would take old bytes for the answer.
 */
import { InvariantError } from '../../assert.ts';
import { getFrom, LOG_TABLE_KEY, type ReadTransaction, type Table } from './access.ts';

/** A row that every file has: LMDB's description of a table, which begins with a zero. */
let known: Uint8Array | undefined;
let isChecked = false;

/**
 * Checks once in a turn, however many readers ask: a later check would overwrite what a read has lent.
 * @throws InvariantError, so that the member stops
 */
export function checkValueBuffer(root: Table, snapshot: ReadTransaction | undefined): void {
  if (isChecked) return;
  known ??= getFrom(root, LOG_TABLE_KEY, snapshot)!;
  // The next get undoes this only if it still copies into our buffer.
  known[0] = 1;
  known = getFrom(root, LOG_TABLE_KEY, snapshot)!;
  if (known[0] !== 0) throw new InvariantError("lmdb's native addon was loaded twice in this thread");
  isChecked = true;
}

/** Call it at the end of a turn with a check. */
export function expireValueBufferCheck(): void {
  isChecked = false;
}

/**
 * lmdb-js copies each value into one buffer for the thread. If the program around an embedded store loads the
 * same addon again, the copies go to a new buffer, and we would take old bytes for the answer.
 */
import { assert } from '../../assert.ts';
import { LOG } from '../../format/tables.ts';
import { getFrom, type ReadTransaction, type Table } from './access.ts';

/** A row that every file has: LMDB's description of a table, which begins with a zero. */
const KNOWN_KEY = new TextEncoder().encode(`${LOG}\0`);

let known: Uint8Array | undefined;

/** Like every read, it overwrites what the last one has lent. @throws InvariantError */
export function checkValueBuffer(root: Table, snapshot: ReadTransaction | undefined): void {
  known ??= getFrom(root, KNOWN_KEY, snapshot)!;
  known[0] = 1;
  known = getFrom(root, KNOWN_KEY, snapshot)!;
  assert(known[0] === 0, "lmdb's native addon is loaded only once in a thread");
}

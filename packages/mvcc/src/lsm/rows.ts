/**
 * How runs lie in the `runs` table. A row's key is run (6 bytes), segment (4), part (1) and number (4).
 *
 * Rows fit one page unless they hold very long keys. A larger row needs adjacent free pages, and LMDB grows
 * the file when it finds none.
 */
import { type BackendReader, type BackendTransaction, corruption } from '../backend/backend.ts';
import { copyBytes } from '../bytes.ts';
import { POINTER_BYTES, writePointer, writeUint32 } from '../format/revision.ts';
import { RUNS } from '../format/tables.ts';

export type RowReader = Pick<BackendReader, 'get' | 'onCorruption'>;

/** A page of 4 KiB less its header. */
export const ROW_BYTES = 4_064;
export const Part = { block: 0, fences: 1, filter: 2, checksums: 3 } as const;

const key = new Uint8Array(POINTER_BYTES + 5);

/** The result is valid until the next call. */
export function rowKey(run: number, segment: number, part: number, number: number): Uint8Array {
  writePointer(key, 0, run, segment);
  key[POINTER_BYTES] = part;
  writeUint32(key, POINTER_BYTES + 1, number);
  return key;
}

/** The result is valid until the next read. @throws BackendError if the row is missing */
export function readRow(reader: RowReader, run: number, segment: number, part: number, number: number) {
  const bytes = reader.get(RUNS, rowKey(run, segment, part, number));
  if (bytes === undefined) throw corruption(reader, `run ${run} of the index lacks a row`);
  return bytes;
}

/** Spreads `bytes` over rows. The last row is never full, which marks the end. */
export function writePart(
  transaction: BackendTransaction,
  run: number,
  segment: number,
  part: number,
  bytes: Uint8Array,
): void {
  for (let at = 0; at <= bytes.length; at += ROW_BYTES)
    transaction.put(RUNS, rowKey(run, segment, part, at / ROW_BYTES), bytes.subarray(at, at + ROW_BYTES));
}

export function readPart(reader: RowReader, run: number, segment: number, part: number): Uint8Array {
  const row = (number: number): Uint8Array => readRow(reader, run, segment, part, number);
  let last = 0;
  while (row(last).length === ROW_BYTES) last++;
  const bytes = new Uint8Array(last * ROW_BYTES + row(last).length);
  for (let number = 0; number <= last; number++) bytes.set(row(number), number * ROW_BYTES);
  return bytes;
}

/** Deletes up to `max` rows of a run, at least one. Returns how many it found. */
export function removeRows(transaction: BackendTransaction, run: number, max: number): number {
  const range = { low: copyBytes(rowKey(run, 0, 0, 0)), high: copyBytes(rowKey(run + 1, 0, 0, 0)) };
  const keys: Uint8Array[] = [];
  transaction.scan(RUNS, range, (found) => keys.push(copyBytes(found)) < max);
  for (const found of keys) transaction.remove(RUNS, found);
  return keys.length;
}

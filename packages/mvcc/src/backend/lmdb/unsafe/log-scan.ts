/** Allocation-free scans of `log`. Startup reads millions of rows, and a view per row would dominate. */
import type { Database } from 'lmdb';
import { type ByteRange, EMPTY, isEmptyRange } from '../../../bytes.ts';
import { REVISION_KEY_BYTES } from '../../../format/revision.ts';
import { LOG } from '../../../format/tables.ts';
import type { LogVisitor } from '../../backend.ts';
import { bounds, type ReadTransaction, writeBytes } from '../access.ts';
import type { PageLoader } from '../page-loader.ts';

/** The current row. Scans never overlap, so they can share this state. */
let keys: Uint8Array = EMPTY;
let valueSource: Uint8Array = EMPTY;
let values: Uint8Array = EMPTY;
let valueBytes = 0;
export const KEY_IN_PLACE = {
  writeKey: writeBytes,
  readKey(target: Uint8Array, start: number): number {
    keys = target;
    return start;
  },
};
export const VALUE_IN_PLACE = {
  encode: (value: Uint8Array): Uint8Array => value,
  decode(bytes: Uint8Array & { maxLength?: number }, size: number): null {
    // lmdb-js overrides `length` on its shared buffer, so keep our own view of all of it.
    if (bytes !== valueSource || values.length < size) {
      valueSource = bytes;
      values = new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.maxLength ?? size);
    }
    valueBytes = size;
    return null;
  },
};

export function scanLog(
  log: Database<null, number>,
  range: ByteRange,
  visit: LogVisitor,
  loader: PageLoader | null,
  snapshot?: ReadTransaction,
): void {
  if (isEmptyRange(range.low, range.high)) return;
  const passed = loader?.beginScan(LOG, range.low);
  for (const { key } of log.getRange({ ...bounds(range), ...snapshot } as object)) {
    if (!visit(keys, key, values, valueBytes)) return;
    passed?.(keys.subarray(key, key + REVISION_KEY_BYTES));
  }
}

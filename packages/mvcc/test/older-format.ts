/** Turns a store back into one of format 2. `tests/upgrade` has folders that the real releases wrote. */
import type { Backend } from '../src/backend/backend.ts';
import { copyBytes, EMPTY } from '../src/bytes.ts';
import type { Row } from '../src/collections/sorted-rows.ts';
import { CHECKSUM_BYTES, FIXED_BYTES, hasLargeValue } from '../src/format/log-record.ts';

const LARGE_VALUE = 16;

function olderRecord(record: Uint8Array): Uint8Array {
  if (!hasLargeValue(record, 0)) return record.subarray(CHECKSUM_BYTES);
  const fixed = record.slice(CHECKSUM_BYTES, FIXED_BYTES);
  fixed[0]! &= ~LARGE_VALUE;
  return Buffer.concat([fixed, record.subarray(FIXED_BYTES + CHECKSUM_BYTES)]);
}

function olderState(row: Uint8Array): Uint8Array {
  const { checksum: _, ...fields } = JSON.parse(Buffer.from(row).toString());
  return Buffer.from(
    JSON.stringify(fields.sequence ?? ('format' in fields ? { ...fields, format: 2 } : fields)),
  );
}

export function makeOlder(backend: Backend): void {
  const writer = backend.openWriter();
  writer.write((transaction) => {
    const rewrite = (table: string, older: (value: Uint8Array) => Uint8Array): void => {
      const rows: Row[] = [];
      transaction.scan(table, { low: EMPTY, high: null }, (key, value) => {
        rows.push({ key: copyBytes(key), value: older(copyBytes(value)) });
        return true;
      });
      for (const { key, value } of rows) transaction.put(table, key, value);
    };
    rewrite('log', olderRecord);
    rewrite('meta', (row) => row.subarray(CHECKSUM_BYTES));
    rewrite('state', olderState);
  });
  writer.close();
}

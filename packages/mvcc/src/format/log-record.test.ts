import { expect, test } from 'vitest';
import { KeyValueParts, readKeyValue } from './key-value.ts';
import {
  isWellFormed,
  RecordFields,
  RecordHeader,
  readRecordHeader,
  recordBytes,
  writeRecord,
} from './log-record.ts';

/** Like a record at the very end of the file's map. */
function fenced(bytes: Uint8Array): Uint8Array {
  return new Proxy(bytes, {
    get: (target, index) => target[Number(index)] ?? expect.fail(`byte ${String(index)} was read`),
  });
}

function decode(bytes: Uint8Array): void {
  const source = fenced(bytes);
  if (!isWellFormed(source, 0, bytes.length)) return;
  const header = new RecordHeader();
  readRecordHeader(source, 0, header);
  readKeyValue(source, header.keyValueStart, bytes.length, new KeyValueParts());
}

test.each([0n, -1n])('case-23 no damaged or cut record with lease %d is read beyond its end', (lease) => {
  const fields = Object.assign(new RecordFields(), {
    key: Buffer.from('key'),
    value: Buffer.alloc(20, 0xff),
    main: 300,
    createRevision: 300,
    version: 1,
    lease,
  });
  const record = new Uint8Array(recordBytes(fields));
  writeRecord(record, 0, fields);
  expect(isWellFormed(fenced(record), 0, record.length)).toBe(true);
  for (let at = 0; at < record.length; at++) {
    decode(record.subarray(0, at));
    for (let byte = 0; byte < 256; byte++) {
      decode(record.with(at, byte));
      decode(record.with(at, byte).subarray(0, at + 1));
    }
  }
});

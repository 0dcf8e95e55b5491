import { EntryType } from '@quorate/raft';
import { expect, test } from 'vitest';
import { BackupFileError, FileBuilder, readSegment } from './format.ts';
import type { BackupStorage } from './storage.ts';

const entry = { index: 5, term: 2, type: EntryType.normal, data: Buffer.from('ab') };
const mark = { index: 5, revision: 3, timeMs: 2 ** 40 + 1, stateHash: 2n ** 64n - 1n };
const builder = new FileBuilder();
builder.gap();
builder.entry(entry);
builder.mark(mark);
const file = Buffer.from(builder.finish('name'));

function read(bytes: Uint8Array, path = 'name') {
  const storage = { get: async (_path) => Buffer.from(bytes) } as BackupStorage;
  return readSegment(storage, { path, firstIndex: 5, index: 5 });
}

test('the encoding is stable', async () => {
  expect(file.toString('base64')).toMatchInlineSnapshot(
    `"UUJLAQMBAAAAAAAAAAACAAAAAmFiAgAAAAAAAAADAAABAAAAAAH//////////4qmTDs="`,
  );
  expect(await read(file)).toEqual({ entries: [entry], marks: [mark], followsGap: true });
});

test('any changed byte, truncation or renaming is detected', async () => {
  await expect(read(file, 'other')).rejects.toThrow(BackupFileError);
  for (let at = 0; at < file.length; at++) {
    await expect(read(file.with(at, file[at]! ^ 1))).rejects.toThrow(BackupFileError);
    await expect(read(file.subarray(0, at))).rejects.toThrow(BackupFileError);
  }
});

test.each([
  ['09', 'unknown record'],
  ['01000000000000000001ffffffff', 'truncated'],
  ['03', 'do not match its name'],
])('the records %s are refused despite a valid checksum', async (hex, reason) => {
  builder.records(Buffer.from(hex, 'hex'));
  await expect(read(builder.finish('name'))).rejects.toThrow(reason);
});

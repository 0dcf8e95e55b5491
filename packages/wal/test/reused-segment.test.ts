import { Random, SimDisk } from '@quorate/testing';
import { expect, test } from 'vitest';
import { BLOCK_BYTES, STAMP_BYTES, stampOf } from '../src/format/blocks.ts';
import { FRAME_HEADER_BYTES, FrameKind, sealFrame } from '../src/format/frame.ts';
import { openWalInline } from '../src/index.ts';
import { inspectTail } from '../src/segments/segment-scan.ts';

/** What precedes an entry's data in the first block of its frame. */
const DATA_OFFSET = 56;

function headerOf(sequence: number): Buffer {
  const header = Buffer.alloc(FRAME_HEADER_BYTES);
  sealFrame(header, { kind: FrameKind.log, flags: 0, firstIndex: 0, entryCount: 0, sequence, previous: 0 });
  return header;
}

/** A value that has a frame header at the start of every block. */
function valueWithHeaders(sequence: number): Buffer {
  const header = headerOf(sequence);
  const value = Buffer.alloc(15_000);
  for (let at = BLOCK_BYTES - DATA_OFFSET; at < value.length; at += BLOCK_BYTES) header.copy(value, at);
  return value;
}

test('an old value that looks like the next frame is the end of the log, not damage', async () => {
  for (let sequence = 10; sequence < 20; sequence++) {
    const disk = new SimDisk(new Random(1));
    const options = { directory: '/wal', metadata: Buffer.of(1), segmentBytes: 16_384, disk };
    const { wal } = openWalInline(options);
    const values = [...Array<Buffer>(6).fill(valueWithHeaders(sequence)), Buffer.alloc(2_000)];
    for (const [last, data] of values.entries()) {
      const entries = [{ index: last + 1, term: 1, type: 0 as const, data }];
      await new Promise((done) => wal.append({ entries, hardState: null, mustSync: true }, done));
      wal.release(last);
    }
    await wal.close();
    expect(openWalInline(options).wal.lastIndex()).toBe(values.length);
  }
});

test.each([
  [20, 10 * BLOCK_BYTES],
  [1_000, 10 * BLOCK_BYTES],
  [1_000_000, null],
])(
  'ten blocks after frame 10, a header and a stamp of frame %i give a later frame at %s',
  (sequence, expected) => {
    const bytes = Buffer.alloc(16 * BLOCK_BYTES);
    bytes.writeUInt32LE(stampOf(3, sequence), 10 * BLOCK_BYTES);
    headerOf(sequence).copy(bytes, 10 * BLOCK_BYTES + STAMP_BYTES);
    const disk = new SimDisk(new Random(1));
    const file = disk.open('/segment', 'create');
    file.write(bytes, 0);
    expect(inspectTail(file, 3, 0, 10).laterFrameAt).toBe(expected);
  },
);

test('a frame with an unwritten block is torn, even if its checksum does not tell', async () => {
  const disk = new SimDisk(new Random(1));
  const options = { directory: '/wal', metadata: Buffer.of(1), segmentBytes: 16_384, disk };
  const { wal } = openWalInline(options);
  const entries = [{ index: 1, term: 1, type: 0 as const, data: Buffer.alloc(4_000) }];
  await new Promise((done) => wal.append({ entries, hardState: null, mustSync: true }, done));
  await wal.close();
  disk.open('/wal/0000000000000001.wal', 'write').write(Buffer.alloc(BLOCK_BYTES), 4 * BLOCK_BYTES);
  expect(openWalInline(options).wal.lastIndex()).toBe(0);
});

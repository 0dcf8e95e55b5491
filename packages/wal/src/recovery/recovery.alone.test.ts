/** Logs whose frames all have valid checksums, but do not fit together. */
import { expect, it } from 'vitest';
import { appendNow, buildLog, DIRECTORY, diskWith, entry, openOn, SEGMENT_BYTES } from '../../test/images.ts';
import { runBlocking } from '../disk-task.ts';
import { NO_FAILPOINTS } from '../failpoints.ts';
import { SegmentWriter, type WriterState } from '../writer/segment-writer.ts';
import { readLog } from './recovery.ts';

/** A log with one entry of term 2, and a writer that has `mistaken` ideas about it. */
function setUp(mistaken: Partial<WriterState> = {}) {
  const disk = diskWith(buildLog((wal) => appendNow(wal, { entries: [entry(1, 2)] })).files);
  const sizes = { segmentBytes: SEGMENT_BYTES, largeSegmentBytes: SEGMENT_BYTES, spareSegments: 0 };
  const options = { disk, directory: DIRECTORY, ...sizes, noSync: false, failpoint: NO_FAILPOINTS };
  return { disk, writer: new SegmentWriter(options, { ...readLog(disk, DIRECTORY)!.writer, ...mistaken }) };
}

it.each([
  [{ chain: 1 }, 'broken-chain'],
  [{ lastIndex: 2 }, 'impossible-content'],
  [{ lastTerm: 3 }, 'impossible-content'],
])('a segment that continues from %o is refused as %s', (mistaken, kind) => {
  const { disk, writer } = setUp(mistaken);
  runBlocking(disk, writer.cut());
  expect(() => openOn(disk)).toThrow(expect.objectContaining({ kind }));
});

it.each([
  ['the term falls from 2 to 1', entry(2, 1), {}],
  ['a later frame stands', entry(2, 2), { sequence: 4 }],
])('a log in which %s is refused', (detail, next, mistaken) => {
  const { disk, writer } = setUp(mistaken);
  const batch = { entries: [next], hardState: null, marker: null, restart: false };
  const task = writer.flush([{ ...batch, lastIndex: next.index, lastTerm: next.term }], 0, () => {});
  runBlocking(disk, task);
  expect(() => openOn(disk)).toThrow(detail);
});

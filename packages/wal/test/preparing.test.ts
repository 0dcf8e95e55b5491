/** The next segment is preallocated in small steps between writes, and is ready when needed. */
import { setImmediate } from 'node:timers/promises';
import { Random, SimDisk } from '@quorate/testing';
import { expect, it, vi } from 'vitest';
import { DiskError } from '../src/disk.ts';
import { runBlocking } from '../src/disk-task.ts';
import { NO_FAILPOINTS } from '../src/failpoints.ts';
import { openWalInline } from '../src/index.ts';
import { readLog } from '../src/recovery/recovery.ts';
import { SegmentWriter } from '../src/writer/segment-writer.ts';
import { DIRECTORY, entry, METADATA } from './images.ts';

const SEGMENT_BYTES = 4 * 1024 * 1024;
const STEP_BYTES = 256 * 1024;

function setUp(disk = new SimDisk(new Random('preparing', 'disk'))) {
  void openWalInline({
    directory: DIRECTORY,
    metadata: METADATA,
    segmentBytes: SEGMENT_BYTES,
    disk,
  }).wal.close();
  const writer = new SegmentWriter(
    {
      disk,
      directory: DIRECTORY,
      segmentBytes: SEGMENT_BYTES,
      largeSegmentBytes: SEGMENT_BYTES,
      spareSegments: 1,
      noSync: false,
      failpoint: NO_FAILPOINTS,
    },
    readLog(disk, DIRECTORY)!.writer,
  );
  let last = 0;
  const write = (dataBytes: number): void => {
    last++;
    const entries = [entry(last, 1, new Uint8Array(dataBytes))];
    const content = { entries, hardState: null, marker: null, restart: false, lastIndex: last, lastTerm: 1 };
    runBlocking(
      disk,
      writer.flush([content], 0, () => {}),
    );
  };
  const spareBytes = (): number => {
    const name = disk.list(DIRECTORY).find((one) => one.endsWith('.spare'));
    if (name === undefined) return 0;
    const file = disk.open(`${DIRECTORY}/${name}`, 'read');
    const bytes = file.size();
    file.close();
    return bytes;
  };
  return { disk, writer, write, spareBytes };
}

it('beside writing it keeps pace from the half of a segment on, and is whole when the segment is full', () => {
  const { writer, write, spareBytes } = setUp();
  while (writer.state.segments.length === 1) {
    const before = spareBytes();
    expect(before).toBeGreaterThanOrEqual(Math.min(SEGMENT_BYTES, 2 * writer.state.offset - SEGMENT_BYTES));
    if (writer.state.offset * 2 < SEGMENT_BYTES) expect(before).toBe(0);
    if (writer.state.offset + 62 * 1024 > SEGMENT_BYTES) expect(before).toBe(SEGMENT_BYTES);
    write(60 * 1024);
    if (writer.state.segments.length > 1) break;
    expect(spareBytes() - before).toBeLessThanOrEqual(STEP_BYTES);
  }
  expect(spareBytes()).toBe(0); // The spare file has become the current segment.
});

it('beside large writes it fills as much as they took', () => {
  const { writer, write, spareBytes } = setUp();
  write(3 * 1024 * 1024);
  expect(spareBytes()).toBeGreaterThanOrEqual(2 * writer.state.offset - SEGMENT_BYTES);
});

it('while nobody writes it is filled to its end in steps', () => {
  const { disk, writer, spareBytes } = setUp();
  let steps = 0;
  while (runBlocking(disk, writer.prepareStep(true))) {
    steps++;
    expect(spareBytes()).toBe(steps * STEP_BYTES);
    expect(writer.hasIdleWork).toBe(steps * STEP_BYTES < SEGMENT_BYTES);
  }
  expect(spareBytes()).toBe(SEGMENT_BYTES);
});

it('case-69 without a file descriptor for the spare, the log goes on and makes it when it is needed', () => {
  const { disk, writer, write } = setUp();
  vi.spyOn(disk, 'open').mockImplementationOnce((path) => {
    throw new DiskError({ code: 'EMFILE', operation: 'create', path });
  });
  expect(runBlocking(disk, writer.prepareStep(true))).toBe(false);
  for (let round = 0; round < 5; round++) write(SEGMENT_BYTES / 4);
  expect(writer.state.segments).toEqual([1, 2]);
});

it.each([1, SEGMENT_BYTES / STEP_BYTES])(
  'case-16 a spare is begun again if the sync of step %i fails',
  async (steps) => {
    const { disk, writer } = setUp();
    for (let step = 1; step < steps; step++) runBlocking(disk, writer.prepareStep(true));
    disk.inject({ operation: 'sync', code: 'EIO' });
    expect(() => runBlocking(disk, writer.prepareStep(true))).toThrow(/sync .*spare: EIO/);
    writer.close();
    await setImmediate();
    expect(setUp(disk).spareBytes()).toBe(0);
  },
);

it('case-16 a partly filled spare is begun again after a restart, since its last sync may have failed', async () => {
  const { disk, writer } = setUp();
  runBlocking(disk, writer.prepareStep(true));
  writer.close();
  // The first log gives up its lock in a later turn.
  await setImmediate();
  expect(setUp(disk).spareBytes()).toBe(0);
});

it('a finished spare is kept through a restart', async () => {
  const { disk, writer } = setUp();
  for (let step = 0; step < SEGMENT_BYTES / STEP_BYTES; step++) runBlocking(disk, writer.prepareStep(true));
  writer.close();
  await setImmediate();
  expect(setUp(disk).spareBytes()).toBe(SEGMENT_BYTES);
});

/**
 * A block whose first write has failed loses later writes too (`Inode.failSync` in `@quorate/testing`). So
 * the log must put no frame there when it is opened again without a reboot.
 */
import { setImmediate } from 'node:timers/promises';
import { Random, SimDisk } from '@quorate/testing';
import { expect, it } from 'vitest';
import { DiskError, WalFailedError } from '../src/index.ts';
import { segmentName } from '../src/segments/segment-name.ts';
import { appendNow, DIRECTORY, entry, openOn, SEGMENT_BYTES } from './images.ts';

/** Appends entries of these sizes, and ends as a killed process does. Returns the last index. */
function run(disk: SimDisk, sizes: readonly number[]): number {
  try {
    const { wal } = openOn(disk);
    for (const size of sizes) {
      appendNow(wal, { entries: [entry(wal.lastIndex() + 1, 1, new Uint8Array(size).fill(1))] });
      if (wal.failure !== null) throw wal.failure;
    }
    return wal.lastIndex();
  } finally {
    disk.kill();
  }
}

function expectLaterWritesToLast(disk: SimDisk): void {
  const lastIndex = run(disk, Array(12).fill(2000));
  disk.crash();
  expect(openOn(disk).wal.lastIndex()).toBe(lastIndex);
}

it.each([
  { name: 'small frames', sizes: Array(8).fill(2000) },
  { name: 'a frame larger than a segment', sizes: [2000, 3 * SEGMENT_BYTES] },
])('case-16 whichever sync fails among $name, a restart loses no later write', async ({ sizes }) => {
  // A process that is killed while it waits for the sync removes nothing.
  for (const isKilled of [false, true]) {
    let nth = 1;
    for (; nth < 100; nth++) {
      const disk = new SimDisk(new Random('first writes', `disk ${nth}`));
      disk.inject({ operation: 'sync', nth });
      if (isKilled) disk.inject({ operation: 'remove' });
      try {
        run(disk, sizes);
        break;
      } catch (error) {
        if (!(error instanceof DiskError || error instanceof WalFailedError)) throw error;
      }
      await setImmediate();
      expectLaterWritesToLast(disk);
    }
    expect(nth).toBeGreaterThan(5);
  }
});

it('case-16 a file that was cut short stays so if the sync of its new zeros fails', () => {
  const disk = new SimDisk(new Random('first writes', 'disk'));
  run(disk, [100]);
  const file = disk.open(`${DIRECTORY}/${segmentName(1)}`, 'write');
  file.truncate(SEGMENT_BYTES / 2);
  file.sync();
  disk.inject({ operation: 'sync' });
  expect(() => run(disk, [])).toThrow(/EIO/);
  expectLaterWritesToLast(disk);
});

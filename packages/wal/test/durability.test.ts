/** Rules of the log that random histories seldom put to the test. */
import { Random, SimDisk } from '@quorate/testing';
import { describe, expect, it } from 'vitest';
import { BLOCK_BYTES } from '../src/format/blocks.ts';
import { type Wal, WalCorruptionError } from '../src/index.ts';
import { appendNow, DIRECTORY, diskWith, edited, entry, hardState, openOn, takeFiles } from './images.ts';
import { snapshotAt } from './log-model.ts';

function setUp(): { disk: SimDisk; wal: Wal } {
  const disk = new SimDisk(new Random(1, 'disk'));
  const { wal } = openOn(disk);
  appendNow(wal, { entries: [entry(1, 1)], hardState: hardState(1, 0) });
  return { disk, wal };
}

function fillSegment(wal: Wal): void {
  while (wal.segments().length < 2) appendNow(wal, { entries: [entry(wal.lastIndex() + 1, 1)] });
}

function fillWithHardStates(wal: Wal): void {
  while (wal.segments().length < 2) appendNow(wal, { hardState: hardState(2, 0) });
}

it('an entry is durable only in its own term, and no longer once its replacement is under way', () => {
  const { wal } = setUp();
  appendNow(wal, { entries: [entry(2, 1), entry(3, 1)] });
  wal.append({ entries: [entry(2, 2)], hardState: null, mustSync: true }, () => {});
  expect([1, 2, 3].map((index) => wal.isDurable(index, 1))).toEqual([true, false, false]);
  expect(wal.isDurable(2, 2)).toBe(false);
  wal.pump();
  expect([1, 2].map((term) => wal.isDurable(2, term))).toEqual([false, true]);
});

it('nor after that replacement has failed, since it may have reached the file', () => {
  const { disk, wal } = setUp();
  disk.inject({ operation: 'sync' });
  expect(() => appendNow(wal, { entries: [entry(1, 2)] })).toThrow('EIO');
  expect(wal.isDurable(1, 1)).toBe(false);
});

it('an entry is no longer durable once a snapshot that restarts the log is under way', () => {
  const { wal } = setUp();
  expect(wal.isDurable(1, 1)).toBe(true);
  wal.append({ entries: [], hardState: null, snapshotMarker: snapshotAt(5, 1), mustSync: true }, () => {});
  expect([wal.term(1), wal.isDurable(1, 1)]).toEqual([1, false]);
});

it('vote and snapshot marker outlive the segment that they were written to', () => {
  const { disk, wal } = setUp();
  appendNow(wal, { snapshotMarker: snapshotAt(1, 1) });
  fillSegment(wal);
  wal.release(wal.lastIndex());
  wal.pump();
  disk.crash();
  const again = openOn(disk);
  expect(again.wal.segments()).toHaveLength(1);
  expect(again.recovered).toMatchObject({ hardState: hardState(1, 0), snapshot: snapshotAt(1, 1) });
});

it('a segment that ends in hard states is not released while its entries are needed', () => {
  const { wal } = setUp();
  fillWithHardStates(wal);
  wal.release(0);
  expect(wal.entries(1, 2, 1e6)).toHaveLength(1);
});

it('the term at which a snapshot restarted the log outlives its segment', () => {
  const { disk, wal } = setUp();
  appendNow(wal, { snapshotMarker: snapshotAt(5, 2) });
  fillWithHardStates(wal);
  wal.release(5);
  wal.pump();
  disk.crash();
  const again = openOn(disk).wal;
  expect([again.segments().length, again.lastIndex(), again.term(5)]).toEqual([1, 5, 2]);
});

it('a torn write is cleared, since the next frame will have the same stamp', () => {
  const { disk, wal } = setUp();
  const { file, usedBytes } = wal.segments()[0]!;
  appendNow(wal, { entries: [entry(2, 1, Buffer.alloc(2_000, 1))] });
  const files = edited(takeFiles(disk), file, (bytes) => bytes.fill(0, usedBytes, usedBytes + BLOCK_BYTES));
  const torn = diskWith(files);
  expect(openOn(torn).recovered.repaired).toMatchObject({ offset: usedBytes });
  torn.crash();
  expect(openOn(torn).recovered.repaired).toBeNull();
});

it('a marker of another term restarts the log even just before its first entry', () => {
  const { wal } = setUp();
  appendNow(wal, { snapshotMarker: snapshotAt(5, 1), entries: [entry(6, 1)] });
  appendNow(wal, { snapshotMarker: snapshotAt(5, 2) });
  expect([wal.lastIndex(), wal.term(5)]).toEqual([5, 2]);
});

it('an entry that rots while the log is open is not handed out', () => {
  const { disk, wal } = setUp();
  appendNow(wal, { entries: [entry(2, 1, Buffer.alloc(400))] });
  const { file, usedBytes } = wal.segments()[0]!;
  disk.flipBit(`${DIRECTORY}/${file}`, usedBytes - BLOCK_BYTES / 2, 0);
  expect(() => wal.entries(2, 3, 1e6)).toThrow(WalCorruptionError);
});

describe('whenDurable', () => {
  const second = { entries: [entry(2, 1)], hardState: null, mustSync: true };

  it('waits for the batches before it, even while the log closes', async () => {
    const { wal } = setUp();
    wal.append(second, () => {});
    void wal.close();
    const outcome = await new Promise((done) => wal.whenDurable((error) => done([error, wal.lastIndex()])));
    expect(outcome).toEqual([null, 2]);
  });

  it('reports their failure, then and later', async () => {
    const { disk, wal } = setUp();
    disk.inject({ operation: 'sync' });
    wal.append(second, () => {});
    for (let time = 0; time < 2; time++)
      expect(await new Promise((done) => wal.whenDurable(done))).toMatchObject({ code: 'WAL_FAILED' });
  });
});

describe('a hard state that needs no sync', () => {
  const commitOnly = { entries: [], hardState: hardState(1, 1), mustSync: false };

  it('cannot change the vote', () => {
    const voting = { ...commitOnly, hardState: { ...hardState(1, 1), vote: 3n } };
    expect(() => setUp().wal.append(voting, () => {})).toThrow(RangeError);
  });

  it('shares the outcome of the batch before it', async () => {
    const { disk, wal } = setUp();
    disk.inject({ operation: 'sync' });
    wal.append({ entries: [entry(2, 1)], hardState: null, mustSync: true }, () => {});
    expect(await new Promise((done) => wal.append(commitOnly, done))).toMatchObject({ code: 'WAL_FAILED' });
  });

  it('never replaces a later one', async () => {
    const { disk, wal } = setUp();
    wal.append(commitOnly, () => {});
    appendNow(wal, { hardState: hardState(2, 1) });
    await wal.close();
    expect(openOn(disk).recovered.hardState).toEqual(hardState(2, 1));
  });
});

describe('case-16 a power loss after a restart that followed a failed sync', () => {
  function expectDurable(disk: SimDisk, lastIndex: number): void {
    for (let seed = 0; seed < 20; seed++) {
      const copy = disk.copy(new Random(seed, 'crash'));
      copy.crash();
      expect(openOn(copy).wal.lastIndex(), `seed ${seed}`).toBe(lastIndex);
    }
  }

  it('keeps the frame that the restart found', () => {
    const { disk, wal } = setUp();
    disk.inject({ operation: 'sync' });
    expect(() => appendNow(wal, { entries: [entry(2, 1)] })).toThrow('EIO');
    disk.kill();
    expect(openOn(disk).wal.lastIndex()).toBe(2);
    expectDurable(disk, 2);
  });

  it('keeps the segment that the restart found', () => {
    const { disk, wal } = setUp();
    // The first is for the spare file, the second for its new name.
    disk.inject({ operation: 'sync directory', nth: 2 });
    expect(() => fillSegment(wal)).toThrow('EIO');
    disk.kill();
    const again = openOn(disk).wal;
    expect(again.segments()).toHaveLength(2);
    appendNow(again, { entries: [entry(again.lastIndex() + 1, 1)] });
    expectDurable(disk, again.lastIndex());
  });
});

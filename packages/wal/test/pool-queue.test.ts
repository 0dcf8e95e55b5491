/** The queue of a real log, on a simulated disk and with a pool that the test moves one call at a time. */
import { Random, SimDisk } from '@quorate/testing';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { callBlocking } from '../src/disk-task.ts';
import { NO_FAILPOINTS } from '../src/failpoints.ts';
import { openWalInline } from '../src/index.ts';
import { readLog } from '../src/recovery/recovery.ts';
import { type IoPool, PoolQueue } from '../src/writer/pool-queue.ts';
import type { WriteQueueEvents } from '../src/writer/write-queue.ts';
import { DIRECTORY, entry, hardState, METADATA, SEGMENT_BYTES } from './images.ts';

/** The number of consecutive fast frames that enables direct calls. */
const IN_ROW = 32;

async function setUp(segmentBytes = 1 << 20, seed = 0) {
  const disk = new SimDisk(new Random(seed, 'disk'));
  const options = {
    directory: DIRECTORY,
    metadata: METADATA,
    segmentBytes,
    largeSegmentBytes: 2 * segmentBytes,
    disk,
  };
  await openWalInline(options).wal.close();
  const seen = { sizes: [] as number[], acknowledged: 0, failures: [] as unknown[] };
  const clock = { nowMs: 0, frameMs: 0 };
  const timers: (() => void)[] = [];
  const pooled: (() => string)[] = [];
  const writes: [start: number, end: number][] = [];
  const pool: IoPool = {
    start(call, done) {
      if (call.kind === 'write') writes.push([call.offset, call.offset + call.data.length]);
      pooled.push(() => {
        done(callBlocking(disk, call));
        return call.kind;
      });
    },
    nowMs: () => (clock.nowMs += clock.frameMs),
    setTimer: (_delayMs, callback) => timers.push(callback),
  };
  const events: WriteQueueEvents = {
    written(frames) {
      for (const frame of frames) seen.acknowledged += frame.batchCount;
    },
    failed: (cause) => seen.failures.push(cause),
  };
  const settings = { ...options, spareSegments: 1, noSync: false, failpoint: NO_FAILPOINTS };
  const queue = new PoolQueue(settings, readLog(disk, DIRECTORY)!.writer, events, pool);
  const submit = (bytes: number, mayBlock: boolean): void => {
    const lastIndex = seen.sizes.push(bytes);
    const entries = [entry(lastIndex, 1, new Uint8Array(bytes))];
    const rest = { hardState: hardState(1, lastIndex), marker: null, restart: false, lastTerm: 1 };
    queue.submit({ entries, lastIndex, ...rest }, mayBlock);
  };
  /** Returns the calls that went through the pool. */
  const drain = (): string[] => {
    const kinds: string[] = [];
    while (pooled.length > 0) kinds.push(pooled.shift()!());
    return kinds;
  };
  const append = (bytes: number, mayBlock: boolean): string[] => {
    submit(bytes, mayBlock);
    return drain();
  };
  const warmUp = (): string[][] => Array.from({ length: IN_ROW }, () => append(10, true));
  return { disk, options, queue, seen, clock, timers, pooled, writes, submit, drain, append, warmUp };
}

it('case-22 a power loss after any mixture of direct and pooled calls keeps what was acknowledged', async () => {
  const step = fc.tuple(fc.constantFrom('blocking', 'append', 'pool', 'pool', 'pool', 'timer'), fc.nat(900));
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 120, size: 'max' }), fc.nat(), async (steps, seed) => {
      const { disk, options, seen, timers, pooled, submit, warmUp } = await setUp(SEGMENT_BYTES, seed);
      warmUp();
      for (const [what, bytes] of steps) {
        if (what === 'pool') pooled.shift()?.();
        else if (what === 'timer') timers.shift()?.();
        else submit(bytes, what === 'blocking');
        expect(pooled.length).toBeLessThanOrEqual(1);
      }
      await Promise.resolve();
      expect(seen.failures).toEqual([]);
      if (pooled.length === 0) expect(seen.acknowledged).toBe(seen.sizes.length);
      disk.crash();
      const { wal, recovered } = openWalInline(options);
      const last = wal.lastIndex();
      expect(last).toBeGreaterThanOrEqual(seen.acknowledged);
      expect(recovered.hardState?.commit).toBe(last);
      expect(wal.entries(1, last + 1, 1e6).map(({ data }) => data.length)).toEqual(seen.sizes.slice(0, last));
    }),
  );
});

it('calls are direct once frames have been fast for a while, until one is slow', async () => {
  const { append, warmUp, clock } = await setUp();
  const allPooled = Array(IN_ROW).fill(['write', 'sync']);
  expect(warmUp()).toEqual(allPooled);
  expect(append(10, false)).toEqual(['sync']);
  clock.frameMs = 50;
  expect(append(10, true)).toEqual([]);
  clock.frameMs = 1;
  expect(warmUp()).toEqual(allPooled);
  expect(append(10, true)).toEqual([]);
});

it('a frame of some milliseconds sends only the syncs to the pool', async () => {
  const { append, warmUp, clock } = await setUp();
  clock.frameMs = 5;
  warmUp();
  expect(append(10, true)).toEqual(['sync']);
});

it('large frames and work on segments never block the caller', async () => {
  const { queue, append, warmUp, drain } = await setUp();
  warmUp();
  expect(append(127 * 1024, true)).toEqual([]);
  expect(append(133 * 1024, true)).toEqual(['write', 'sync']);
  const calls = Array.from({ length: 8 }, () => append(100 * 1024, true));
  expect(calls).toContainEqual(['create', 'sync directory', 'preallocate', 'sync']);
  expect(calls.at(-1)).toEqual(['write', 'sync', 'rename', 'sync directory', 'sync']);
  queue.release(2);
  expect(drain()).toEqual(['rename', 'sync directory']);
});

it('an append waits for the release of one segment, however many are due', async () => {
  const { disk, queue, append, submit, drain } = await setUp(SEGMENT_BYTES);
  for (let n = 0; n < 40; n++) append(SEGMENT_BYTES / 2, false);
  queue.release(Number.MAX_SAFE_INTEGER);
  submit(10, false);
  expect(drain().slice(1, 4)).toEqual(['sync directory', 'sync', 'remove']);
  expect(disk.list(DIRECTORY).filter((name) => name.endsWith('.wal'))).toHaveLength(1);
});

it('releases keep up with groups that each fill several segments', async () => {
  const { disk, queue, seen, submit, pooled } = await setUp(SEGMENT_BYTES);
  queue.release(Number.MAX_SAFE_INTEGER);
  for (let round = 0; round < 6; round++) {
    const submitted = seen.sizes.length;
    for (let n = 0; n < 3; n++) submit(5 << 20, false);
    while (seen.acknowledged <= submitted) await pooled.shift()!();
  }
  expect(disk.list(DIRECTORY).filter((name) => name.endsWith('.wal')).length).toBeLessThan(5);
});

it('the timer for a quiet log starts nothing while a release is under way', async () => {
  const { queue, timers, pooled, append } = await setUp(SEGMENT_BYTES);
  for (const bytes of [6_000, 2_000]) append(bytes, false);
  queue.release(2);
  timers.shift()!();
  expect(pooled).toHaveLength(1);
});

it('the first write into a page fills it, so that the page need not be read', async () => {
  const { append, writes } = await setUp();
  for (const bytes of [10, 3_300, 10, 2_700, 10]) append(bytes, false);
  expect(writes).toEqual([
    [512, 1024],
    [1024, 8192],
    [4608, 5120],
    [5120, 8192],
    [8192, 12_288],
  ]);
});

it('a quiet log prepares its next segment, gives way to an append, and then needs no timer', async () => {
  const { append, drain, timers, warmUp } = await setUp();
  warmUp();
  timers.shift()!();
  expect(drain()).toEqual([]);
  timers.shift()!();
  expect(append(10, true)).toEqual(['create', 'sync directory', 'preallocate', 'sync', 'sync']);
  timers.shift()!();
  // Three more steps, and the mark of a finished spare.
  expect(drain()).toHaveLength(7);
  expect(timers).toEqual([]);
});

it.each([true, false])('case-16 nothing is written after a failed sync (direct: %s)', async (mayBlock) => {
  const { disk, queue, seen, timers, append, warmUp } = await setUp();
  warmUp();
  disk.inject({ operation: 'sync', pathEnd: '.wal' });
  append(10, mayBlock);
  timers.shift()!();
  expect(append(10, false)).toEqual([]);
  await queue.close();
  expect(seen).toMatchObject({ acknowledged: IN_ROW, failures: [{ code: 'EIO' }] });
});

import { expect, test } from 'vitest';
import type { FlushContext } from '../flush/context.ts';
import { RemovalSchedule } from '../flush/removal-schedule.ts';
import { DEFAULT_LIMITS } from '../options.ts';
import type { ReadView } from '../read/view.ts';

/** Runs one slice beside a writer. `finishPause` returns how long the pause after it has lasted. */
function runSlice(sliceMs: number, written = 1, keys = 0) {
  const state = { nowMs: 0, appliedIndex: 0, fileBytes: 1000, isAwaited: false };
  const timers: [delayMs: number, callback: () => void][] = [];
  const reader = { get() {}, refresh() {}, stats: () => state };
  let resumedMs = Number.NaN;
  const context: FlushContext = {
    view: { revision: 10, reader, heads: { count: () => keys } } as unknown as ReadView,
    limits: DEFAULT_LIMITS,
    monotonicMs: () => state.nowMs,
    afterPoll() {},
    advance() {
      resumedMs = state.nowMs;
    },
    setTimer(delayMs, callback) {
      timers.push([delayMs, callback]);
      return { cancel() {} };
    },
    submit(_job, done) {
      state.nowMs += sliceMs;
      state.appliedIndex++;
      context.view.revision++;
      schedule.addWritten(written);
      done({ kind: 'removed', finished: false, records: 1000 });
    },
  };
  const schedule = new RemovalSchedule(context);
  schedule.advance(5, 5, { appliedIndex: () => state.appliedIndex, isAwaited: () => state.isAwaited });
  const finishPause = (): number => {
    for (const [delayMs, callback] of timers) {
      state.nowMs += delayMs;
      callback();
    }
    return resumedMs - sliceMs;
  };
  return { state, schedule, finishPause };
}

test.each([
  [10, 20],
  [620, 1240],
  [20_000, 2000],
])('after a slice of %d ms, removal leaves the disk to writers for %d ms', (sliceMs, pauseMs) => {
  expect(runSlice(sliceMs).finishPause()).toBe(pauseMs);
});

test.each([{ isAwaited: true }, { fileBytes: 2000 }])('a long pause ends early on %o', (change) => {
  const { state, finishPause } = runSlice(620);
  Object.assign(state, change);
  expect(finishPause()).toBe(100);
});

test('a long pause ends early for a physical compaction', () => {
  const { schedule, finishPause } = runSlice(620);
  schedule.waiting.push({ revision: 5, done() {} });
  expect(finishPause()).toBe(100);
});

test.each([
  { written: 500, keys: 10_000, pauseMs: 20 },
  { written: 501, keys: 10_000, pauseMs: 0 },
  { written: 501, keys: 100_000, pauseMs: 20 },
])('beside one revision of $written records among $keys keys, it pauses for $pauseMs ms', (row) => {
  expect(runSlice(10, row.written, row.keys).finishPause()).toBe(row.pauseMs);
});

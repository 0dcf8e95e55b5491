import { expect, test } from 'vitest';
import type { FlushContext } from '../flush/context.ts';
import { DEFAULT_LIMITS } from '../options.ts';
import type { ReadView } from '../read/view.ts';
import { RemovalSchedule } from './removal-schedule.ts';

test.each([
  ['a fast disk', { sliceMs: 10 }, 20],
  ['a slow disk', { sliceMs: 600 }, 1200],
  ['a disk that hung', { sliceMs: 20_000 }, 2000],
  ['a slow disk, while a client waits', { sliceMs: 600, isPhysical: true }, 100],
  ['a slow disk, while the file grows', { sliceMs: 600, grows: true }, 100],
])('the pause that removal leaves to writers on %s', (_, slice, pauseMs) => {
  const state = { nowMs: 0, appliedIndex: 0, fileBytes: 1000 };
  const pausesMs: number[] = [];
  const reader = { get() {}, refresh() {}, stats: () => state };
  const context: FlushContext = {
    view: { revision: 10, reader } as unknown as ReadView,
    limits: DEFAULT_LIMITS,
    monotonicMs: () => state.nowMs,
    afterPoll() {},
    advance() {},
    setTimer(delayMs) {
      pausesMs.push(delayMs);
      return { cancel() {} };
    },
    submit(_job, done) {
      state.nowMs += slice.sliceMs;
      state.appliedIndex++;
      if ('grows' in slice) state.fileBytes *= 2;
      done({ kind: 'removed', finished: false, records: 1000 });
    },
  };
  const schedule = new RemovalSchedule(context);
  if ('isPhysical' in slice) schedule.waiting.push({ revision: 5, done() {} });
  schedule.advance(5, 5, { appliedIndex: () => state.appliedIndex, isAwaited: () => false });
  expect(pausesMs).toEqual([pauseMs]);
});

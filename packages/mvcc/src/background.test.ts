import { beforeEach, expect, test } from 'vitest';
import { allowedMs, BackgroundScheduler, inBackground, type TurnClock } from './background.ts';
import { Slicer } from './read/sliced.ts';

let nowMs: number;
let polled: (() => void)[];
let clock: TurnClock;

beforeEach(() => {
  nowMs = 0;
  polled = [];
  const loop: TurnClock = { monotonicMs: () => nowMs, afterPoll: (callback) => polled.push(callback) };
  const background = new BackgroundScheduler(loop);
  clock = { ...loop, afterPoll: (callback) => background.afterPoll(callback), background };
});

function turns(count: number): void {
  for (let i = 0; i < count; i++) for (const callback of polled.splice(0)) callback();
}

/** Endless reads that use all the time they are given. */
function startReads(count: number): { workedMs: number } {
  const slicer = new Slicer({ ...clock, sliceMs: 2 });
  const reads = { workedMs: 0 };
  const step = (_clockMs: unknown, deadlineMs: number): null => {
    reads.workedMs += deadlineMs - nowMs;
    nowMs = deadlineMs;
    return null;
  };
  for (let i = 0; i < count; i++)
    slicer.run(
      () => ({ step }),
      () => {},
      () => {},
    );
  return reads;
}

/** A request of `steps` turns, each of which takes `stepMs`. */
function request(steps: number, stepMs: number, done = (): void => {}): void {
  clock.afterPoll(() => {
    nowMs += stepMs;
    if (steps === 1) done();
    else request(steps - 1, stepMs, done);
  });
}

test.each([1, 100])('beside %i reads, a request waits for one short slice at most', (count) => {
  startReads(count);
  turns(10);
  const sentMs = nowMs;
  let tookMs = 0;
  turns(1);
  request(5, 0.1, () => {
    tookMs = nowMs - sentMs;
  });
  turns(10);
  expect(tookMs).toBeCloseTo(0.25 + 0.5);
});

test.each([
  [1, 0.1, 1 / 2],
  [100, 0.1, 1 / 2],
  [100, 6, 1 / 2],
  [1, 20, 1 / 3],
  [100, 32, 1 / 3],
  // Overtime has its limit.
  [1, 306, 34 / 340],
])('%i reads beside endless requests of %f ms a turn get %f of the time', (count, stepMs, share) => {
  const reads = startReads(count);
  request(Number.POSITIVE_INFINITY, stepMs);
  turns(20_000);
  expect(reads.workedMs / nowMs).toBeCloseTo(share, 1);
});

test('a job is not crowded out by another that has many tasks', () => {
  startReads(100);
  const lone = startReads(1);
  turns(10_000);
  expect(lone.workedMs / nowMs).toBeCloseTo(1 / 2, 1);
});

test('time without jobs is owed to nobody, and the loop comes to rest after the last', () => {
  const allowed: number[] = [];
  nowMs = 1_000;
  inBackground(clock, () => allowed.push(allowedMs(clock, 2)));
  turns(1);
  expect([...allowed, allowedMs(clock, 2)]).toEqual([0.25, 2]);
  expect(polled).toEqual([]);
});

test('a slice that throws does not stop the others', () => {
  let hasRun = false;
  inBackground(clock, () => {
    throw new Error('broken');
  });
  inBackground(clock, () => {
    hasRun = true;
  });
  expect(() => turns(1)).toThrow('broken');
  turns(1);
  expect(hasRun).toBe(true);
});

test('overtime reaches a job that goes on only after a promise', async () => {
  let workedMs = 0;
  const slice = (): void => {
    nowMs += 0.5;
    workedMs += 0.5;
    queueMicrotask(() => inBackground(clock, slice));
  };
  slice();
  request(Number.POSITIVE_INFINITY, 40);
  for (let i = 0; i < 10_000; i++) await Promise.resolve(polled.shift()!());
  expect(workedMs / nowMs).toBeCloseTo(1 / 3, 1);
});

test("a later job does not inherit an earlier one's overtime", () => {
  request(1, 100);
  inBackground(clock, () => {});
  turns(1);
  nowMs += 1_000;
  inBackground(clock, () => {});
  expect(polled).toHaveLength(1);
});

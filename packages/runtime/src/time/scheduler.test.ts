import { beforeEach, expect, test } from 'vitest';
import { allowedMs, type Steps, type TurnClock, WorkQueue, withScheduler } from '../index.ts';

let nowMs: number;
let polled: (() => void)[];
let clock: TurnClock;

beforeEach(() => {
  nowMs = 0;
  polled = [];
  const loop: TurnClock = { monotonicMs: () => nowMs, afterPoll: (callback) => polled.push(callback) };
  clock = withScheduler(loop);
});

function turns(count: number): void {
  for (let i = 0; i < count; i++) for (const callback of polled.splice(0)) callback();
}

/** Endless reads that use all the time they are given. */
function startReads(count: number): { workedMs: number } {
  const queue = new WorkQueue(clock, 'scans');
  const reads = { workedMs: 0 };
  function* read(): Steps<void> {
    for (;;) {
      const costMs = allowedMs(clock, 2);
      reads.workedMs += costMs;
      nowMs += costMs;
      yield;
    }
  }
  for (let i = 0; i < count; i++) queue.add(read());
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
  [1, 306, 40 / 346],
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

test('however many queues have jobs, a turn is bounded', () => {
  for (let i = 0; i < 100; i++) startReads(1);
  request(Number.POSITIVE_INFINITY, 10);
  for (let turn = 0; turn < 100; turn++) {
    const fromMs = nowMs;
    turns(1);
    expect(nowMs - fromMs).toBeLessThanOrEqual(10 + 32 + 8);
  }
});

test('time without jobs is owed to nobody, and the loop comes to rest after the last', () => {
  const allowed: number[] = [];
  nowMs = 1_000;
  clock.scheduler!.add(() => allowed.push(allowedMs(clock, 2)));
  turns(1);
  expect([...allowed, allowedMs(clock, 2)]).toEqual([0.25, 2]);
  expect(polled).toEqual([]);
});

test('a slice that throws does not stop the others', () => {
  let hasRun = false;
  clock.scheduler!.add(() => {
    throw new Error('broken');
  });
  clock.scheduler!.add(() => {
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
    queueMicrotask(() => clock.scheduler!.add(slice));
  };
  slice();
  request(Number.POSITIVE_INFINITY, 40);
  for (let i = 0; i < 10_000; i++) await Promise.resolve(polled.shift()!());
  expect(workedMs / nowMs).toBeCloseTo(1 / 3, 1);
});

test("a later job does not inherit an earlier one's overtime", () => {
  request(1, 100);
  clock.scheduler!.add(() => {});
  turns(1);
  nowMs += 1_000;
  clock.scheduler!.add(() => {});
  expect(polled).toHaveLength(1);
});

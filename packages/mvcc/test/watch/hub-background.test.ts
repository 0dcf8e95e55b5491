/** Which part of catching up waits in the background. There, slices run only when the test says so. */
import { beforeEach, expect, test, vi } from 'vitest';
import { client, env, hub, open, put, start, store, stream } from './hub-stage.ts';
import { watching } from './recorder.ts';

const slices: (() => void)[] = [];
const scheduler = { sliceMs: Number.POSITIVE_INFINITY, add: (slice: () => void) => slices.push(slice) };

beforeEach(() => {
  // Each slice reads one revision.
  start({ sliceBytes: 1 });
  slices.length = 0;
  Object.assign(env, { scheduler });
});

function write(revisions: number): void {
  for (let i = 0; i < revisions; i++) put('k');
}

function watchBehind(revisions: number): void {
  write(revisions);
  open(watching('k', { startRevision: 2 }));
  env.settle();
}

function runSlices(count: number): void {
  scheduler.sliceMs = 0.25;
  for (let i = 0; i < count; i++) slices.shift()?.();
  scheduler.sliceMs = Number.POSITIVE_INFINITY;
}

test('a new watch that needs one slice does not wait', () => {
  watchBehind(1);
  expect(client.eventsOf(0)).toHaveLength(1);
});

test('a longer replay waits, and live watches do not', () => {
  watchBehind(100);
  open(watching('k', { id: 1 }));
  write(1);
  env.settle();
  expect(client.received.map(({ id }) => id)).toEqual([1]);
});

test('a round also ends if slices are given no time at all', () => {
  start({ sliceBytes: 1, sliceMs: 0 });
  watchBehind(20);
  expect(client.received.map(({ events }) => events.length)).toEqual([16, 4]);
});

test('short slices do not make more responses', () => {
  watchBehind(100);
  runSlices(100);
  expect(client.received.map(({ events }) => events.length)).toEqual([100]);
});

test.each([
  [2, 1],
  [10, 0],
])(
  'when %i revisions are written for 20 that are replayed, %i watches stay in the background',
  (written, left) => {
    watchBehind(1_000);
    for (let period = 0; period < 3; period++) {
      write(written);
      runSlices(20);
      env.advance(50);
    }
    expect(hub.stats().slowWatches).toBe(left);
    runSlices(2_000);
    expect(client.eventsOf(0)).toHaveLength(store.revision - 1);
  },
);

test.each([
  [500, 0],
  [2_000, 1],
])('%i ms after a replay was outpaced, %i new ones wait', (pauseMs, left) => {
  watchBehind(100);
  write(100);
  env.advance(50);
  runSlices(1);
  env.advance(pauseMs);
  watchBehind(100);
  expect(hub.stats().slowWatches).toBe(left);
});

test('a progress request that waited for an outpaced replay is answered without a further write', () => {
  start({ sliceBytes: 1 });
  open(watching('k'));
  // Time passes between turns, so that the replay is owed several slices in each.
  Object.assign(env, { afterPoll: (callback: () => void) => env.setTimer(1, callback) });
  const onProgress = vi.spyOn(client, 'onProgress');
  const isFull = vi.spyOn(client, 'isFull');
  for (const revisions of [20, 20, 20, 20, 20, 100]) {
    isFull.mockReturnValue(true);
    write(revisions);
    env.advance(30);
    if (revisions === 100) stream.requestProgress();
    isFull.mockReturnValue(false);
    stream.resume();
    env.advance(10);
  }
  env.advance(1_000);
  expect(onProgress.mock.calls).toEqual([[null, store.revision]]);
});

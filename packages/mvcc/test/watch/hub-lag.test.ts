/** Watches beside writers that would outpace them. */
import { beforeEach, expect, it, vi } from 'vitest';
import { client, env, hub, open, put, start, store } from './hub-stage.ts';
import { prefix } from './recorder.ts';

const TURNS = 100;

let nowMs: number;

beforeEach(() => {
  start();
  nowMs = 0;
  env.monotonicMs = () => nowMs;
  open(prefix('k', { withPrevious: true }));
  put('k');
  env.settle();
});

/** Makes each previous record take that long. */
function slowReads(costMs: number): void {
  const getBefore = store.getBefore.bind(store);
  store.getBefore = (record) => {
    nowMs += costMs;
    return getBefore(record);
  };
}

/** Puts ten times in 4 ms before each of the hub's turns. */
function flood(value = 'v'): { behind: number; slowWatches: number; longestTurnMs: number } {
  let longestTurnMs = 0;
  for (let turn = 0; turn < TURNS; turn++) {
    for (let i = 0; i < 10; i++) put('k', value);
    nowMs += 4;
    const beganMs = nowMs;
    env.turn();
    longestTurnMs = Math.max(longestTurnMs, nowMs - beganMs);
  }
  const behind = store.revision - client.received.at(-1)!.revision;
  const { slowWatches } = hub.stats();
  env.settle();
  const revisions = client.eventsOf(0).map((event) => Number(/@(\d+)/.exec(event)![1]));
  expect(revisions).toEqual(Array.from({ length: store.revision - 1 }, (_, i) => 2 + i));
  return { behind, slowWatches, longestTurnMs };
}

it('delivery gets the time that it needs to keep up', () => {
  slowReads(0.5);
  expect(flood().behind).toBeLessThan(150);
});

it('but no more than eight slices and a last read in a turn', () => {
  slowReads(2);
  expect(flood().longestTurnMs).toBeLessThanOrEqual(8 * 2 + 2);
});

it('sem-116 revisions share a response only while delivery lags', () => {
  slowReads(0.5);
  flood();
  expect(client.received.length).toBeLessThan(3 * TURNS);
  client.received.length = 0;
  put('k');
  put('k');
  env.settle();
  expect(client.received).toHaveLength(2);
});

it('one long backlog takes no more than its share', () => {
  slowReads(1);
  const reads = vi.spyOn(store, 'getBefore');
  for (let i = 0; i < 300; i++) put('k');
  for (let turn = 0; turn < 100; turn++) env.turn();
  expect(reads).toHaveBeenCalledTimes(200);
});

it('a large response takes no further revision', () => {
  slowReads(0.5);
  flood('v'.repeat(40_000));
  expect(client.received.length).toBeGreaterThanOrEqual(10 * TURNS);
});

it('a watch that resumes gains on the writers', () => {
  start({ sliceBytes: 1 });
  env.monotonicMs = () => nowMs;
  for (let i = 0; i < 100; i++) put('k');
  open(prefix('k', { withPrevious: true, startRevision: 2 }));
  slowReads(0.25);
  expect(flood().slowWatches).toBe(0);
});

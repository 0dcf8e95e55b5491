/** Many watches on one range: when revisions share a response, and who never waits for that. */
import { beforeEach, expect, it } from 'vitest';
import { client, env, hub, open, put, start, store, stream } from './hub-stage.ts';
import { prefix, watching } from './recorder.ts';

/** The interval for this many watches is 4 ms. */
const WATCHES = 100;

function openCrowd(options: Parameters<typeof open>[0], count = WATCHES): void {
  for (let i = 0; i < count; i++) open(options);
}

function putAndSettle(key: string, value?: string): void {
  put(key, value);
  env.settle();
}

/** Uses up the range's burst with revisions 2 to 6, so that revision 7 is held back. */
function holdOne(): void {
  for (let i = 0; i < 6; i++) putAndSettle('k');
  expect(client.eventsOf(0)).toHaveLength(5);
  client.received.length = 0;
}

/** Header revision and number of events of each response. */
const responsesOf = (id: number) =>
  client.received.filter((each) => each.id === id).map(({ revision, events }) => [revision, events.length]);

beforeEach(() => {
  start();
  openCrowd(prefix('k', { withPrevious: true }));
});

it('sem-116 queued revisions share a response, whose header names the last of them', () => {
  for (const key of ['k1', 'k2', 'unwatched']) put(key);
  env.settle();
  expect(responsesOf(0)).toEqual([[3, 2]]);
  expect(new Set(client.groups).size).toBe(1);
});

it("a crowd's group is marked as shared, and a lone watch's is not", () => {
  open(prefix('lone'));
  putAndSettle('k');
  putAndSettle('lone');
  expect([...new Set(client.groups)].map(({ isShared }) => isShared)).toEqual([true, false]);
});

it('changes at a moderate rate are never delayed', () => {
  for (let count = 1; count <= 20; count++) {
    putAndSettle('k');
    expect(responsesOf(0)).toHaveLength(count);
    env.advance(4);
  }
});

it.each([
  [0, 4],
  [1_900, 25],
])('with %i more watches, rapid changes are collected for %i ms', (more, intervalMs) => {
  openCrowd(prefix('k'), more);
  holdOne();
  env.advance(intervalMs - 1);
  putAndSettle('k');
  expect(client.received).toEqual([]);
  env.advance(1);
  env.settle();
  expect(responsesOf(0)).toEqual([[8, 2]]);
});

it.each([1, WATCHES])('a quiet range with %i watches does not wait for a busy one', (count) => {
  openCrowd(watching('other'), count);
  holdOne();
  putAndSettle('other');
  expect(responsesOf(WATCHES)).toEqual([[8, 1]]);
});

it('a progress request is answered at once, after the held events', () => {
  holdOne();
  stream.requestProgress();
  env.settle();
  expect(responsesOf(0)).toEqual([[7, 1]]);
  expect(client.received.at(-1)).toMatchObject({ kind: 'progress', revision: 7 });
});

it('a held event keeps its previous record through a compaction', () => {
  holdOne();
  store.compact(7);
  env.advance(4);
  env.settle();
  expect(client.eventsOf(0)).toEqual(['put k@7 = v (was v@6)']);
});

it('large events are not collected beyond the size limit of a response', () => {
  openCrowd(watching('large'), 16);
  for (let i = 0; i < 4; i++) put('large', 'x'.repeat(600_000));
  env.settle();
  expect(responsesOf(WATCHES).map(([, events]) => events)).toEqual([2, 2]);
});

it('large previous records count towards that limit, however small the events are', () => {
  for (let i = 0; i < 4; i++) putAndSettle(`large${i}`, 'x'.repeat(600_000));
  openCrowd(prefix('large', { withPrevious: true }), 16);
  for (let i = 0; i < 4; i++) put(`large${i}`);
  env.settle();
  expect(responsesOf(WATCHES).map(([, events]) => events)).toEqual([2, 2]);
});

it('they also count for a watch that catches up', () => {
  for (let i = 0; i < 4; i++) put(`large${i}`, 'x'.repeat(600_000));
  for (let i = 0; i < 4; i++) putAndSettle(`large${i}`);
  open(prefix('large', { withPrevious: true, startRevision: 6 }));
  env.settle();
  expect(responsesOf(WATCHES).map(([, events]) => events)).toEqual([2, 2]);
});

it('a crowd catches up in responses of many revisions', () => {
  for (let i = 0; i < 100; i++) put('old', 'x'.repeat(500));
  openCrowd(watching('old', { startRevision: 2 }));
  env.settle();
  expect(responsesOf(WATCHES)).toEqual([[101, 100]]);
});

it('closing the hub leaves no timer', () => {
  holdOne();
  hub.close();
  expect(env.timerCount).toBe(0);
});

/** The work that one large revision causes. */
import { EventGroup, WatchHub } from '@quorate/mvcc';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { apply, client, env, open, put, start, store, stream } from './hub-stage.ts';
import { RealStore } from './real-store.ts';
import { prefix, watching } from './recorder.ts';

const KEYS = Array.from({ length: 100 }, (_, index) => `k${100 + index}`);
const puts = KEYS.map((key) => ({ put: key }));

beforeEach(() => start({ sliceMs: 1 }));
afterEach(() => vi.restoreAllMocks());

it.each([
  ['filters them out', { withoutPuts: true }],
  ['starts later', { startRevision: 99 }],
])('the watches of a range are not scanned for every event because one %s', (_, options) => {
  open(prefix('k'));
  open(prefix('k', options));
  const { watches } = open(prefix('k')).entry!;
  const scans = vi.fn(() => watches.values());
  watches[Symbol.iterator] = scans;
  apply(...puts);
  env.settle();
  expect([0, 1, 2].map((id) => client.eventsOf(id).length)).toEqual([100, 0, 100]);
  expect(scans).toHaveBeenCalledTimes(1);
});

it('a watch that filters out the first events of a revision gets the later ones', () => {
  open(prefix('k'));
  open(prefix('k', { withoutPuts: true }));
  apply(...puts, { delete: 'k100' });
  env.settle();
  expect(client.eventsOf(1)).toEqual(['delete k100@2']);
});

it('overlapping ranges need one group each, not one for every event', () => {
  for (const key of KEYS.slice(0, 3)) open(watching(key, { end: 'l' }));
  const steps = vi.spyOn(EventGroup.prototype, 'with');
  apply(...puts);
  env.settle();
  expect([0, 1, 2].map((id) => client.eventsOf(id).length)).toEqual([100, 99, 98]);
  expect(steps.mock.calls.length).toBeLessThan(10);
});

it.each([
  ['event', 'x'.repeat(100_000), ''],
  ['previous record', '', 'x'.repeat(100_000)],
])('a turn can end after any response with a large %s', (_, value, previous) => {
  put('k', previous);
  for (let i = 0; i < 10; i++) open(watching('k', { withPrevious: true, fragment: true }));
  vi.spyOn(env, 'monotonicMs').mockImplementation(() => client.received.length);
  put('k', value);
  env.turn();
  expect(client.received).toHaveLength(1);
  env.settle();
  expect(client.received).toHaveLength(10);
});

describe('a revision that takes several turns to match', () => {
  beforeEach(() => {
    start({ sliceMs: 0, sliceEvents: 10 });
    open(prefix('k'));
    apply(...puts);
    env.turn();
  });

  it('arrives in one response, and no progress is reported before it', () => {
    stream.requestProgress();
    for (let turn = 0; turn < 5; turn++) env.turn();
    expect(client.received).toEqual([]);
    env.settle();
    expect(client.eventsOf(0)).toHaveLength(100);
    expect(client.received).toHaveLength(2);
  });

  it('reaches a watch that comes meanwhile whole, or not at all', () => {
    open(prefix('k', { startRevision: 2 }));
    open(prefix('k'));
    env.settle();
    expect([0, 1, 2].map((id) => client.eventsOf(id).length)).toEqual([100, 100, 0]);
  });
});

describe('catching up with such a revision', () => {
  beforeEach(() => {
    start({ sliceMs: 0, sliceEvents: 10 });
    apply(...puts);
    put('k');
    open(prefix('k', { startRevision: 2 }));
    for (let turn = 0; turn < 3; turn++) env.turn();
    expect(client.received).toEqual([]);
  });

  it('a watch that comes meanwhile gets it whole too', () => {
    open(prefix('k', { startRevision: 2 }));
    env.settle();
    expect([0, 1].map((id) => client.eventsOf(id).length)).toEqual([101, 101]);
  });

  it('a watch that is cancelled meanwhile gets none of it', () => {
    open(watching('other', { startRevision: 3 }));
    stream.cancel(0);
    env.settle();
    expect(client.received).toEqual([]);
  });

  it('a compaction does not cut it short', () => {
    put('k');
    store.compact(4);
    env.settle();
    expect(client.received[0]!.events.slice(0, 100)).toEqual(KEYS.map((key) => `put ${key}@2 = `));
  });
});

it('a revision that fills its response half-way through is caught up with whole', () => {
  start({ sliceMs: 0, sliceEvents: 10 });
  apply(...KEYS.map((key) => ({ put: key, value: 'v'.repeat(20_000) })));
  open(prefix('k', { startRevision: 2 }));
  env.settle();
  expect(client.received.map(({ events }) => events.length)).toEqual([100]);
});

it('watches that keep coming from further back do not make another read a revision anew', () => {
  const real = new RealStore(env);
  real.apply({ put: 'before' });
  real.apply(...puts);
  const onReal = new WatchHub(real, env, { sliceBytes: 1 }).openStream(client);
  open(prefix('k', { startRevision: 3 }), onReal);
  for (let turn = 0; turn < 1_000 && client.eventsOf(0).length === 0; turn++) {
    env.turn();
    if (turn % 50 === 0) open(watching('other', { startRevision: 2 }), onReal);
  }
  expect(client.eventsOf(0)).toHaveLength(100);
});

it('the revisions behind a huge one reach their watches although a compaction follows at once', () => {
  open(watching('quiet'));
  put('huge', 'v'.repeat(9 << 20));
  for (const key of ['quiet', 'other']) put(key);
  store.compact(store.revision);
  env.settle();
  expect(client.eventsOf(0)).toEqual(['put quiet@3 = v']);
});

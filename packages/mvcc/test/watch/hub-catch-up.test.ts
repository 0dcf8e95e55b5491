/** Watches that are behind, bursts, and revisions too large for one turn: read from the store in slices. */
import { beforeEach, describe, expect, it } from 'vitest';
import { apply, client, env, hub, open, put, start, store, stream } from './hub-stage.ts';
import { prefix, Recorder, watching } from './recorder.ts';

beforeEach(() => start());

describe('catching up', () => {
  it('sem-116 sends whole revisions in batches, with the revision of the store', () => {
    for (let i = 0; i < 10; i++) put('k', `${i}`);
    open(watching('k', { startRevision: 4 }));
    env.settle();
    expect(client.received).toHaveLength(1);
    expect(client.received[0]).toMatchObject({ revision: 11 });
    expect(client.eventsOf(0)).toHaveLength(8);
  });

  it('sem-116 at most 1,000 revisions come in one response, and none is lost between two', () => {
    for (let i = 0; i < 2_500; i++) put('k', `${i}`);
    open(watching('k', { startRevision: 2 }));
    env.settle();
    expect(client.received.map((entry) => entry.events.length)).toEqual([1_000, 1_000, 500]);
    expect(client.eventsOf(0)).toEqual(Array.from({ length: 2_500 }, (_, i) => `put k@${i + 2} = ${i}`));
  });

  it('a header never names a revision whose events are still to come', () => {
    for (let i = 0; i < 5; i++) put('k', 'x'.repeat(600_000));
    put('other', '');
    open(watching('k', { startRevision: 2 }));
    env.settle();
    expect(client.received.map(({ revision }) => revision)).toEqual([3, 5, 7]);
  });

  it('sem-116 how often the store is read for it does not show', () => {
    start({ sliceBytes: 1 });
    for (let i = 0; i < 8; i++) put('k', `${i}`);
    open(watching('k', { startRevision: 2 }));
    env.settle();
    expect(store.readCount).toBeGreaterThan(4);
    expect(client.received.map((entry) => entry.events.length)).toEqual([8]);
  });

  it('large events: a response stays below what gRPC clients take, but for one that takes fragments', () => {
    for (let i = 0; i < 10; i++) put('k', 'x'.repeat(600_000));
    open(watching('k', { id: 1, startRevision: 2 }));
    env.settle();
    open(watching('k', { id: 2, startRevision: 2, fragment: true }));
    env.settle();
    const sizes = (id: number) =>
      client.received.filter((entry) => entry.id === id).map((entry) => entry.events.length);
    expect(sizes(1)).toEqual([2, 2, 2, 2, 2]);
    expect(sizes(2)).toEqual([10]);
  });

  it('watches that begin ever earlier each get their own part of the history', () => {
    for (let i = 0; i < 5_000; i++) put('k', `${i}`);
    const starts = [5_000, 4_999, 4_200, 3_500, 3_499, 900, 2];
    for (const startRevision of starts) open(watching('k', { startRevision }));
    env.settle();
    expect(starts.map((_, id) => client.eventsOf(id).length)).toEqual(starts.map((from) => 5_002 - from));
  });

  it('sem-117 one walk serves many: a hundred watches at near positions read the log once', () => {
    for (let i = 0; i < 200; i++) put(`k${i}`);
    for (let i = 0; i < 100; i++) open(prefix('k', { startRevision: 2 + i }));
    store.readCount = 0;
    env.settle();
    expect(store.readCount).toBe(1);
    for (let i = 0; i < 100; i++) expect(client.eventsOf(i)).toHaveLength(200 - i);
  });

  it('watches from all over a long history read it a few times, not once each', () => {
    const REVISIONS = 60_000;
    start({ sliceBytes: 10_000 });
    for (let i = 0; i < REVISIONS; i++) put(`k${i % 1_500}`);
    open(watching('k0', { id: 100, startRevision: 2 }));
    env.settle();
    const readsOfOne = store.readCount;
    for (let id = 1; id < 40; id++) open(watching('k0', { id, startRevision: 2 + REVISIONS - 1_500 * id }));
    env.settle();
    for (let id = 1; id < 40; id++) expect(client.eventsOf(id)).toHaveLength(id);
    expect(store.readCount - readsOfOne).toBeLessThan(4 * readsOfOne);
  });

  it('a watch far behind does not hold up one that is near', () => {
    start({ sliceBytes: 1 });
    for (let i = 0; i < 5_000; i++) put(`k${i}`);
    open(prefix('k', { id: 1, startRevision: 2 }));
    open(prefix('k', { id: 2, startRevision: 4_990 }));
    while (client.eventsOf(2).length < 12) expect(env.turn()).toBe(true);
    expect(client.eventsOf(1).length).toBeLessThan(100);
    env.settle();
    expect(client.eventsOf(1)).toHaveLength(5_000);
  });

  it('events applied meanwhile come once: in the walk or live, not both', () => {
    start({ sliceBytes: 1 });
    for (let i = 0; i < 50; i++) put('k', `${i}`);
    open(watching('k', { startRevision: 2 }));
    for (let i = 50; i < 100; i++) {
      env.turn();
      put('k', `${i}`);
    }
    env.settle();
    put('k', '100');
    env.settle();
    expect(client.eventsOf(0)).toEqual(Array.from({ length: 101 }, (_, i) => `put k@${i + 2} = ${i}`));
    expect(hub.stats().slowWatches).toBe(0);
  });

  it('sem-112 a walk that compaction passes ends with the compact revision', () => {
    start({ sliceBytes: 1 });
    for (let i = 0; i < 20; i++) put('k', `${i}`);
    open(watching('k', { startRevision: 2 }));
    for (let i = 0; i < 5; i++) env.turn();
    store.compact(15);
    env.settle();
    put('k', 'later');
    env.settle();
    const seen = client.eventsOf(0);
    expect(seen).toEqual(Array.from({ length: seen.length }, (_, i) => `put k@${i + 2} = ${i}`));
    expect(client.received.at(-1)).toEqual({ kind: 'compacted', id: 0, revision: 15, events: [] });
  });

  it('sem-112 sem-113 the id of a watch that compaction ended is taken until it is cancelled', () => {
    for (let i = 0; i < 5; i++) put('k', `${i}`);
    store.compact(4);
    open(watching('k', { id: 7, startRevision: 2 }));
    env.settle();
    expect(client.received).toEqual([{ kind: 'compacted', id: 7, revision: 4, events: [] }]);
    expect(stream.create(watching('k', { id: 7 }))).toBe('DUPLICATE_ID');
    expect([stream.cancel(7), stream.cancel(7)]).toEqual([true, false]);
    open(watching('k', { id: 7 }));
  });

  it('sem-112 compaction ends only the watches of a walk that still need what is gone', () => {
    for (let i = 0; i < 20; i++) put('k', `${i}`);
    open(watching('k', { id: 1, startRevision: 2 }));
    open(watching('k', { id: 2, startRevision: 18 }));
    store.compact(17);
    env.settle();
    expect(client.received[0]).toMatchObject({ kind: 'compacted', id: 1 });
    expect(client.eventsOf(2)).toHaveLength(4);
  });

  it('sem-127 goes on from its position when the store moved ahead by a snapshot', () => {
    open(watching('k'));
    put('k', 'seen');
    env.settle();
    store.apply({ put: 'k', value: 'installed' });
    store.apply({ put: 'k', value: 'too' });
    hub.storeAdvanced();
    env.settle();
    expect(client.eventsOf(0)).toEqual(['put k@2 = seen', 'put k@3 = installed', 'put k@4 = too']);
  });

  it('sem-127 a snapshot that lacks what live watches need ends them, future ones stay', () => {
    open(watching('k', { id: 1 }));
    open(watching('k', { id: 2, startRevision: 30 }));
    for (let i = 0; i < 10; i++) store.apply({ put: 'k', value: `${i}` });
    store.compact(8);
    hub.storeAdvanced();
    env.settle();
    expect(client.received).toEqual([{ kind: 'compacted', id: 1, revision: 8, events: [] }]);
    expect(stream.size).toBe(1);
  });
});

describe('a search of the index', () => {
  it('serves a quiet watch without a read of the history', () => {
    store.maxSearchedRevisions = 10;
    for (let i = 0; i < 5_000; i++) put(i % 2_000 === 0 ? 'quiet' : 'busy');
    open(watching('quiet', { startRevision: 3 }));
    env.settle();
    put('quiet');
    env.settle();
    expect(client.eventsOf(0)).toEqual([2_002, 4_002, 5_002].map((at) => `put quiet@${at} = v`));
    expect(store.readCount).toBe(0);
  });

  it('that fails is repeated only when half of the way is done', () => {
    store.maxBatchesPerRead = 1;
    for (let i = 0; i < 1_000; i++) put('busy');
    open(watching('busy', { startRevision: 2 }));
    env.settle();
    expect(client.eventsOf(0)).toHaveLength(1_000);
    expect(store.searchCount).toBeLessThan(12);
  });

  it('hides nothing from a watch that joins while the result is being matched', () => {
    start({ sliceMs: 0, sliceEvents: 1 });
    store.maxSearchedRevisions = 10;
    apply({ put: 'a1' }, { put: 'a2' }, { put: 'a3' });
    put('b');
    put('a1');
    open(prefix('a', { startRevision: 2 }));
    env.turn();
    open(watching('b', { startRevision: 3 }));
    env.settle();
    expect([client.eventsOf(0).length, client.eventsOf(1)]).toEqual([4, ['put b@3 = v']]);
  });
});

describe('a burst', () => {
  it('of large values waits in the store, not in memory; of small ones it is delivered as it came', () => {
    open(watching('k'));
    for (let i = 0; i < 20; i++) put('k', 'x'.repeat(1_000));
    env.settle();
    expect([client.eventsOf(0).length, store.readCount]).toEqual([20, 0]);
    for (let i = 0; i < 20; i++) put('k', 'x'.repeat(1 << 20));
    env.settle();
    expect(client.eventsOf(0)).toHaveLength(40);
    expect(store.readCount).toBeGreaterThan(0);
    const readCount = store.readCount;
    for (let i = 0; i < 20; i++) put('k', 'x'.repeat(1_000));
    env.settle();
    expect([client.eventsOf(0).length, store.readCount]).toEqual([60, readCount]);
  });
});

describe('a huge revision', () => {
  it('has its previous records read in slices, each once, and all come with it', () => {
    start({ sliceMs: 1 });
    open(prefix('k', { withPrevious: true }));
    open(prefix('k', { withPrevious: true, id: 7 }));
    const keys = Array.from({ length: 3_000 }, (_, i) => `k${i}`);
    apply(...keys.map((key) => ({ put: key, value: 'old' })));
    env.settle();
    client.received.length = 0;
    env.costPerLookMs = 0.5;
    const getBefore = store.getBefore.bind(store);
    let reads = 0;
    let most = 0;
    store.getBefore = (record) => {
      reads += 1;
      return getBefore(record);
    };
    apply(...keys.map((key) => ({ put: key, value: 'new' })));
    for (let i = 0; client.received.length < 2 && i < 10_000; i++) {
      const before = reads;
      env.turn();
      most = Math.max(most, reads - before);
    }
    expect(most).toBeLessThan(1_000);
    expect(reads).toBe(3_000);
    const wanted = keys.map((key) => `put ${key}@3 = new (was old@2)`);
    expect([client.eventsOf(0), client.eventsOf(7)]).toEqual([wanted, wanted]);
  });
});

describe('nobody stays behind for ever', () => {
  it.each([0, 1])('a crowd on a key that changes in every turn, beside %i live watches', (liveCount) => {
    start({ sliceMs: 1 });
    put('k');
    const crowd = Array.from({ length: 2_100 }, () => open(watching('k', { startRevision: 2 })));
    if (liveCount > 0) open(watching('k'));
    env.costPerLookMs = 0.03;
    for (let turn = 0; turn < 20; turn++) {
      put('k');
      env.turn();
    }
    expect(hub.stats().slowWatches).toBe(0);
    env.advance(100);
    for (const { id } of [crowd[0]!, crowd.at(-1)!])
      expect(client.eventsOf(Number(id))).toEqual(
        Array.from({ length: 21 }, (_, at) => `put k@${at + 2} = v`),
      );
    expect(client.eventsOf(crowd.length)).toHaveLength(20 * liveCount);
  });

  it('nor do live watches, if the crowd for which they halt leaves', () => {
    start({ sliceMs: 0 });
    put('k');
    const leaving = hub.openStream(new Recorder());
    for (let i = 0; i < 100; i++) open(watching('k', { startRevision: 2 }), leaving);
    open(watching('k'));
    for (let turn = 0; turn < 12; turn++) {
      put('k');
      env.turn();
    }
    leaving.close();
    env.settle();
    expect(client.eventsOf(0)).toHaveLength(12);
  });

  it('a watch whose few revisions take long to read, while others keep starting before it', () => {
    store.maxBatchesPerRead = 1;
    for (let i = 0; i < 50; i++) put('other');
    put('k');
    open(watching('k', { startRevision: 2 }));
    for (let turn = 1; turn < 400; turn++) {
      if (turn % 20 === 0) open(watching('newcomer', { startRevision: 2 }));
      env.turn();
    }
    expect(client.eventsOf(0)).toEqual(['put k@52 = v']);
  });
});

describe('a stream with more watches than it has room for', () => {
  function drainInTens(): void {
    for (client.capacity = 10; client.capacity <= 400; client.capacity += 10) {
      stream.resume();
      env.settle();
    }
  }

  it('does not have the rest of the history read after each pause', () => {
    for (let i = 0; i < 400; i++) {
      put(`k${i}`, 'v'.repeat(100_000));
      open(watching(`k${i}`, { startRevision: 2 }));
    }
    store.maxBatchesPerRead = 1;
    drainInTens();
    expect(client.received.map(({ id }) => id)).toEqual([...Array(400).keys()]);
    expect(store.readCount).toBeLessThan(3 * 400);
  });

  it('has its quiet watches catch up while a live one is parked', () => {
    store.maxBatchesPerRead = 1;
    open(watching('busy'));
    client.full = true;
    for (let i = 0; i < 5; i++) put('busy');
    env.settle();
    for (let i = 0; i < 100; i++) open(watching('quiet', { startRevision: 2 }));
    env.settle();
    expect(hub.stats().slowWatches).toBe(1);
  });

  it('sem-122 gets periodic progress for all of them', () => {
    start({ progressIntervalMs: 1_000 });
    for (let i = 0; i < 400; i++) open(watching('k', { progressNotify: true }));
    client.capacity = 10;
    env.advance(1_200);
    drainInTens();
    expect(client.received.map(({ id }) => id)).toEqual([...Array(400).keys()]);
  });
});

/**
 * The same watches over the same history on ours and on the real etcd: what every watch sees must be equal.
 *
 * How events are packed into responses depends on timing on both sides, so per watch the creation, the events
 * in order and the end are compared, not the packing.
 */
import { findEtcd, Random, type ServerProcess, startEtcd, startQuorate } from '@quorate/testing';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { b, compact, del, type Fields, INT64_MAX, INT64_MIN, op, put, txn } from './build.ts';
import { Endpoint, type Step, type WatchResponse, type WatchStream } from './exchange.ts';
import { Generator } from './generator.ts';
import { type Plain, plain } from './normalise.ts';

const installed = findEtcd() !== null;
if (!installed) console.warn('SKIPPED: the real etcd could not be built, so nothing was compared with it');

const seed = process.env.QUORATE_SEED ?? '1';
const ROUNDS = Math.ceil(12 * Number(process.env.QUORATE_TEST_SCALE ?? 1));
const WRITES = 120;
const WATCHES = 25;
const STREAMS = 3;
const BURST = 150;
const LAST_ID = 4711n;

/** What one watch saw, in order. */
interface Seen {
  created: Plain | null;
  events: Plain[];
  /** One for a compaction, one for a cancellation. */
  ends: Plain[];
}

/**
 * A stream and what its watches saw so far. Creations are answered in order, which gives the watch its
 * number.
 */
class Observer {
  readonly #stream: WatchStream;
  readonly #byId = new Map<bigint, Seen>();
  readonly seen: Seen[] = [];
  /** Answers to creations and cancellations, in order. */
  readonly answers: Plain[] = [];
  #created = 0;

  constructor(endpoint: Endpoint) {
    this.#stream = endpoint.watch();
    this.#stream.onResponse((response) => this.#record(response));
    this.#stream.onEnd(() => {});
  }

  create(request: Fields): void {
    this.seen.push({ created: null, events: [], ends: [] });
    this.#stream.send({ createRequest: request });
  }

  cancelWatch(watchId: bigint): void {
    this.#stream.send({ cancelRequest: { watchId } });
  }

  close(): void {
    this.#stream.cancel();
  }

  #record(response: WatchResponse): void {
    const { watchId, created, canceled, cancelReason, compactRevision, header } = response;
    if (created || (canceled && compactRevision === 0n)) {
      this.answers.push(plain({ watchId, created, canceled, cancelReason, revision: header?.revision }));
    }
    // Only Quorate gives a cancel reason for a compacted watch (docs/compatibility.md).
    const reason = compactRevision > 0n ? 'compacted' : cancelReason;
    const end = plain({ reason, compactRevision });
    if (created) {
      const seen = this.seen[this.#created++];
      if (seen === undefined) throw new Error('created more watches than asked for');
      seen.created = plain({ watchId, revision: header?.revision });
      if (canceled) seen.ends.push(end);
      else this.#byId.set(watchId, seen);
      return;
    }
    const seen = this.#byId.get(watchId);
    // etcd holds back a watch's events until it has answered the creation, except for this id.
    if (seen === undefined && watchId === -1n) return;
    if (seen === undefined) throw new Error(`response for unknown watch ${watchId}`);
    seen.events.push(...response.events.map((event) => plain(event)));
    if (canceled) seen.ends.push(end);
  }
}

describe.skipIf(!installed)(`same watches, same events as etcd (QUORATE_SEED=${seed})`, () => {
  let processes: ServerProcess[] = [];
  let endpoints: [Endpoint, Endpoint];
  beforeAll(async () => {
    processes = await Promise.all([startQuorate(), startEtcd({ flags: ['--unsafe-no-fsync'] })]);
    endpoints = processes.map((server) => new Endpoint(server.name, server.endpoint)) as [Endpoint, Endpoint];
  }, 120_000);
  afterAll(async () => {
    for (const endpoint of endpoints ?? []) endpoint.close();
    await Promise.all(processes.map((server) => server.stop()));
  });

  async function both(step: Step): Promise<bigint> {
    const [ours, theirs] = await Promise.all(endpoints.map((endpoint) => endpoint.call(step)));
    expect(ours?.ok).toBe(theirs?.ok);
    const range: Step = { call: 'KV/Range', request: { key: b('\0'), countOnly: true } };
    const [our, their] = await Promise.all(endpoints.map((endpoint) => endpoint.call(range)));
    if (!our?.ok || !their?.ok)
      throw new Error(`no answer\n${processes.map((server) => server.output().slice(-3000)).join('\n')}`);
    const revision = (their.response.header as { revision: bigint }).revision;
    expect((our.response.header as { revision: bigint }).revision).toBe(revision);
    return revision;
  }

  /** Waits until both saw the same, for as long as anything still moves; then compares. */
  async function expectEqual(
    observers: readonly [Observer, Observer],
    context: string,
    until: (seen: readonly Seen[]) => boolean = () => true,
  ): Promise<void> {
    const giveUp = performance.now() + 10_000;
    while (performance.now() < giveUp) {
      const answered = observers.every(
        ({ seen }) => seen.every((watch) => watch.created !== null) && until(seen),
      );
      if (answered && JSON.stringify(observers[0].seen) === JSON.stringify(observers[1].seen)) return;
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
    for (const [index, theirs] of observers[1].seen.entries()) {
      expect(observers[0].seen[index], `${context}, watch ${index}`).toEqual(theirs);
    }
  }

  it('sem-104 sem-105 sem-106 sem-107 sem-108 sem-109 sem-119 sem-120: hand-picked watches', async () => {
    const observers = endpoints.map((endpoint) => new Observer(endpoint)) as [Observer, Observer];
    let revision = await both(put('w/a', '0'));
    const requests: Fields[] = [
      { key: b('w/a') },
      { key: b('w/'), rangeEnd: b('w0') },
      { key: b('') },
      { key: b(''), rangeEnd: b('\0') },
      { key: b('w/b'), rangeEnd: b('w/a') },
      { key: b('w/a'), startRevision: revision },
      { key: b('w/a'), startRevision: revision + 3n },
      { key: b('w/a'), prevKv: true },
      { key: b('w/a'), filters: [0] },
      { key: b('w/a'), filters: [1], prevKv: true },
      { key: b('w/a'), filters: [0, 1] },
      { key: b('w/a'), watchId: 1000n },
      { key: b('w/a'), watchId: 1000n },
      { key: b('w/a'), fragment: true },
      { key: b('w/z'), rangeEnd: b('\0') },
    ];
    for (const observer of observers) for (const request of requests) observer.create(request);
    await expectEqual(observers, 'after creation');
    await both(put('w/a', '1'));
    await both(put('w/b', '1'));
    await both(del('w/a'));
    await both(txn([], [op.put('w/a', '2'), op.put('w/b', '2'), op.del('w/c'), op.put('w/zz', '1')]));
    await both(txn([], [op.txn([], [op.put('w/a', 'x')]), op.txn([], [op.del('w/a')])]));
    revision = await both(put('w/a', '3'));
    await expectEqual(observers, 'after writes');
    for (const observer of observers) {
      observer.cancelWatch(0n);
      observer.cancelWatch(4711n);
    }
    await expectEqual(observers, 'after cancelling', (seen) => seen[0]?.ends.length === 1);
    await both(put('w/a', '4'));
    await both(compact(revision));
    for (const observer of observers) {
      observer.create({ key: b('w/a'), startRevision: revision - 1n });
      observer.create({ key: b('w/a'), startRevision: revision });
    }
    const [lost, kept] = [requests.length, requests.length + 1];
    await expectEqual(observers, 'after compaction', (seen) => seen[lost]?.ends.length === 1);
    // The id of a watch that compaction ended is taken until it is cancelled.
    const { watchId } = observers[1].seen[lost]!.created as { watchId: string };
    const id = BigInt(watchId);
    for (const observer of observers) {
      observer.create({ key: b('w/a'), watchId: id });
      observer.cancelWatch(id);
      observer.cancelWatch(id);
      observer.create({ key: b('w/a'), watchId: id });
    }
    await expectEqual(observers, 'after cancelling it', (seen) => seen[kept]?.events.length !== 0);
    expect(observers[0].answers).toEqual(observers[1].answers);
    for (const observer of observers) observer.close();
  });

  it.each(Array.from({ length: ROUNDS }, (_, round) => round))('random watches, round %i', async (round) => {
    const random = new Random(`${seed}/${round}`, 'watches');
    const generator = new Generator(`${seed}/watch/${round}`);
    const streams = Array.from({ length: STREAMS }, observe);
    const marker = `marker/${round}`;
    let revision = await both(put(marker, 'start'));
    const start = revision;
    // Whatever the seed draws, one watch sees every event.
    for (const observer of streams[0]!) observer.create({ key: b('\0'), rangeEnd: b('\0') });
    await expectEqual(streams[0]!, `seed ${seed}, round ${round}, the watch of all keys`);
    for (let i = 0; i < WRITES; i++) {
      const step = writeStep(generator, revision);
      revision = await both(step);
      if (i < WATCHES) {
        const observers = random.pick(streams);
        const request: Fields = {
          ...watchFields(random, marker),
          ...(random.chance(0.6) ? { startRevision: start + BigInt(random.between(0, 40)) } : {}),
          ...(random.chance(0.2) ? { watchId: random.pick([5n, -7n, INT64_MAX]) } : {}),
        };
        for (const observer of observers) observer.create(request);
        // The creation answers with the current revision: nothing may be written before both have answered.
        await expectEqual(observers, `seed ${seed}, round ${round}, creation ${i}`);
      }
    }
    await both(put(marker, 'end'));
    let events = 0;
    for (const observers of streams) {
      await expectEqual(observers, `seed ${seed}, round ${round}`);
      for (const seen of observers[0].seen) events += seen.events.length;
      for (const observer of observers) observer.close();
    }
    expect(events).toBeGreaterThan(Number(revision - start));
  });

  it.each(Array.from({ length: ROUNDS }, (_, round) => round))(
    'sem-105 sem-106 sem-113 many requests at once, round %i: the same answers in the same order',
    async (round) => {
      const random = new Random(`${seed}/${round}`, 'burst');
      const observers = observe();
      const revision = await both(put('burst', `${round}`));
      await both(compact(revision));
      const ids = [0n, 1n, 2n, 3n, 4n, 7n, -1n, -2n, INT64_MAX, INT64_MIN];
      const starts = [0n, 1n, -1n, INT64_MIN, revision - 1n, revision, revision + 1n, INT64_MAX];
      for (let i = 0; i < BURST; i++) {
        const request: Fields = {
          ...watchFields(random, 'burst'),
          watchId: random.chance(0.5) ? 0n : random.pick(ids),
          startRevision: random.pick(starts),
        };
        const cancelled = random.chance(0.4) ? random.pick(ids) : null;
        for (const observer of observers) {
          if (cancelled === null) observer.create(request);
          else observer.cancelWatch(cancelled);
        }
      }
      for (const observer of observers) observer.create({ key: b('burst'), watchId: LAST_ID });
      const answered = (seen: readonly Seen[]) => seen.at(-1)?.created !== null;
      while (!observers.every(({ seen }) => answered(seen))) {
        await new Promise((resolve) => setTimeout(resolve, 10));
      }
      expect(observers[0].answers, `seed ${seed}, round ${round}`).toEqual(observers[1].answers);
      for (const observer of observers) observer.close();
    },
  );

  function observe(): [Observer, Observer] {
    return [new Observer(endpoints[0]), new Observer(endpoints[1])];
  }
});

/** Everything of a creation but its id and start. */
function watchFields(random: Random, key: string): Fields {
  return {
    key: b(random.pick(['a', 'b', 'aa', '\0', '', 'k/', key])),
    ...(random.chance(0.6) ? { rangeEnd: b(random.pick(['\0', 'c', 'l', 'b\xff', 'a'])) } : {}),
    ...(random.chance(0.3) ? { prevKv: true } : {}),
    ...(random.chance(0.2) ? { filters: random.pick([[0], [1], [0, 1], [7], [1, 1]]) } : {}),
    ...(random.chance(0.2) ? { fragment: true } : {}),
    ...(random.chance(0.2) ? { progressNotify: true } : {}),
  };
}

/**
 * The generator's next change of keys: a watch sees nothing of the rest, and a compaction would race with
 * catching up.
 */
function writeStep(generator: Generator, revision: bigint): Step {
  for (;;) {
    const step = generator.next(revision, -1n);
    if (step.call === 'KV/Put' || step.call === 'KV/DeleteRange' || step.call === 'KV/Txn') return step;
  }
}

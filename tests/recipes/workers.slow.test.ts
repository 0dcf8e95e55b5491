/** `Queue.consume`, with its steps run by the member, and by the client as against etcd. */
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, type Namespace, prefix, toText } from '@quorate/client';
import { fromStatus, localError } from '@quorate/client/internal';
import { type ConsumeOptions, type Job, Queue } from '@quorate/client/recipes';
import { errorFacts, services, type TxnResponse } from '@quorate/proto';
import { startTestCluster, type TestCluster } from '@quorate/testing/test-cluster';
import * as v from 'valibot';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { Program, RUNNERS } from './program.ts';
import { eventually } from './support.ts';

const HOUR_MS = 3_600_000;
const NOW = { waitMs: 0, ttlSec: 600 };
const ROOT = '/quorate/queues/q/';
const upTo = (count: number) => [...Array(count).keys()];
const textsOf = (items: readonly { value: Uint8Array }[]) => items.map(({ value }) => toText(value));

let cluster: TestCluster;
let client: Client;
let namespaces = 0;
beforeAll(async () => {
  cluster = await startTestCluster();
  client = cluster.connect({ callTimeoutMs: 60_000 });
  // Until the cluster has its feature level, clients run the steps.
  await eventually(() => client.quotas.set('unused/', { maxKeys: 1 }));
});
afterAll(() => cluster.stop());

/** @returns what stops the worker and waits for its end */
function start<Value, Input>(
  queue: Queue<Value, Input>,
  handler: (job: Job<Value>) => unknown,
  options: ConsumeOptions<Value> = {},
) {
  const stopping = new AbortController();
  const consuming = queue.consume(handler, {
    ttlSec: 600,
    onError: () => {},
    ...options,
    signal: stopping.signal,
  });
  consuming.catch(() => {});
  onTestFinished(() => stopping.abort());
  return () => {
    stopping.abort();
    return consuming;
  };
}

const obey = ({ signal }: Job) => new Promise((_, reject) => (signal.onabort = () => reject(signal.reason)));

describe.each(RUNNERS)('run by %s', (runner) => {
  const programOn = (keys: Namespace) => new Program(keys, runner);
  let app: Namespace;
  let program: Program;
  let queue: Queue;
  beforeEach(() => {
    app = client.namespace(`app-${namespaces++}/`);
    program = programOn(app);
    queue = new Queue(program, 'q');
  });
  const pushAll = (values: Iterable<unknown>) => queue.pushMany(Array.from(values, String));
  const statsAre = (stats: object) =>
    eventually(async () => expect(await queue.stats()).toMatchObject(stats));
  /** Ends the leases of all claims, as if their consumers had died long ago. */
  async function expireClaims(): Promise<void> {
    const { kvs } = await app.kv.range(prefix(`${ROOT}claims/`));
    for (const lease of new Set(kvs.map(({ lease }) => lease))) await app.lease.revoke(lease);
  }

  test('it goes on past a failing item, and buries it', async () => {
    await pushAll(['bad', 'a', 'b']);
    const calls: string[] = [];
    const onError = vi.fn();
    const handler = ({ value, attempt }: Job) => {
      calls.push(`${toText(value)} ${attempt}`);
      if (toText(value) === 'bad') throw new Error('cannot parse');
    };
    const stop = start(queue, handler, {
      maxAttempts: 3,
      onError,
      backoff: (attempt) => (attempt === 1 ? HOUR_MS : 1),
    });
    await statsAre({ ready: 0, delivered: 0, delayed: 1 });
    expect(calls).toEqual(['bad 1', 'a 1', 'b 1']);
    await cluster.clock.advance(HOUR_MS + 1);
    await queue.push('c');
    await statsAre({ ready: 0, delivered: 0, delayed: 0, dead: 1 });
    await stop();
    expect(await queue.deadLetters()).toMatchObject([{ attempts: 3, reason: 'cannot parse' }]);
    expect(onError).toHaveBeenCalledTimes(3);
    await statsAre({ waiting: 0 });
  });

  test.each([1, 2, 5])(
    'of ten jobs, only the one that kills its workers dies, with maxAttempts %i',
    async (maxAttempts) => {
      await pushAll(['a', 'b', 'c', 'd', 'culprit', 'e', 'f', 'g', 'h', 'i']);
      const done: string[] = [];
      let deaths = 0;
      while ((await queue.stats()).dead === 0 || done.length < 9) {
        const own = programOn(app);
        let hasCrashed = false;
        const handler = async ({ value }: Job) => {
          hasCrashed ||= toText(value) === 'culprit';
          if (hasCrashed) own.crash();
          await null;
          if (!hasCrashed) done.push(toText(value));
        };
        const stop = start(new Queue(own, 'q'), handler, { concurrency: 10, maxAttempts });
        await eventually(
          async () => hasCrashed || expect(await queue.stats()).toMatchObject({ ready: 0, delivered: 0 }),
        );
        await stop().catch(() => {});
        deaths += Number(hasCrashed);
        await expireClaims();
      }
      expect([done.join(''), deaths]).toEqual(['abcdefghi', Math.max(2, maxAttempts)]);
      const letters = await queue.deadLetters();
      expect(letters).toMatchObject([{ attempts: deaths, reason: 'its last attempt did not finish' }]);
      expect(textsOf(letters)).toEqual(['culprit']);
    },
  );

  test('a busy worker begins an item that must run alone when its other jobs have ended', async () => {
    await pushAll(['suspect']);
    await queue.take(NOW);
    await pushAll(['long']);
    const [long, suspect] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const started: string[] = [];
    const handler = ({ value }: Job) => {
      started.push(toText(value));
      return { long, suspect }[toText(value)]?.promise;
    };
    const stop = start(queue, handler, { concurrency: 5, maxAttempts: 2 });
    await statsAre({ delivered: 2, waiting: 1 });
    await app.lease.revoke((await app.kv.range(prefix(`${ROOT}claims/`))).kvs[0]!.lease);
    await pushAll(['next']);
    await statsAre({ ready: 2, waiting: 0 });
    long.resolve();
    await eventually(() => expect(started).toEqual(['long', 'suspect']));
    expect(await queue.stats()).toMatchObject({ ready: 1, delivered: 1 });
    suspect.resolve();
    await statsAre({ ready: 0, delivered: 0 });
    await stop();
  });

  test('a stop settles what is running, and costs no attempt', async () => {
    await pushAll(['finishes', 'obeys', 'waits']);
    const started: string[] = [];
    const handler = (job: Job) => {
      started.push(toText(job.value));
      return toText(job.value) === 'obeys' ? obey(job) : obey(job).catch(() => {});
    };
    const stop = start(queue, handler, { concurrency: 2, maxAttempts: 1 });
    await eventually(() => expect(started).toHaveLength(2));
    await stop();
    const seen: string[] = [];
    start(queue, ({ value, attempt }) => seen.push(`${toText(value)} ${attempt}`), { maxAttempts: 1 });
    await statsAre({ ready: 0, delivered: 0, dead: 0 });
    expect(seen).toEqual(['obeys 1', 'waits 1']);
  });

  test('a handler that stops its worker at once is aborted too, and the rest of its batch does not begin', async () => {
    await pushAll('ab');
    const stopping = new AbortController();
    const aborted: boolean[] = [];
    const handler = ({ signal }: Job) => {
      stopping.abort();
      aborted.push(signal.aborted);
    };
    await queue.consume(handler, { concurrency: 2, signal: stopping.signal });
    expect(aborted).toEqual([true]);
    expect(await queue.takeMany(5, NOW)).toMatchObject([{ attempt: 1 }]);
  });

  test('a drain lets jobs finish for graceMs, and then aborts the others', async () => {
    await pushAll(['quick', 'slow', 'waits']);
    const jobs: Job[] = [];
    const quick = Promise.withResolvers<void>();
    const stop = start(queue, (job) => (jobs.push(job) === 1 ? quick.promise : obey(job)), {
      concurrency: 2,
      graceMs: HOUR_MS,
    });
    await eventually(() => expect(jobs).toHaveLength(2));
    const stopped = stop();
    quick.resolve();
    await statsAre({ ready: 1, delivered: 1 });
    expect([jobs[1]!.stopping.aborted, jobs[1]!.signal.aborted]).toEqual([true, false]);
    program.fire(HOUR_MS);
    await stopped;
    expect(jobs[1]!.signal.reason).toMatchObject({ code: 'CANCELLED' });
    expect(textsOf(await queue.takeMany(5, NOW))).toEqual(['slow', 'waits']);
  });

  test('onError gets a failure during a drain, but not the stop itself', async () => {
    await pushAll(['fails', 'obeys', 'sleeps']);
    const error = new Error('mail server down');
    const onError = vi.fn();
    const handler = vi.fn(async ({ value, stopping }: Job) => {
      if (toText(value) === 'sleeps') await sleep(HOUR_MS, null, { signal: stopping });
      await once(stopping, 'abort');
      throw toText(value) === 'fails' ? error : stopping.reason;
    });
    const stop = start(queue, handler, { concurrency: 3, graceMs: HOUR_MS, onError });
    await eventually(() => expect(handler).toHaveBeenCalledTimes(3));
    await stop();
    expect(onError.mock.calls.map(([thrown]) => thrown)).toEqual([error]);
    expect((await queue.takeMany(5, NOW)).map(({ attempt }) => attempt)).toEqual([1, 1, 1]);
  });

  test('a worker with one handler runs the items that were lost together elsewhere', async () => {
    await pushAll('abc');
    await queue.takeMany(3, NOW);
    await expireClaims();
    const handler = vi.fn();
    const stop = start(queue, handler, { maxAttempts: 1 });
    await statsAre({ ready: 0, delivered: 0 });
    await stop();
    expect(textsOf(handler.mock.calls.flat())).toEqual(['a', 'b', 'c']);
    expect(await queue.deadLetters()).toEqual([]);
  });

  test('an idle worker forgets old ids, which could otherwise keep a prefix full for ever', async () => {
    await queue.pushMany(['a', 'b'], { ids: ['a', 'b'] });
    const stop = start(queue, () => {});
    await statsAre({ ready: 0, delivered: 0, waiting: 1 });
    const remembered = () =>
      Promise.all(['ids/', 'forget/'].map((name) => app.kv.count(prefix(ROOT + name))));
    expect(await remembered()).toEqual([2, runner === 'the client' ? 0 : 2]);
    await cluster.clock.advance(2 * HOUR_MS);
    await eventually(async () => expect(await remembered()).toEqual([0, 0]));
    await stop();
  });

  test("the workers of one client do not undo each other's takes", async () => {
    await pushAll(upTo(24));
    let conflicts = 0;
    program.onAnswer = (method, _, answer) => {
      if (method === 'Txn' && !(answer as TxnResponse).succeeded) conflicts++;
    };
    const release = Promise.withResolvers<void>();
    const handler = vi.fn(() => release.promise);
    const stops = upTo(8).map(() => start(new Queue(program, 'q'), handler));
    await statsAre({ delivered: 8 });
    expect(conflicts).toBe(0);
    release.resolve();
    await statsAre({ ready: 0, delivered: 0 });
    await Promise.all(stops.map((stop) => stop()));
    expect(handler).toHaveBeenCalledTimes(24);
  });

  test('it renews its lease, tells the handler of a loss, and buries what keeps getting lost', async () => {
    await queue.push('hangs');
    const handler = vi.fn(obey);
    const stop = start(queue, handler, { maxAttempts: 1 });
    await eventually(() => expect(handler).toHaveBeenCalled());
    expect(program.fire(200_000)).toBe(1);
    await expireClaims();
    program.fire(200_000);
    await eventually(() => expect(handler).toHaveBeenCalledTimes(2));
    await expireClaims();
    program.fire(200_000);
    await statsAre({ dead: 1 });
    expect(handler).toHaveBeenCalledTimes(2);
    const [{ signal, stopping }] = handler.mock.calls[0]!;
    expect([signal.reason.code, stopping.aborted]).toEqual(['DELIVERY_LOST', false]);
    await stop();
  });

  test('the items of a take whose answer is lost come back at once, and lose no attempt', async () => {
    await pushAll('ab');
    program.onAnswer = (_, request) => {
      const { queue: step, compare = [] } = request as { queue?: { take?: object }; compare?: object[] };
      if (step?.take === undefined && compare.length === 0) return;
      program.onAnswer = () => {};
      throw localError('CONNECTION_LOST', 'the answer is lost');
    };
    const seen: string[] = [];
    start(queue, ({ value, attempt }) => seen.push(`${toText(value)} ${attempt}`), {
      concurrency: 2,
      maxAttempts: 1,
    });
    await eventually(() => expect(seen).toEqual(['a 1', 'b 1']));
  });

  test('the reason names the cause, whatever was thrown', async () => {
    const circle: Record<string, unknown> = { code: 7n };
    circle.self = circle;
    const reasons = new Map<unknown, string>([
      [{ status: 503, message: 'busy' }, '{"status":503,"message":"busy"}'],
      [new Response(null, { status: 404 }), '{"status":404,"statusText":""}'],
      [new Error('fetch failed', { cause: new Error('refused') }), 'fetch failed: refused'],
      [new AggregateError([new Error('x'), 'y']), 'AggregateError: x; y'],
      [circle, '{"code":"7"}'],
      [{}, 'an empty Object'],
      [Symbol('odd'), 'Symbol(odd)'],
      [undefined, 'undefined'],
    ]);
    const thrown = [...reasons.keys()];
    await pushAll(thrown.keys());
    start(queue, ({ value }) => Promise.reject(thrown[Number(toText(value))]), {
      maxAttempts: 1,
      concurrency: 3,
    });
    await statsAre({ dead: thrown.length });
    expect((await queue.deadLetters()).map(({ reason }) => reason)).toEqual([...reasons.values()]);
  });

  test('a schema types the values, and one that does not fit is reported as a failed attempt', async () => {
    using printed = vi.spyOn(console, 'error').mockImplementation(() => {});
    const mails = new Queue(program, 'q', {
      schema: v.object({ to: v.string(), copies: v.optional(v.number(), 1) }),
    });
    await expect(mails.push({ to: 5 } as never)).rejects.toMatchObject({ code: 'INVALID_VALUE' });
    const [first] = await pushAll(['{"to":7}', '{"to":"ann"}', 'no JSON']);
    await mails.push({ to: 'bob' });
    expect((await mails.take(NOW))!.value).toEqual({ to: 'ann', copies: 1 });
    expect([await mails.get(first!), printed.mock.calls.length]).toMatchObject([{ attempts: 1 }, 1]);
    const seen: string[] = [];
    // It throws, since it expects a value that fits.
    const onError = vi.fn((_: unknown, { value }: Job<{ to: string }>) => value.to.length);
    start(mails, ({ value }) => seen.push(value.to), { maxAttempts: 2, backoff: 0, onError });
    await statsAre({ ready: 0, delivered: 1, dead: 2 });
    expect([seen, onError.mock.calls.length]).toEqual([['bob'], 3]);
    expect(await mails.deadLetters()).toMatchObject([
      { attempts: 2, reason: expect.stringContaining('to: Invalid type') },
      { attempts: 2, reason: expect.stringContaining('JSON') },
    ]);
  });

  test('a job has the same value in each attempt, and lacks what the schema strips', async () => {
    let ids = 0;
    const mails = new Queue(program, 'q', { schema: v.object({ id: v.optional(v.number(), () => ++ids) }) });
    await mails.push({ password: 'secret' } as never);
    const seen: unknown[] = [];
    const handler = ({ value }: Job<{ id: number }>) => {
      seen.push({ ...value });
      value.id = 0;
      throw new Error('no');
    };
    start(mails, handler, { maxAttempts: 3, backoff: 0, onError: () => {} });
    await statsAre({ dead: 1 });
    expect(seen).toEqual([{ id: 1 }, { id: 1 }, { id: 1 }]);
    const [letter] = await queue.deadLetters();
    expect(toText(letter!.value)).toBe('{"id":1}');
  });

  test('without onError, each failed attempt is printed', async () => {
    using printed = vi.spyOn(console, 'error').mockImplementation(() => {});
    const error = new Error('no');
    await queue.push('', { id: 'a' });
    start(queue, () => Promise.reject(error), { maxAttempts: 2, backoff: 0, onError: undefined });
    await statsAre({ dead: 1 });
    expect(printed.mock.calls).toEqual(
      [1, 2].map((at) => [`attempt ${at} of the job "a" of the queue q has failed:`, error]),
    );
  });

  test('backoff gets the error, and must give a number', async () => {
    const error = new Error('no');
    await queue.push('');
    const backoff = vi.fn((attempt: number) => [0][attempt - 1]!);
    const consuming = queue.consume(() => Promise.reject(error), { backoff, onError: () => {} });
    await expect(consuming).rejects.toMatchObject({
      code: 'INVALID_ARGUMENT',
      message: expect.stringContaining('backoff'),
    });
    expect(backoff.mock.calls).toEqual([
      [1, error],
      [2, error],
    ]);
    expect(await queue.stats()).toMatchObject({ ready: 1, dead: 0 });
  });

  test('a handler buries its job, or says when to try again', async () => {
    await queue.pushMany(['', '', ''], { ids: ['gone', 'busy', 'never'] });
    const onError = vi.fn();
    const handler = ({ id, bury, retry }: Job) =>
      id === 'gone' ? bury('410 Gone') : retry(id === 'busy' ? { delayMs: HOUR_MS } : {});
    start(queue, handler, { maxAttempts: 2, backoff: 0, onError });
    expect(await queue.outcome('gone')).toMatchObject({ state: 'dead', attempts: 1, reason: '410 Gone' });
    expect(await queue.outcome('never')).toMatchObject({ state: 'dead', attempts: 2 });
    expect(await queue.get('busy')).toMatchObject({ state: 'delayed', attempts: 1 });
    expect(onError.mock.calls).toMatchObject([[{}, { id: 'never' }]]);
  });

  test('only a queue that asks for results stores them, for as long as it remembers the id', async () => {
    const results: Record<string, unknown> = {
      sum: { n: 3 },
      none: undefined,
      large: 'x'.repeat(20_000),
      odd: 1n,
    };
    const ids = Object.keys(results);
    const [asking, other] = [new Queue(program, 'q', { results: true }), new Queue(program, 'other')];
    for (const each of [asking, other]) await each.pushMany(ids, { ids });
    expect(await asking.outcome('sum', { waitMs: 1 })).toMatchObject({ state: 'ready' });
    const outcomes = Promise.all([...ids.map((id) => asking.outcome(id)), other.outcome('sum')]);
    const stops = [asking, other].map((each) => start(each, ({ id }) => results[id]));
    const refused = { state: 'dead', attempts: 1, reason: expect.stringContaining('cannot be stored') };
    expect(await outcomes).toEqual([
      { id: 'sum', state: 'done', result: { n: 3 } },
      { id: 'none', state: 'done' },
      expect.objectContaining(refused),
      expect.objectContaining(refused),
      { id: 'sum', state: 'done' },
    ]);
    for (const stop of stops) await stop();
    await cluster.clock.advance(2 * HOUR_MS);
    await asking.take(NOW);
    expect([await asking.get('sum'), await app.kv.count(prefix(`${ROOT}results/`))]).toEqual([null, 0]);
  });

  test("a full store that refuses a handler's write costs no attempt", async () => {
    await queue.push('', { id: 'a' });
    const full = new Error('cannot save', { cause: fromStatus(8, errorFacts.NO_SPACE.message) });
    const handler = vi.fn().mockRejectedValueOnce(full);
    start(queue, handler, { maxAttempts: 1 });
    expect(await queue.outcome('a')).toMatchObject({ state: 'done' });
    expect(handler.mock.calls).toMatchObject([[{ attempt: 1 }], [{ attempt: 1 }]]);
  });

  test('a worker that is stopped during a slow take gives its items back', async () => {
    await queue.push('', { id: 'a' });
    const unary = program.kv.rpc.unary.bind(program.kv.rpc);
    const [taken, answered] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    program.kv.rpc.unary = async (method, request, kind, options) => {
      const answer = await unary(method, request, kind, options);
      if (kind === 'write') taken.resolve();
      if (kind === 'write') await answered.promise;
      return answer;
    };
    const stop = start(queue, () => {});
    await taken.promise;
    const stopped = stop().then(() => program.crash());
    await cluster.clock.advance(5_000);
    answered.resolve();
    await stopped;
    expect(await new Queue(app, 'q').get('a')).toMatchObject({ state: 'ready', attempts: 0 });
  });

  test('an idle worker stops although its calls get no answer', async () => {
    const stop = start(queue, () => {});
    await statsAre({ waiting: 1 });
    program.lease.revoke = () => new Promise(() => {});
    await expect(stop()).resolves.toBeUndefined();
  });

  test('a handler that acknowledges in its transaction has its effect once, although it fails afterwards', async () => {
    await pushAll('ab');
    const handler = async (job: Job) => {
      await app.transact(async (transaction) => {
        transaction.put('log', `${(await transaction.get('log'))?.text ?? ''}${toText(job.value)}`);
        await job.ack({ transaction });
      });
      throw new Error('afterwards');
    };
    const stop = start(queue, handler, { backoff: 0 });
    await statsAre({ ready: 0, delivered: 0, waiting: 1 });
    await stop();
    expect([(await app.kv.get('log'))!.text, (await queue.stats()).dead]).toEqual(['ab', 0]);
  });
});

test('a lone worker makes one write for each job', async () => {
  const app = client.namespace('w/');
  const queue = new Queue(app, 'q');
  const revision = async () => (await app.kv.range('any')).header.revision;
  const before = await revision();
  for (const _ of upTo(50)) await queue.push('');
  let left = 50;
  const stopping = new AbortController();
  await queue.consume(() => --left === 0 && stopping.abort(), { signal: stopping.signal });
  expect((await revision()) - before).toBe(50 + 51);
});

test('in a full prefix, the others pass the items that need room, and the worker says why it waits', async () => {
  using printed = vi.spyOn(console, 'error').mockImplementation(() => {});
  const queue = new Queue(client.namespace('full/'), 'q');
  const worn = await queue.pushMany(Array(160).fill('worn'));
  for (const _ of upTo(5)) {
    const taken = [];
    for (const _ of upTo(4)) taken.push(...(await queue.takeMany(40, NOW)));
    await Promise.all(taken.map(({ receipt }) => queue.release(receipt)));
  }
  await queue.pushMany(['a', 'b', 'c']);
  await client.quotas.set('full/', { maxTotalBytes: 1 });
  const seen: string[] = [];
  start(queue, ({ value }) => seen.push(toText(value)), { maxAttempts: 10, concurrency: 2 });
  await eventually(() => expect(seen).toEqual(['a', 'b', 'c']));
  expect(printed.mock.calls).toEqual([[expect.stringContaining('the queue q has to wait for room')]]);
  expect(await queue.get(worn[0]!)).toMatchObject({ state: 'ready', attempts: 5 });
  await client.quotas.delete('full/');
  await eventually(() => expect(seen).toHaveLength(163));
});

test('the test cluster can wait for handlers that take real time while it passes time', async () => {
  await using own = await startTestCluster();
  const queue = new Queue(own.client, 'q');
  await queue.push('');
  const handler = async () => {
    await sleep(20);
    await own.client.kv.put('tried', '');
    throw new Error('no');
  };
  const stop = start(queue, handler, { backoff: HOUR_MS });
  await own.clock.advance(4.5 * HOUR_MS, { waitForHandlers: true });
  expect(await queue.deadLetters()).toMatchObject([{ attempts: 5 }]);
  await stop();
});

test.each(['prefix', 'database'])(
  'a worker that starts while the %s is full drains the queue, and goes on',
  async (full) => {
    await using own = await startTestCluster();
    const { quotas, kv } = own.client;
    await eventually(() => quotas.set('unused/', { maxKeys: 1 }));
    const setFull = (isFull: boolean) =>
      full === 'prefix'
        ? quotas.set(ROOT, { maxTotalBytes: isFull ? 1 : 1e9 })
        : kv.rpc.unary(
            services['etcdserverpb.Maintenance'].Alarm,
            { action: isFull ? 1 : 2, memberID: 1n, alarm: 1 },
            'write',
            {},
          );
    const queue = new Queue(own.client, 'q');
    await queue.pushMany(['a', 'fails']);
    await queue.push('due', { delayMs: 1 });
    await setFull(true);
    await expect(queue.push('refused')).rejects.toMatchObject({ status: 'RESOURCE_EXHAUSTED' });
    const seen = new Set<string>();
    const handler = ({ value }: Job) => {
      seen.add(toText(value));
      if (toText(value) === 'fails') throw new Error('no');
    };
    const stop = start(queue, handler, { backoff: 1 });
    await eventually(async () =>
      expect(await queue.stats()).toEqual({ ready: 0, delivered: 0, waiting: 0, delayed: 0, dead: 1 }),
    );
    expect(await queue.take({ waitMs: 20 })).toBeNull();
    await setFull(false);
    await queue.push('later');
    await eventually(() => expect(seen).toEqual(new Set(['a', 'fails', 'due', 'later'])));
    await stop();
  },
);

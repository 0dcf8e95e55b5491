/** Queues and counters, with their procedures run by the member, and by the client as against etcd. */
import { type Client, compare, type Namespace, prefix, toText } from '@quorate/client';
import { fromStatus, Kv } from '@quorate/client/internal';
import { Counter, type Job, Queue, type RecipeClient } from '@quorate/client/recipes';
import { startTestCluster, type TestCluster } from '@quorate/testing/test-cluster';
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { eventually } from './support.ts';

const FAILED_PRECONDITION = 9;
const UNIMPLEMENTED = 12;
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
});
afterAll(() => cluster.stop());

describe.each(['the member', 'the client'])('run by %s', (runner) => {
  /** Each call of it stands for another program. */
  function programOn(keys: Namespace): RecipeClient {
    const unary: Kv['rpc']['unary'] = (method, ...rest) =>
      runner === 'the client' && method.name === 'Run'
        ? Promise.reject(fromStatus(UNIMPLEMENTED, 'unknown service'))
        : keys.kv.rpc.unary(method, ...rest);
    const { lease, keyPrefix } = keys;
    return { kv: new Kv({ unary }), lease, keyPrefix, waitForChange: (...all) => keys.waitForChange(...all) };
  }
  let app: Namespace;
  let queue: Queue;
  beforeEach(() => {
    app = client.namespace(`app-${namespaces++}/`);
    queue = new Queue(programOn(app), 'q');
  });
  const pushAll = async (values: Iterable<unknown>) => {
    for (const value of values) await queue.push(String(value));
  };
  const statsAre = (stats: object) =>
    eventually(async () => expect(await queue.stats()).toMatchObject(stats));
  const anHourLater = () => vi.spyOn(Date, 'now').mockReturnValue(Date.now() + HOUR_MS + 1);

  test('the keys of release 0.1 keep working', async () => {
    const [first, second, third] = ['0000000000000002', '0000000000000004', '0000000000000006'];
    const { id: lease } = await app.lease.grant(600);
    await app.kv.put(`${ROOT}sequence`, '');
    for (const id of [first, second, third]) await app.kv.put(`${ROOT}items/${id}`, `item ${Number(id)}`);
    for (const id of [first, second, second]) await app.kv.put(`${ROOT}attempts/${id}`, '');
    const { header } = await app.kv.put(`${ROOT}claims/${first}`, '', { lease });
    await app.kv.put('/quorate/counters/c', '-41');

    const taken = await queue.takeMany(5, NOW);
    expect(taken.map(({ id, attempt }) => [id, attempt])).toEqual([
      [second, 3],
      [third, 1],
    ]);
    const receipt = `${first}-${header.revision}`;
    expect([await queue.extend(receipt), await queue.ack(receipt)]).toEqual([true, true]);
    expect(await app.lease.list()).not.toContain(lease);
    expect(await new Counter(programOn(app), 'c').add(2)).toBe(-39);
    expect((await app.kv.get('/quorate/counters/c'))?.text).toBe('-39');
  });

  test('batches come in order, and an item that returns is not passed over', async () => {
    await pushAll(upTo(50));
    const first = await queue.takeMany(1_000, NOW);
    expect(textsOf(first)).toEqual(upTo(40).map(String));
    await queue.release(first[7]!.receipt);
    expect(textsOf(await queue.takeMany(3, NOW))).toEqual(['7', '40', '41']);
    const receipts = [first[6]!.receipt, first[7]!.receipt, first[6]!.receipt];
    expect(await queue.ackMany(receipts)).toEqual([true, false, false]);
    expect(await queue.stats()).toMatchObject({ ready: 8, delivered: 41 });
  });

  test('a batch shares a lease, which ends with the whole batch and not before', async () => {
    await pushAll('abcd');
    const leaseOf = async ({ id }: { id: string }) => (await app.kv.get(`${ROOT}claims/${id}`))!.lease;
    const [whole, split] = [await queue.takeMany(2, NOW), await queue.takeMany(2, NOW)];
    const lease = await leaseOf(whole[0]!);
    await queue.ackMany([...whole, split[0]!].map(({ receipt }) => receipt));
    expect(await app.lease.list()).not.toContain(lease);
    expect(await queue.extend(split[1]!.receipt)).toBe(true);
    await app.lease.revoke(await leaseOf(split[1]!));
    expect(await queue.take(NOW)).toMatchObject({ id: split[1]!.id, attempt: 2 });
  });

  test('competing consumers get each item once', async () => {
    await Promise.all(upTo(60).map((i) => queue.push(`${i}`)));
    const seen: string[] = [];
    const drain = async (limit: number) => {
      const own = new Queue(programOn(app), 'q');
      for (
        let batch = await own.takeMany(limit, NOW);
        batch.length > 0;
        batch = await own.takeMany(limit, NOW)
      )
        seen.push(...textsOf(batch));
    };
    await Promise.all([1, 3, 7, 7, 20].map(drain));
    expect(seen.map(Number).sort((a, b) => a - b)).toEqual(upTo(60));
  });

  test('only the first waiter watches the items, and a burst reaches all of them in order', async () => {
    const watching = new Map<number, string>();
    const takes = [];
    for (const i of upTo(8)) {
      const program = programOn(app);
      const waitForChange: RecipeClient['waitForChange'] = (selector, ...rest) => {
        watching.set(i, toText((selector as { key: Uint8Array }).key).split('/')[4]!);
        return program.waitForChange(selector, ...rest);
      };
      takes.push(new Queue({ ...program, waitForChange }, 'q').take({ ttlSec: 600 }));
      await eventually(() => expect(watching.has(i)).toBe(true));
    }
    expect([...watching.values()]).toEqual(['claims', ...Array(7).fill('waiters')]);
    await app.transact(async (transaction) => {
      for (const i of upTo(8)) await queue.push(`${i}`, { transaction });
    });
    expect(textsOf((await Promise.all(takes)).map((each) => each!))).toEqual(upTo(8).map(String));
  });

  test('a delayed item waits aside, and then returns to its position', async () => {
    await queue.push('pushed', { delayMs: HOUR_MS });
    await pushAll(['released', 'next', 'last']);
    const { receipt } = (await queue.take(NOW))!;
    expect(await queue.release(receipt, { delayMs: HOUR_MS })).toBe(true);
    expect(await queue.release(receipt, { delayMs: HOUR_MS })).toBe(false);
    expect(textsOf(await queue.takeMany(1, NOW))).toEqual(['next']);
    expect(await queue.stats()).toMatchObject({ ready: 1, delayed: 2 });
    using _ = anHourLater();
    expect(await queue.stats()).toMatchObject({ ready: 3, delayed: 0 });
    const taken = await queue.takeMany(5, NOW);
    expect(textsOf(taken)).toEqual(['pushed', 'released', 'last']);
    expect(taken.map(({ attempt }) => attempt)).toEqual([1, 2, 1]);
  });

  test('a waiting consumer gets an item when it is due', async () => {
    const taken = queue.take();
    await statsAre({ waiting: 1 });
    const dueMs = Date.now() + 50;
    await queue.push('soon', { delayMs: 50 });
    expect(toText((await taken)!.value)).toBe('soon');
    expect(Date.now()).toBeGreaterThanOrEqual(dueMs);
  });

  test('dead letters are listed in pages, and revived or discarded once', async () => {
    await pushAll('abc');
    const taken = await queue.takeMany(3, NOW);
    for (const { receipt } of taken) await queue.bury(receipt, { reason: '\0'.repeat(100_000) });
    expect(await queue.bury(taken[0]!.receipt)).toBe(false);
    const page = await queue.deadLetters({ limit: 2 });
    expect(page).toMatchObject(
      taken.slice(0, 2).map(({ id }) => ({ id, attempts: 1, reason: '\0'.repeat(1_000) })),
    );
    expect(textsOf(await queue.deadLetters({ after: page[1]!.id }))).toEqual(['c']);
    const [a, b] = page.map(({ id }) => id) as [string, string];
    expect((await Promise.all([queue.revive(a), queue.revive(a)])).toSorted()).toEqual([false, true]);
    expect([await queue.discard(b), await queue.discard(b)]).toEqual([true, false]);
    expect(await queue.takeMany(5, NOW)).toMatchObject([{ id: a, attempt: 1 }]);
    expect(await queue.stats()).toMatchObject({ delivered: 1, dead: 1 });
    expect(await app.kv.count(prefix(`${ROOT}reasons/`))).toBe(1);
  });

  test('a push in a transaction happens if and only if that commits', async () => {
    let runs = 0;
    await client.namespace('elsewhere/').transact(async (transaction) => {
      await transaction.get('order');
      await queue.push(`run ${++runs}`, { transaction });
      if (runs === 1) await client.kv.put('elsewhere/order', 'a conflict');
    });
    const failing = app.transact(async (transaction) => {
      await queue.push('thrown', { transaction });
      throw new Error('no');
    });
    await expect(failing).rejects.toThrow('no');
    for (const version of [0, 1]) {
      const transaction = app.kv.txn().if(compare.version('missing', '=', version));
      await queue.push(`version ${version}`, { transaction });
      await transaction.commit();
    }
    expect(textsOf(await queue.takeMany(5, NOW))).toEqual(['run 2', 'version 0']);
  });

  test('consume goes on past a poison item, and buries it', async () => {
    await pushAll(['poison', 'a', 'b']);
    const stopping = new AbortController();
    const calls: string[] = [];
    const onError = vi.fn();
    const handler = ({ value, attempt }: Job) => {
      calls.push(`${toText(value)} ${attempt}`);
      if (toText(value) === 'poison') throw new Error('cannot parse');
    };
    const options = { maxAttempts: 3, ttlSec: 600, onError, signal: stopping.signal };
    const consuming = queue.consume(handler, {
      ...options,
      backoff: (attempt) => (attempt === 1 ? HOUR_MS : 1),
    });
    await statsAre({ ready: 0, delivered: 0, delayed: 1 });
    expect(calls).toEqual(['poison 1', 'a 1', 'b 1']);
    const { now } = Date;
    using _ = vi.spyOn(Date, 'now').mockImplementation(() => now() + HOUR_MS + 1);
    await queue.push('c');
    await statsAre({ ready: 0, delivered: 0, delayed: 0, dead: 1 });
    stopping.abort();
    await consuming;
    expect(await queue.deadLetters()).toMatchObject([{ attempts: 3, reason: 'cannot parse' }]);
    expect(onError).toHaveBeenCalledTimes(3);
  });

  test('consume keeps to its concurrency, and at its end settles what is running', async () => {
    await pushAll(['finishes', 'obeys', 'waits']);
    const stopping = new AbortController();
    const started: string[] = [];
    const handler = async ({ value, signal }: Job) => {
      started.push(toText(value));
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
      if (toText(value) === 'obeys') signal.throwIfAborted();
    };
    const consuming = queue.consume(handler, { concurrency: 2, ttlSec: 600, signal: stopping.signal });
    await eventually(() => expect(started).toHaveLength(2));
    stopping.abort();
    await consuming;
    expect(started).toEqual(['finishes', 'obeys']);
    expect(textsOf(await queue.takeMany(5, NOW))).toEqual(['obeys', 'waits']);
  });

  test('consume extends a delivery, tells the handler of its loss, and buries what keeps getting lost', async () => {
    const id = await queue.push('hangs');
    const stopping = new AbortController();
    using intervals = vi.spyOn(globalThis, 'setInterval');
    using renewals = vi.spyOn(app.lease, 'keepAliveOnce');
    const handler = vi.fn(({ signal }: Job) => new Promise((_, reject) => (signal.onabort = reject)));
    const consuming = queue.consume(handler, { maxAttempts: 1, ttlSec: 600, signal: stopping.signal });
    await eventually(() => expect(handler).toHaveBeenCalled());
    const [extend] = intervals.mock.calls.find(([, periodMs]) => periodMs === 200_000)!;
    const { lease } = (await app.kv.get(`${ROOT}claims/${id}`))!;
    await extend();
    expect(renewals).toHaveBeenCalledWith(lease);
    await app.lease.revoke(lease);
    await extend();
    await statsAre({ dead: 1 });
    stopping.abort();
    await consuming;
    expect(handler).toHaveBeenCalledOnce();
    expect(await queue.deadLetters()).toMatchObject([{ reason: 'its last attempt did not finish' }]);
  });

  test('a client that adds to a counter without a break keeps nobody out', async () => {
    const sums: number[][] = upTo(6).map(() => []);
    const add = async (own: number[]) => {
      const counter = new Counter(programOn(app), 'c');
      while (sums.flat().length < 60) own.push(await counter.add());
    };
    await Promise.all(sums.map(add));
    const all = sums.flat().sort((a, b) => a - b);
    expect(all).toEqual(upTo(all.length).map((i) => i + 1));
    expect(Math.min(...sums.map(({ length }) => length))).toBeGreaterThanOrEqual(5);
  });

  test('foreign keys and bad arguments get a clear error, and change nothing', async () => {
    await app.kv.put('/quorate/counters/text', 'abc');
    await app.kv.put('/quorate/counters/full', `${Number.MAX_SAFE_INTEGER}`);
    await app.kv.put(`${ROOT}items/junk`, '');
    const { revision } = (await app.kv.range('any')).header;
    for (const [call, message] of [
      [() => new Counter(programOn(app), 'text').add(), 'does not hold a counter'],
      [() => new Counter(programOn(app), 'full').add(), '2^53'],
      [() => new Counter(programOn(app), 'c').add(0.5), '2^53'],
      [() => queue.take(NOW), 'not a queue item'],
      [() => queue.takeMany(0), 'above 0'],
      [() => queue.push('', { delayMs: -1 }), 'delayMs'],
      [() => queue.push('', { delayMs: Number.POSITIVE_INFINITY }), 'delayMs'],
      [() => queue.revive('../items'), '16 digits'],
      [() => queue.consume(() => {}, { concurrency: 0 }), 'concurrency'],
    ] as const)
      await expect(call()).rejects.toMatchObject({
        code: 'INVALID_ARGUMENT',
        message: expect.stringContaining(message),
      });
    expect((await app.kv.range('any')).header.revision).toBe(revision);
  });

  test("a counter needs only its own key's permission, and a queue only its prefix's", async () => {
    await using secured = await startTestCluster();
    const { auth } = secured.client;
    for (const name of ['root', 'app']) {
      await auth.addUser(name, 'p');
      await auth.addRole(name);
      await auth.grantRole(name, name);
    }
    await auth.grantPermission('app', 'readwrite', '/quorate/counters/c');
    await auth.grantPermission('app', 'readwrite', prefix(ROOT));
    await auth.enable();
    const user = programOn(
      secured.connect({ auth: { username: 'app', password: 'p' }, callTimeoutMs: 60_000 }),
    );
    expect(await new Counter(user, 'c').add()).toBe(1);
    await expect(new Counter(user, 'other').add()).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
    const id = await new Queue(user, 'q').push('item');
    expect(await new Queue(user, 'q').take(NOW)).toMatchObject({ id });
  });
});

test('while the cluster has an older member, the client runs the procedures, and afterwards the member', async () => {
  const keys = client.namespace('upgrade/');
  const counter = new Counter(keys, 'c');
  using unary = vi.spyOn(keys.kv.rpc, 'unary');
  unary.mockRejectedValueOnce(fromStatus(FAILED_PRECONDITION, 'etcdserver: not capable'));
  expect(await counter.add()).toBe(1);
  unary.mockClear();
  expect(await counter.add()).toBe(2);
  expect(unary.mock.calls.map(([{ name }]) => name)).toEqual(['Run']);
});

test('at its quota a queue delivers its ready items, and a due one once there is room', async () => {
  const queue = new Queue(client.namespace('full/'), 'q');
  await queue.push('due', { delayMs: HOUR_MS });
  for (const value of 'ab') await queue.push(value);
  await eventually(() => client.quotas.set('full/', { maxTotalBytes: 1 }));
  using _ = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + HOUR_MS + 1);
  for (const value of 'ab') {
    const taken = (await queue.take(NOW))!;
    expect([toText(taken.value), await queue.ack(taken.receipt)]).toEqual([value, true]);
  }
  await expect(queue.take(NOW)).rejects.toMatchObject({ code: 'QUOTA_EXCEEDED' });
  await client.quotas.delete('full/');
  expect(textsOf(await queue.takeMany(5, NOW))).toEqual(['due']);
});

test('a waiter renews its place on one stream, opens another if that ends, and closes it when it leaves', async () => {
  const keys = client.namespace('waiter/');
  const queue = new Queue(keys, 'q');
  using intervals = vi.spyOn(globalThis, 'setInterval');
  // The place must outlast any stall of the machine.
  const grant = keys.lease.grant.bind(keys.lease);
  using _ = vi.spyOn(keys.lease, 'grant').mockImplementation(() => grant(600));
  using opened = vi.spyOn(keys.lease, 'keepAlive');
  const taken = queue.take();
  const [waiter] = await eventually(async () => {
    const { kvs } = await keys.kv.range(prefix(`${ROOT}waiters/`));
    expect(kvs).toHaveLength(1);
    return kvs;
  });
  const [tick] = intervals.mock.calls.find(([, periodMs]) => periodMs === 10_000 / 3)!;
  const streams = () =>
    opened.mock.results.map(({ value }) => value).filter(({ id, ended }) => id === waiter!.lease && !ended);
  for (const _ of upTo(2)) tick();
  expect(streams()).toHaveLength(1);
  streams()[0].stop();
  tick();
  expect(streams()).toHaveLength(1);
  await queue.push('item');
  await taken;
  expect(streams()).toHaveLength(0);
});

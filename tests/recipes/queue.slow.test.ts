/** Queues, with their steps run by the member, and by the client as against etcd. */
import { between, type Client, compare, type Namespace, op, prefix, toText } from '@quorate/client';
import { Queue, type RecipeClient } from '@quorate/client/recipes';
import { services, type TxnResponse } from '@quorate/proto';
import { Random } from '@quorate/testing';
import { startTestCluster, type TestCluster } from '@quorate/testing/test-cluster';
import { afterAll, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { Program, RUNNERS } from './program.ts';
import { eventually } from './support.ts';

const HOUR_MS = 3_600_000;
const NOW = { waitMs: 0, ttlSec: 30_000_000 };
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
      const own = programOn(app);
      const waitForChange: RecipeClient['waitForChange'] = (selector, ...rest) => {
        watching.set(i, toText((selector as { key: Uint8Array }).key).split('/')[4]!);
        return own.waitForChange(selector, ...rest);
      };
      takes.push(new Queue({ ...own, waitForChange }, 'q').take({ ttlSec: 600 }));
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
    await cluster.clock.advance(HOUR_MS + 1);
    expect(await queue.stats()).toMatchObject({ ready: 3, delayed: 0 });
    const taken = await queue.takeMany(5, NOW);
    expect(textsOf(taken)).toEqual(['pushed', 'released', 'last']);
    expect(taken.map(({ attempt }) => attempt)).toEqual([1, 2, 1]);
  });

  test('a waiting consumer gets an item when it is due', async () => {
    const taken = queue.take();
    await statsAre({ waiting: 1 });
    const dueMs = cluster.clock.now() + 50;
    await queue.push('soon', { delayMs: 50 });
    expect(toText((await taken)!.value)).toBe('soon');
    expect(cluster.clock.now()).toBeGreaterThanOrEqual(dueMs);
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
      const { succeeded, responses } = await transaction.do(op.get('a')).commit();
      expect(responses[0]?.kind).toBe(succeeded ? 'range' : undefined);
    }
    expect(textsOf(await queue.takeMany(5, NOW))).toEqual(['run 2', 'version 0']);
  });

  test('a push never replaces anything, in a queue that comes from an older cluster too', async () => {
    const { revision } = (await app.kv.put('now', '')).header;
    const id = (at: number) => String(revision + 100 + at).padStart(16, '0');
    const importing = app.kv.txn();
    for (const at of upTo(100)) importing.do(op.put(`${ROOT}jobs/${id(at - 99)}`, `old ${at}`));
    await importing.commit();
    const ids: string[] = [];
    for (const at of upTo(20)) ids.push(await queue.push(`new ${at}`));
    expect([id(0), ...ids].toSorted()).toEqual([id(0), ...ids]);
    const taken = [];
    for (const _ of upTo(3)) taken.push(...(await queue.takeMany(40, NOW)));
    expect(textsOf(taken)).toEqual([
      ...upTo(100).map((at) => `old ${at}`),
      ...upTo(20).map((at) => `new ${at}`),
    ]);
  });

  test('a push with an id happens once, also after its item is done, until the id is forgotten', async () => {
    const push = (value: string) => queue.push(value, { id: 'order/é' });
    expect(await Promise.all([push('first'), push('second')])).toEqual(['order/é', null]);
    const [taken, ...others] = await queue.takeMany(5, NOW);
    expect([taken!.id, toText(taken!.value), others]).toEqual(['order/é', 'first', []]);
    await queue.bury(taken!.receipt);
    await push('while dead');
    expect(await queue.deadLetters()).toMatchObject([{ id: 'order/é' }]);
    expect(await queue.deadLetters({ after: 'order/é' })).toEqual([]);
    expect(await queue.revive('order/é')).toBe(true);
    await queue.ack((await queue.take(NOW))!.receipt);
    expect(await push('repeated late')).toBeNull();
    expect(await queue.take(NOW)).toBeNull();
    await cluster.clock.advance(2 * HOUR_MS);
    await push('tomorrow');
    const again = await queue.takeMany(5, NOW);
    expect(textsOf(again)).toEqual(['tomorrow']);
    await queue.ack(again[0]!.receipt);
    await cluster.clock.advance(2 * HOUR_MS);
    await queue.push('last');
    await queue.ack((await queue.take(NOW))!.receipt);
    expect(await app.kv.count(between(`${ROOT}forget/`, `${ROOT}head`))).toBe(0);
    expect(await app.kv.count(prefix(`${ROOT}ids/`))).toBe(0);
  });

  test('a worker whose clock is two hours ahead does no harm once it has gone', async () => {
    await queue.push('done', { id: 'known' });
    await queue.ack((await queue.take(NOW))!.receipt);
    await queue.pushMany(['a', 'b', 'c'], { delayMs: HOUR_MS });
    const wrong = Object.assign(programOn(app), { aheadMs: 2 * HOUR_MS });
    // Without a clock on the server, it cannot know better.
    expect(await new Queue(wrong, 'q').takeMany(1, NOW)).toHaveLength(runner === 'the client' ? 1 : 0);
    expect(await queue.push('again', { id: 'known' })).toBeNull();
    expect(await queue.takeMany(5, NOW)).toEqual([]);
    await cluster.clock.advance(HOUR_MS);
    expect(textsOf(await queue.takeMany(5, NOW)).slice(-2)).toEqual(['b', 'c']);
  });

  test.runIf(runner === 'the member').each([-2, 2])(
    'delays and the memory of ids ignore a clock that is off by %i hours',
    async (hours) => {
      program.aheadMs = hours * HOUR_MS;
      await queue.pushMany(['released', 'done'], { ids: ['released', 'done'] });
      const [released, done] = await queue.takeMany(2, NOW);
      await queue.release(released!.receipt, { delayMs: 60_000 });
      await app.transact((transaction) => queue.ack(done!.receipt, { transaction }));
      await queue.push('pushed', { delayMs: 60_000 });
      await app.transact((transaction) => queue.push('in a transaction', { delayMs: 60_000, transaction }));
      expect([await queue.take(NOW), await queue.stats()]).toMatchObject([null, { ready: 0, delayed: 3 }]);
      await cluster.clock.advance(61_000);
      expect(await queue.takeMany(5, NOW)).toHaveLength(3);
      expect(await queue.push('', { id: 'done' })).toBeNull();
    },
  );

  test('pushMany writes all its items at one revision', async () => {
    const ids = await queue.pushMany(['a', 'b', 'c']);
    const { kvs } = await app.kv.range(prefix(`${ROOT}jobs/`));
    expect([textsOf(kvs), new Set(kvs.map(({ modRevision }) => modRevision)).size]).toEqual([[...'abc'], 1]);
    expect((await queue.takeMany(5, NOW)).map(({ id }) => id)).toEqual(ids);
  });

  test('an ack in a transaction happens with its effect, and only while the delivery lasts', async () => {
    await queue.push('item');
    const count = (receipt: string, meanwhile = async () => {}) =>
      app.transact(async (transaction) => {
        transaction.put('count', `${Number((await transaction.get('count'))?.text ?? 0) + 1}`);
        await queue.ack(receipt, { transaction });
        await meanwhile();
      });
    const lost = { code: 'DELIVERY_LOST' };
    await expect(count((await queue.take(NOW))!.receipt, expireClaims)).rejects.toMatchObject(lost);
    const { receipt } = (await queue.take(NOW))!;
    await count(receipt);
    await expect(count(receipt)).rejects.toMatchObject(lost);
    expect([(await app.kv.get('count'))!.text, await queue.take(NOW)]).toEqual(['1', null]);
  });

  test('large values pass through every state', async () => {
    const values = upTo(3).map((at) => `${at}`.repeat(700_000));
    for (const value of values) await queue.push(value);
    for (const { receipt } of await queue.takeMany(5, NOW))
      await queue.release(receipt, { delayMs: HOUR_MS });
    await cluster.clock.advance(HOUR_MS + 1);
    for (const { receipt } of await queue.takeMany(5, NOW)) await queue.bury(receipt);
    for (const { id } of await queue.deadLetters()) await queue.revive(id);
    expect(textsOf(await queue.takeMany(5, NOW)).map((text, at) => text === values[at])).toEqual([
      true,
      true,
      true,
    ]);
  });

  test('random calls give what a simple model gives', async () => {
    const random = new Random(process.env.QUORATE_SEED ?? '1', 'queue');
    const items: { id: string; attempts: number; dueMs: number; receipt: string | null }[] = [];
    let passedMs = 0;
    const dueMs = (delayMs: number) => (delayMs === 0 ? 0 : passedMs + delayMs);
    for (const _ of upTo(120)) {
      const [call, delayMs] = [random.int(10), random.pick([0, 0, HOUR_MS])];
      const held = items.filter(({ receipt }) => receipt !== null);
      if (call < 3)
        for (const id of await queue.pushMany(Array(1 + random.int(9)).fill(''), { delayMs }))
          items.push({ id, attempts: 0, dueMs: dueMs(delayMs), receipt: null });
      else if (call < 6) {
        const limit = 1 + random.int(12);
        const due = items.filter((item) => item.receipt === null && item.dueMs <= passedMs).slice(0, limit);
        const taken = await queue.takeMany(limit, NOW);
        expect(taken.map(({ id, attempt }) => [id, attempt])).toEqual(
          due.map((item) => [item.id, ++item.attempts]),
        );
        for (const [at, item] of due.entries()) item.receipt = taken[at]!.receipt;
      } else if (call < 9 && held.length > 0) {
        const item = random.pick(held);
        if (call === 6) {
          expect(await queue.ack(item.receipt!)).toBe(true);
          items.splice(items.indexOf(item), 1);
        } else {
          expect(await queue.release(item.receipt!, { delayMs })).toBe(true);
          Object.assign(item, { receipt: null, dueMs: dueMs(delayMs) });
        }
      } else if (delayMs > 0) {
        passedMs += HOUR_MS;
        await cluster.clock.advance(HOUR_MS + 1);
      } else {
        await expireClaims();
        for (const item of held) item.receipt = null;
      }
    }
    const { ready, delivered, delayed } = await queue.stats();
    expect(ready + delivered + delayed).toBe(items.length);
  });

  describe('a queue that an earlier release has stored', () => {
    const id = (number: number) => String(number).padStart(16, '0');
    /** Both 8d35b32b and dcebb105 store these keys. */
    async function storeItems(count: number): Promise<string> {
      const { id: lease } = await app.lease.grant(600);
      await app.kv.put(`${ROOT}sequence`, '');
      const storing = app.kv.txn();
      for (const at of upTo(count)) storing.do(op.put(`${ROOT}items/${id(10 + at)}`, `item ${at}`));
      await storing.commit();
      for (const number of [10, 11, 11]) await app.kv.put(`${ROOT}attempts/${id(number)}`, '');
      const { header } = await app.kv.put(`${ROOT}claims/${id(10)}`, '', { lease });
      return `${id(10)}-${header.revision}`;
    }

    test('opens whole, with its ready, delivered, delayed and dead items', async () => {
      await storeItems(30);
      await app.kv.put(`${ROOT}cursor`, id(11));
      await app.kv.put(`${ROOT}delayed/${id(cluster.clock.now() + HOUR_MS)}-${id(7)}`, 'delayed');
      await app.kv.put(`${ROOT}attempts/${id(7)}`, '');
      await app.kv.put(`${ROOT}delayed/${id(1)}-${id(8)}`, 'due');
      await app.kv.put(`${ROOT}dead/${id(9)}`, 'dead');
      await app.kv.put(
        `${ROOT}reasons/${id(9)}`,
        '{"attempts":5,"reason":"bad","buriedAt":"2027-01-01T00:00:00.000Z"}',
      );
      expect(await queue.stats()).toEqual({ ready: 30, delivered: 1, waiting: 0, delayed: 1, dead: 1 });
      await queue.push('new');
      const taken = await queue.takeMany(40, NOW);
      expect(textsOf(taken)).toEqual(['due', ...upTo(29).map((at) => `item ${at + 1}`), 'new']);
      expect(taken.slice(0, 3)).toMatchObject([
        { id: id(8), attempt: 1 },
        { id: id(11), attempt: 3 },
        { attempt: 1 },
      ]);
      await queue.ackMany(taken.map(({ receipt }) => receipt));
      expect(await queue.deadLetters()).toMatchObject([{ id: id(9), attempts: 5, reason: 'bad' }]);
      await queue.revive(id(9));
      await expireClaims();
      await cluster.clock.advance(HOUR_MS);
      const rest = await queue.takeMany(40, NOW);
      expect(rest.map(({ value, attempt }) => `${toText(value)} ${attempt}`)).toEqual([
        'delayed 2',
        'dead 1',
        'item 0 2',
      ]);
    });

    test('is converted by a worker, which also gets the items that an import adds while it runs', async () => {
      await storeItems(3);
      const [seen, stop] = [[] as string[], new AbortController()];
      const handler = async ({ value }) => {
        if (seen.push(toText(value)) === 1) await app.kv.put(`${ROOT}items/${id(5)}`, 'imported');
        if (seen.length === 3) stop.abort();
      };
      await queue.consume(handler, { signal: stop.signal });
      expect(seen.toSorted()).toEqual(['imported', 'item 1', 'item 2']);
    });

    test('accepts the receipts of that release', async () => {
      const receipt = await storeItems(2);
      expect([await queue.extend(receipt), await queue.ack(receipt), await queue.ack(receipt)]).toEqual([
        true,
        true,
        false,
      ]);
      expect(textsOf(await queue.takeMany(5, NOW))).toEqual(['item 1']);
    });

    test("keeps what an older producer goes on pushing, even at another item's position", async () => {
      await app.kv.put(`${ROOT}items/${await queue.push('new')}`, 'old');
      expect(textsOf(await queue.takeMany(5, NOW))).toEqual(['new', 'old']);
    });

    test('stops the workers of that release with a clear error', async () => {
      const [itemId, token] = (await storeItems(2)).split('-');
      const { id: lease } = await app.lease.grant(600);
      const { revision } = (await app.kv.range('any')).header;
      for (const asked of [
        { claim: { limit: 1, lease } },
        { ack: { deliveries: [{ id: itemId, token: BigInt(token!) }] } },
      ]) {
        const request = { key: Buffer.from(ROOT), ...asked };
        const answer = await app.kv.rpc.unary(services['quoratepb.Recipes'].Run, request, 'write', {});
        expect([answer.refusal, Number(answer.header?.revision)]).toEqual(['needs a newer client', revision]);
      }
    });
  });

  test('foreign keys and bad arguments get a clear error, and change nothing', async () => {
    await app.kv.put(`${ROOT}jobs/junk`, '');
    const { revision } = (await app.kv.range('any')).header;
    for (const [call, message] of [
      [() => queue.take(NOW), 'not a queue item'],
      [() => queue.takeMany(0), 'above 0'],
      [() => queue.push('', { delayMs: -1 }), 'delayMs'],
      [() => queue.push('', { delayMs: Number.POSITIVE_INFINITY }), 'delayMs'],
      [() => queue.push('', { id: '' }), '1 to 256'],
      [() => queue.push('', { id: '0000000000000005' }), 'form that the queue gives'],
      [() => queue.pushMany(['a'], { ids: [] }), 'one for each'],
      [() => queue.pushMany(Array(1_001).fill('')), 'at most 1000'],
      [() => queue.revive(''), 'id of an item'],
      [() => queue.consume(() => {}, { concurrency: 0 }), 'concurrency'],
      [() => queue.consume(() => {}, { graceMs: -1 }), 'graceMs'],
    ] as const)
      await expect(call()).rejects.toMatchObject({
        code: 'INVALID_ARGUMENT',
        message: expect.stringContaining(message),
      });
    expect((await app.kv.range('any')).header.revision).toBe(revision);
  });

  test("a queue needs only its prefix's permission", async () => {
    await using secured = await startTestCluster();
    const { auth } = secured.client;
    for (const name of ['root', 'app']) {
      await auth.addUser(name, 'p');
      await auth.addRole(name);
      await auth.grantRole(name, name);
    }
    await auth.grantPermission('app', 'readwrite', prefix(ROOT));
    await auth.enable();
    const user = programOn(
      secured.connect({ auth: { username: 'app', password: 'p' }, callTimeoutMs: 60_000 }),
    );
    const id = await new Queue(user, 'q').push('item');
    expect(await new Queue(user, 'q').take(NOW)).toMatchObject({ id });
    await expect(new Queue(user, 'other').push('item')).rejects.toMatchObject({ code: 'PERMISSION_DENIED' });
  });
});

test.each(['released', 'lost'])(
  'a take of a %s item reads few keys, however many are delivered',
  async (fate) => {
    const app = client.namespace(`${fate}/`);
    const queue = new Queue(app, 'q');
    for (const _ of upTo(40)) await queue.pushMany(Array(50).fill(''));
    for (const _ of upTo(24)) await queue.takeMany(40, NOW);
    const { id, receipt } = (await queue.take(NOW))!;
    for (const _ of upTo(25)) await queue.takeMany(40, NOW);
    if (fate === 'released') await queue.release(receipt);
    else await app.lease.revoke((await app.kv.get(`${ROOT}claims/${id}`))!.lease);
    const program = new Program(app, 'the client');
    let keysRead = 0;
    program.onAnswer = (_method, _request, answer) => {
      for (const { responseRange } of (answer as TxnResponse).responses ?? [])
        keysRead += responseRange?.kvs.length ?? 0;
    };
    expect(await new Queue(program, 'q').take(NOW)).toMatchObject({ id, attempt: 2 });
    expect(keysRead).toBeLessThan(200);
  },
);

test('a take passes any number of delayed items', async () => {
  const queue = new Queue(client.namespace('passing/'), 'q');
  for (const _ of upTo(3)) await queue.pushMany(Array(1_000).fill(''), { delayMs: HOUR_MS });
  const id = await queue.push('');
  expect(await queue.takeMany(5, NOW)).toMatchObject([{ id }]);
});

test('the first take makes as many writes however many items have become due, and wherever they are', async () => {
  const writesWith = async (thousands: number) => {
    const program = new Program(client.namespace(`due-${thousands}/`));
    const queue = new Queue(program, 'q');
    for (const at of upTo(thousands))
      await queue.pushMany(Array(1_000).fill(''), { delayMs: HOUR_MS - 60_000 * at });
    await cluster.clock.advance(HOUR_MS);
    let writes = 0;
    program.onAnswer = (method) => (writes += Number(method === 'Run'));
    expect(await queue.take(NOW)).not.toBeNull();
    return writes;
  };
  expect([await writesWith(1), await writesWith(5)]).toEqual([2, 2]);
});

test('a loop of take and release is stopped by the quota of its prefix', async () => {
  const queue = new Queue(client.namespace('loop/'), 'q');
  await client.quotas.set('loop/', { maxTotalBytes: 10_000 });
  await queue.push('item');
  const loop = async () => {
    for (const _ of upTo(100)) await queue.release((await queue.take(NOW))!.receipt);
  };
  await expect(loop()).rejects.toMatchObject({ code: 'QUOTA_EXCEEDED' });
});

test('of the pushes that share a write, a quota refuses only those that do not fit', async () => {
  const queue = new Queue(client.namespace('shared/'), 'q');
  await client.quotas.set('shared/', { maxBytes: 2_000 });
  const pushes = await Promise.allSettled(['a', 'x'.repeat(3_000), 'b'].map((value) => queue.push(value)));
  expect(pushes.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled']);
});

test('a waiter has its place renewed until it has left', async () => {
  const keys = client.namespace('waiter/');
  using opened = vi.spyOn(keys.lease, 'keepAlive');
  const queue = new Queue(keys, 'q');
  const taken = queue.take();
  const [[, options], keepAlive] = await eventually(() => [
    opened.mock.calls[0]!,
    opened.mock.results[0]!.value,
  ]);
  expect(options!.beginsInMs).toBeLessThanOrEqual(10_000 / 3);
  await queue.push('item');
  await taken;
  expect(keepAlive.ended).toBe(true);
});

/** What keeps collections, views and transactions right, on our server and on etcd. */
import { findEtcd, type ServerProcess, startEtcd, startQuorate } from '@quorate/testing';
import * as v from 'valibot';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { allKeys, type Client, connect, type Namespace, prefix } from '../src/index.ts';

const times = <T>(count: number, run: (index: number) => T) =>
  Promise.all(Array.from({ length: count }, (_, i) => run(i)));

describe.each(['quorate', ...(findEtcd() === null ? [] : ['etcd'])])('on %s', (kind) => {
  let server: ServerProcess;
  let client: Client;
  let app: Namespace;
  let count = 0;
  let methods: string[] = [];
  beforeAll(async () => {
    server = await (kind === 'etcd' ? startEtcd : startQuorate)();
    client = connect({
      endpoints: server.endpoint,
      callTimeoutMs: 60_000,
      onCall: ({ method }) => void methods.push(method),
    });
  });
  afterAll(async () => {
    client?.close();
    await server?.stop();
  });
  beforeEach(() => {
    app = client.namespace(`app-${++count}/`);
  });
  const textOf = async (key: string) => (await app.kv.get(key))?.text;
  const schema = v.object({ visits: v.number() });

  describe('a collection', () => {
    test('keeps the fields of a newer program, and the lease, in an update and in a transaction', async () => {
      await app.kv.put('users/ann', '{"visits":0,"customer":1834567890123456789}', { ttlSec: 600 });
      const users = app.collection('users/', { schema });
      await users.update('ann', (user) => user && { ...user, visits: user.visits + 1 });
      await client.transact(async (tx) => {
        users.in(tx).put('ann', { visits: (await users.in(tx).get('ann'))!.visits + 1 });
        for (const { key, value } of await users.in(tx).list())
          users.in(tx).put(key, { visits: value.visits + 1 });
      });
      expect(await textOf('users/ann')).toBe('{"visits":3,"customer":1834567890123456789}');
      expect((await app.kv.get('users/ann'))?.lease).not.toBe(0n);
    });

    test('reports a bad value by its key, serves the others, and repairs it on request', async () => {
      const users = app.collection('users/', { schema });
      await app.kv.put('users/bad', '{');
      await users.put('good', { visits: 1 });
      await using view = await users.view();
      const list = await users.list();
      expect([list.map(({ key }) => key), [...view]]).toEqual([['good'], [['good', { visits: 1 }]]]);
      for (const { invalid } of [list, view])
        expect(invalid).toMatchObject([{ key: 'bad', code: 'INVALID_VALUE' }]);
      await expect(users.update('bad', () => ({ visits: 9 }))).rejects.toMatchObject({ key: 'bad' });
      await users.update('bad', (user) => user, { repair: (_, { text }) => ({ visits: text.length }) });
      await view.sync();
      expect([view.get('bad'), view.invalid, (await users.list()).invalid]).toEqual([{ visits: 1 }, [], []]);
    });

    test('takes part in a transaction with another, whole or not at all', async () => {
      const slow = v.pipeAsync(
        v.number(),
        v.checkAsync(async (n) => n > 0),
      );
      const [users, orders] = [
        app.collection('users/', { schema }),
        app.collection('orders/', { schema: slow }),
      ];
      const write = (order: number) =>
        app.transact(async (tx) => {
          users.in(tx).put('ann', { visits: order });
          orders.in(tx).put('7', order);
          orders.in(tx).put('8', 1);
          orders.in(tx).delete('8');
        });
      await write(1);
      await expect(write(-1)).rejects.toMatchObject({ code: 'INVALID_VALUE', key: '7' });
      expect([await users.get('ann'), await orders.list()]).toMatchObject([
        { visits: 1 },
        [{ key: '7', value: 1 }],
      ]);
      await expect(app.namespace('orders/').transact((tx) => users.in(tx))).rejects.toThrow('outside');
    });

    test('tells the revision of each write', async () => {
      const users = app.collection('users/', { schema });
      const told: number[] = [];
      const options = { onCommit: (revision: number) => told.push(revision) };
      const { revision } = (await app.kv.put('start', '')).header;
      await users.put('ann', { visits: 0 }, options);
      await users.update('ann', () => ({ visits: 1 }), options);
      await app.transact((tx) => tx.put('k', ''), options);
      await users.delete('ann', options);
      await app.transact((tx) => tx.get('k'), options);
      await app.transact(() => {}, options);
      expect(told.map((each) => each - revision)).toEqual([1, 2, 3, 4, 4, 4]);
    });
  });

  describe('a view', () => {
    test('outlives the signal of its opening, and answers nothing once it is closed', async () => {
      const opening = new AbortController();
      const view = await app.view(allKeys(), { signal: opening.signal });
      opening.abort();
      await app.kv.put('k', 'new');
      await view.sync();
      expect(view.get('k')?.text).toBe('new');
      const pending = view.sync();
      view.close();
      await expect(pending).rejects.toMatchObject({ code: 'CLOSED' });
      for (const read of [() => view.get('k'), () => view.has('k'), () => view.size, () => [...view]])
        expect(read).toThrow('the view is closed');
    });

    test('cannot be changed by a reader', async () => {
      const since = v.pipe(
        v.string(),
        v.transform((text) => new Date(text)),
      );
      const sites = app.collection('s/', { schema: v.object({ hosts: v.array(v.string()), since }) });
      const stored = await sites.put('web', { hosts: ['b', 'a'], since: '2020-01-01' });
      await using typed = await sites.view();
      await using raw = await app.view(allKeys());
      expect(() => typed.get('web')!.hosts.sort().pop()).toThrow(TypeError);
      typed.get('web')!.since.setTime(0);
      for (const [, site] of typed) site.since.setTime(0);
      raw.get('s/web')!.value.fill(0);
      raw.get('s/web')!.key.fill(0);
      expect(() => Object.assign(raw.get('s/web')!, { version: 9 })).toThrow(TypeError);
      expect([typed.get('web'), raw.get('s/web')]).toEqual([stored, await app.kv.get('s/web')]);
    });

    test('has its keys in the order of their bytes, as they were when a loop began', async () => {
      for (const key of ['\u{1F600}', '\uFFFD', 'é', 'z', 'a', Uint8Array.of(0xe9)])
        await app.kv.put(key, `${key}`);
      await using view = await app.view(allKeys());
      const { kvs } = await app.kv.range(allKeys());
      for (const { key, text } of kvs) expect(view.get(key)?.text).toBe(text);
      expect(view.get('é')?.text).toBe('é');
      const seen: Uint8Array[] = [];
      for (const [, { key }] of view) {
        seen.push(key);
        await app.kv.delete(allKeys());
        await view.sync();
      }
      expect([seen, view.size]).toEqual([kvs.map(({ key }) => new Uint8Array(key)), 0]);
    });

    test('has every acknowledged write after sync, whatever else is written or watched', async () => {
      await using view = await app.view(prefix('f/'));
      await using _waiting = client.watch('elsewhere', { startRevision: 1e9, requireLeader: true });
      for (let round = 0; round < 30; round++) {
        const expected = round % 3 === 2 ? undefined : `${round}`;
        await (expected === undefined ? app.kv.delete('f/k') : app.kv.put('f/k', expected));
        if (round % 2 === 1) await app.kv.put('other', '');
        await view.sync();
        expect(view.get('f/k')?.text).toBe(expected);
      }
      await app.kv.put('other', '');
      methods = [];
      await times(100, () => view.sync());
      // The view's own check may fall into this moment.
      expect(methods.length).toBeLessThanOrEqual(2);
    });
  });

  test('callers that contend in transact take turns', async () => {
    const [callers, total] = [15, 120];
    let commits = 0;
    let longestWait = 0;
    await times(callers, async () => {
      while (commits < total) {
        const began = commits;
        await app.transact(async (tx) => tx.put('n', `${Number((await tx.get('n'))?.text ?? 0) + 1}`));
        longestWait = Math.max(longestWait, commits++ - began);
      }
    });
    expect(await textOf('n')).toBe(`${commits}`);
    expect(longestWait).toBeLessThan(3 * callers);
  });

  test('a transaction that has its turn may wait for one that is behind it', async () => {
    const append = (text: string, meanwhile = async () => {}) =>
      app.transact(async (tx) => {
        const before = (await tx.get('log'))?.text ?? '';
        await meanwhile();
        tx.put('log', before + text);
      });
    const inner = ['a', 'b'];
    await append('c', async () => (inner.length > 0 ? append(inner.shift()!) : undefined));
    expect(await textOf('log')).toBe('abc');
  });
});

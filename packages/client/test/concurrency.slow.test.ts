/** Locks, elections and mirrors of the SDK, against etcd when it is installed, and against our own server. */
import { errorFacts, GrpcStatus } from '@quorate/proto';
import { findEtcd, type ServerProcess, startEtcd, startQuorate } from '@quorate/testing';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import { fromStatus, localError } from '../src/base/errors.ts';
import { defaults } from '../src/base/options.ts';
import {
  type Client,
  campaign,
  connect,
  leader,
  lock,
  mirror,
  observe,
  op,
  openLeaseSession,
  prefix,
  tryLock,
} from '../src/index.ts';
import { Txn } from '../src/kv/txn.ts';
import { WatchState } from '../src/watch/watch.ts';

const kinds = ['quorate', ...(findEtcd() === null ? [] : ['etcd'])];
if (kinds.length === 1) console.warn('SKIPPED: etcd is not installed: locks are tested on our server alone');

describe.each(kinds)('on %s', (kind) => {
  let server: ServerProcess;
  let client: Client;
  beforeAll(async () => {
    const start = kind === 'etcd' ? startEtcd : startQuorate;
    server = await start({ flags: ['--watch-progress-notify-interval=200ms'] });
    client = connect(server.endpoint);
  }, 60_000);
  afterAll(async () => {
    client?.close();
    await server?.stop();
  });
  afterEach(() => vi.restoreAllMocks());
  const session = () => openLeaseSession(client, { ttlSec: 30 });
  const waiters = (name: string, count: number) =>
    vi.waitFor(async () => expect(await client.kv.count(prefix(`${name}/`))).toBe(count), 10_000);

  /** The next transactions, in order, succeed or lose their connection at the given point. */
  function planTransactions(...fates: ('succeeds' | 'request lost' | 'response lost')[]): void {
    const { commit } = Txn.prototype;
    vi.spyOn(Txn.prototype, 'commit').mockImplementation(async function (this: Txn, options) {
      const fate = fates.shift() ?? 'succeeds';
      if (fate === 'succeeds') return commit.call(this, options);
      if (fate === 'response lost') await commit.call(this, options);
      throw localError('CONNECTION_LOST', fate);
    });
  }

  function stallNextTransaction(): void {
    vi.spyOn(Txn.prototype, 'commit').mockReturnValueOnce(new Promise(() => {}));
  }

  /** Runs `action` between the next read and its answer. */
  function duringNextRead(action: () => Promise<unknown>): void {
    const range = client.kv.range.bind(client.kv);
    vi.spyOn(client.kv, 'range').mockImplementationOnce(async (...args) => {
      const result = await range(...args);
      await action();
      return result;
    });
  }

  async function compactHistory(): Promise<void> {
    await client.kv.put('meanwhile', 'first');
    await client.kv.compact((await client.kv.put('meanwhile', 'last')).header.revision);
  }

  test('one holder at a time, in the order of coming', async () => {
    const order: number[] = [];
    let inside = 0;
    await using first = await session();
    const held = await lock(first, 'one');
    const others = [];
    for (let index = 1; index <= 5; index++) {
      const work = async (): Promise<void> => {
        await using mine = await session();
        await using _held = await lock(mine, 'one');
        inside += 1;
        expect(inside).toBe(1);
        order.push(index);
        await Promise.resolve();
        inside -= 1;
      };
      others.push(work());
      await waiters('one', index + 1);
    }
    expect(order).toEqual([]);
    expect(await held.unlock()).toBe(true);
    await Promise.all(others);
    expect(order).toEqual([1, 2, 3, 4, 5]);
    expect(await held.unlock()).toBe(false);
  });

  test('a lock that has been held since before the last compaction is waited for', async () => {
    await using mine = await session();
    await using other = await session();
    const held = await lock(mine, 'long');
    for (let i = 0; i < 3; i++) await client.kv.put('meanwhile', `${i}`);
    const { header } = await client.kv.put('meanwhile', 'last');
    await client.kv.compact(header.revision);
    const next = lock(other, 'long');
    await waiters('long', 2);
    await held.unlock();
    expect((await next).revision).toBeGreaterThan(held.revision);
  });

  test('the tasks of one session hold the lock one at a time', async () => {
    await using shared = await session();
    const increment = async (): Promise<boolean> => {
      await using held = await lock(shared, 'shared');
      const count = Number((await client.kv.get('shared-count'))?.text ?? 0);
      const put = op.put('shared-count', `${count + 1}`);
      return (await client.kv.txn().if(held.guard).do(put).commit()).succeeded;
    };
    expect(await Promise.all(Array.from({ length: 30 }, increment))).not.toContain(false);
    expect((await client.kv.get('shared-count'))?.text).toBe('30');
  });

  test("tryLock fails in any session, and a former holder's guard is false", async () => {
    await using mine = await session();
    await using other = await session();
    const first = await lock(mine, 'again');
    expect([await tryLock(mine, 'again'), await tryLock(other, 'again')]).toEqual([null, null]);
    await waiters('again', 1);
    await first.unlock();
    expect(first.signal.aborted).toBe(true);
    const second = (await tryLock(mine, 'again'))!;
    expect((await client.kv.txn().if(first.guard).commit()).succeeded).toBe(false);
    expect(await first.unlock()).toBe(false);
    expect(second.signal.aborted).toBe(false);
    expect(await second.unlock()).toBe(true);
  });

  test('only keys that are named after their lease stand in a queue', async () => {
    await using mine = await session();
    await using other = await session();
    await client.kv.put('orders/schedule', 'data');
    await client.kv.put('orders/42', 'data');
    await client.kv.put('orders/694d7e3a5f2b1c04', 'data', { lease: other.leaseId });
    await using _inner = await lock(other, 'orders/7');
    expect(await leader(client, 'orders')).toBeNull();
    const observed = observe(client, 'orders').next();
    const leadership = await campaign(mine, 'orders', 'me');
    expect((await leader(client, 'orders'))?.text).toBe('me');
    expect((await observed).value?.text).toBe('me');
    await client.kv.put('orders/43', 'data');
    expect(await tryLock(other, 'orders')).toBeNull();
    await leadership.resign();
    expect(await tryLock(other, 'orders')).not.toBeNull();
  });

  test("the keys of npm's etcd3, and of a Go leader that has moved to a new lease, count too", async () => {
    await using mine = await session();
    await using other = await session();
    await client.kv.put(`decimal/${other.leaseId}`, '', { lease: other.leaseId });
    for (const _ of [1, 2]) await client.kv.put('moved/694d7e3a5f2b1c04', '', { lease: other.leaseId });
    expect([await tryLock(mine, 'decimal'), await tryLock(mine, 'moved')]).toEqual([null, null]);
  });

  test.each([
    ['deleted', (key: Uint8Array) => client.kv.delete(key)],
    ['taken from its lease', (key: Uint8Array) => client.kv.put(key, 'data')],
  ])('a leader whose key is %s is told, and can campaign again', async (_, remove) => {
    await using mine = await session();
    const first = await campaign(mine, 'told', 'a');
    await remove(first.key);
    await vi.waitFor(() => expect(first.signal.reason).toMatchObject({ code: 'LOCK_LOST' }), 10_000);
    const second = await campaign(mine, 'told', 'b');
    expect(second.revision).toBeGreaterThan(first.revision);
    await mine.close();
    expect(second.signal.aborted).toBe(true);
  });

  test('a session that takes a lease over keeps its lock', async () => {
    const first = await session();
    const held = await campaign(first, 'heir', 'a');
    first.orphan();
    await using heir = await openLeaseSession(client, { leaseId: first.leaseId });
    expect((await campaign(heir, 'heir', 'b')).revision).toBe(held.revision);
    expect((await leader(client, 'heir'))?.text).toBe('b');
  });

  test('a lock is taken although its first writes get no answer', async () => {
    await using mine = await session();
    planTransactions('request lost', 'response lost');
    expect(await (await lock(mine, 'patient')).unlock()).toBe(true);
  });

  test('case-57 a holder whose lease is gone writes nothing more', async () => {
    const paused = await session();
    await using other = await session();
    const old = await lock(paused, 'fence');
    const next = lock(other, 'fence');
    await waiters('fence', 2);
    await client.lease.revoke(paused.leaseId);
    const held = await next;
    expect(held.revision).toBeGreaterThan(old.revision);
    const write = (place: typeof held, text: string) =>
      client.kv.txn().if(place.guard).do(op.put('fenced', text)).commit();
    expect((await write(held, 'new')).succeeded).toBe(true);
    expect((await write(old, 'old')).succeeded).toBe(false);
    expect((await client.kv.get('fenced'))?.text).toBe('new');
    paused.orphan();
  });

  test('a waiting caller can give up, and hears when its session is lost', async () => {
    await using holder = await session();
    await using _held = await lock(holder, 'wait');
    await using mine = await session();
    const aborter = new AbortController();
    const waiting = lock(mine, 'wait', { signal: aborter.signal });
    await waiters('wait', 2);
    aborter.abort();
    await expect(waiting).rejects.toMatchObject({ code: 'CANCELLED' });
    await waiters('wait', 1);
    const short = await openLeaseSession(client, { ttlSec: 2 });
    const losing = lock(short, 'wait');
    await waiters('wait', 2);
    await client.lease.revoke(short.leaseId);
    await expect(losing).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
    await vi.waitFor(() => expect(short.signal.aborted).toBe(true), 5000);
  });

  test('a second call that gives up leaves the lock with the first', async () => {
    await using mine = await session();
    const held = await lock(mine, 'kept');
    const aborter = new AbortController();
    const second = lock(mine, 'kept', { signal: aborter.signal });
    aborter.abort();
    await expect(second).rejects.toMatchObject({ code: 'CANCELLED' });
    expect(await held.unlock()).toBe(true);
  });

  test('a refused tryLock leaves a waiting call of its session in the queue', async () => {
    await using holder = await session();
    await using mine = await session();
    const held = await lock(holder, 'try');
    const waiting = lock(mine, 'try');
    await waiters('try', 2);
    expect(await tryLock(mine, 'try')).toBeNull();
    await held.unlock();
    expect(await (await waiting).unlock()).toBe(true);
  });

  test('a new call does not adopt a key that is being deleted', async () => {
    await using mine = await session();
    const old = await lock(mine, 'anew');
    planTransactions('request lost');
    await expect(old.unlock()).rejects.toMatchObject({ code: 'CONNECTION_LOST' });
    const held = await lock(mine, 'anew');
    expect(held.revision).toBeGreaterThan(old.revision);
    expect(await old.unlock()).toBe(false);
    expect(await held.unlock()).toBe(true);
  });

  test('a call waits for an earlier deletion only until its time limit', async () => {
    await using mine = await session();
    const held = await lock(mine, 'stuck');
    stallNextTransaction();
    void held.unlock();
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
    const failed = vi.fn();
    tryLock(mine, 'stuck').catch(failed);
    await vi.advanceTimersByTimeAsync(defaults.callTimeoutMs);
    vi.useRealTimers();
    expect(failed.mock.calls).toMatchObject([[{ code: 'DEADLINE_EXCEEDED' }]]);
  });

  test('a call that is aborted before it writes cleans nothing up', async () => {
    await using mine = await session();
    const held = await lock(mine, 'unwritten');
    stallNextTransaction();
    void held.unlock();
    const get = vi.spyOn(client.kv, 'get');
    const aborter = new AbortController();
    const waiting = lock(mine, 'unwritten', { signal: aborter.signal });
    aborter.abort();
    await expect(waiting).rejects.toMatchObject({ code: 'CANCELLED' });
    expect(get).not.toHaveBeenCalled();
  });

  test('a failed call cleans up, also if the next one of its session gives up', async () => {
    await using mine = await session();
    const old = await lock(mine, 'inherited');
    await old.unlock();
    await using other = await session();
    await lock(other, 'inherited');
    const aborter = new AbortController();
    let second: Promise<unknown> | undefined;
    duringNextRead(() => {
      stallNextTransaction();
      void old.unlock();
      second = lock(mine, 'inherited', { signal: aborter.signal });
      return Promise.reject(localError('DEADLINE_EXCEEDED', 'too late'));
    });
    await expect(tryLock(mine, 'inherited')).rejects.toMatchObject({ code: 'DEADLINE_EXCEEDED' });
    aborter.abort();
    await expect(second).rejects.toMatchObject({ code: 'CANCELLED' });
    await waiters('inherited', 1);
  });

  test('a call that gets no response does not wait for its clean-up', async () => {
    await using mine = await session();
    planTransactions('request lost');
    vi.spyOn(client.kv, 'get').mockReturnValueOnce(new Promise(() => {}));
    await expect(tryLock(mine, 'prompt')).rejects.toMatchObject({ code: 'CONNECTION_LOST' });
  });

  test('a call whose first write gets no response leaves no key', async () => {
    await using mine = await session();
    planTransactions('response lost');
    await expect(tryLock(mine, 'orphan')).rejects.toMatchObject({ code: 'CONNECTION_LOST' });
    await waiters('orphan', 0);
  });

  test('a write that lands after the clean-up does not block the queue', async () => {
    await using own = await session();
    planTransactions('request lost');
    const reads = vi.spyOn(client.kv, 'get');
    await expect(tryLock(own, 'late')).rejects.toMatchObject({ code: 'CONNECTION_LOST' });
    expect(await reads.mock.results[0]!.value).toBeNull();
    await client.kv.put(`late/${own.leaseId.toString(16)}`, '', { lease: own.leaseId });
    await waiters('late', 0);
  });

  test('a caller that reuses the buffer of the name still waits its turn', async () => {
    await using holder = await session();
    await using other = await session();
    await using _held = await lock(holder, 'reused');
    const name = Buffer.from('reused');
    const attempt = tryLock(other, name);
    name.fill('x');
    expect(await attempt).toBeNull();
  });

  test('a watch keeps its key when the caller reuses the buffer', async () => {
    const { revision } = (await client.kv.put('kept', '1')).header;
    const key = Buffer.from('kept');
    await using watch = client.watch(key, { startRevision: revision });
    key.fill('x');
    await client.kv.put(key, '2');
    expect((await watch.events().next()).value?.kv.name).toBe('kept');
  });

  test('a session can be closed twice, and leaving the scope spares an orphaned lease', async () => {
    const first = await session();
    first.orphan();
    await first[Symbol.asyncDispose]();
    const heir = await openLeaseSession(client, { leaseId: first.leaseId });
    await heir.close();
    await heir.close();
  });

  test('a mirror of a quiet prefix advances with the progress reports', async () => {
    const steps = mirror(client, client, { prefix: 'quiet/', destinationPrefix: 'quiet-copy/' });
    await steps.next();
    const { revision } = (await client.kv.put('loud', '1')).header;
    for await (const step of steps) if (step.revision >= revision) return expect(step.keys).toBe(0);
  });

  test('a session that is no longer renewed gets no lock', async () => {
    await using own = await session();
    own.orphan();
    await expect(tryLock(own, 'orphan')).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
    await waiters('orphan', 0);
  });

  test('a tryLock whose read fails leaves no key', async () => {
    await using mine = await session();
    await using other = await session();
    await lock(other, 'unread');
    duringNextRead(() => Promise.reject(localError('DEADLINE_EXCEEDED', 'too late')));
    await expect(tryLock(mine, 'unread')).rejects.toMatchObject({ code: 'DEADLINE_EXCEEDED' });
    await waiters('unread', 1);
  });

  test('the key of a failed call is deleted even if the first attempts are lost', async () => {
    await using mine = await session();
    planTransactions('response lost', 'request lost', 'request lost');
    await expect(tryLock(mine, 'stubborn')).rejects.toMatchObject({ code: 'CONNECTION_LOST' });
    await waiters('stubborn', 0);
  });

  test('a waiter whose watch is compacted reads again', async () => {
    await using holder = await session();
    await using mine = await session();
    const held = await lock(holder, 'compacted');
    duringNextRead(() => held.unlock().then(compactHistory));
    expect((await lock(mine, 'compacted')).revision).toBeGreaterThan(held.revision);
  });

  test('an observer whose watch is compacted reads again, and repeats nothing', async () => {
    await using mine = await session();
    const leadership = await campaign(mine, 'observed', 'a');
    const leaders = observe(client, 'observed');
    expect((await leaders.next()).value?.text).toBe('a');
    await compactHistory();
    duringNextRead(() => leadership.proclaim('b'));
    expect((await leaders.next()).value?.text).toBe('b');
    await leaders.return();
  });

  test('waiters and observers watch only on a member that has a leader', async () => {
    await using holder = await session();
    await using mine = await session();
    const first = await campaign(holder, 'led', 'a');
    const watch = vi.spyOn(client, 'watch');
    const leaders = observe(client, 'led');
    await leaders.next();
    duringNextRead(() => first.resign());
    await campaign(mine, 'led', 'b');
    expect((await leaders.next()).value?.text).toBe('b');
    await leaders.return();
    expect(new Set(watch.mock.calls.map(([, options]) => options?.requireLeader))).toEqual(new Set([true]));
  });

  test.each(['NO_LEADER', 'MEMBER_JOINING'] as const)(
    'a waiter needs a leader, and outlasts %s',
    async (code) => {
      await using mine = await session();
      const noLeader = fromStatus(GrpcStatus.UNAVAILABLE, errorFacts[code].message);
      await using other = await session();
      const held = await lock(other, 'leaderless');
      const range = vi.spyOn(client.kv, 'range').mockImplementationOnce(async () => {
        await held.unlock();
        throw noLeader;
      });
      await lock(mine, 'leaderless');
      expect(range.mock.calls.map(([, options]) => options?.requireLeader)).toEqual([true, true]);
    },
  );

  test('waiters and observers read again when a member does not answer', async () => {
    await using mine = await session();
    const silence = localError('DEADLINE_EXCEEDED', 'the member is frozen');
    const range = vi.spyOn(client.kv, 'range').mockRejectedValueOnce(silence);
    await campaign(mine, 'frozen', 'a');
    range.mockRejectedValueOnce(silence);
    expect((await observe(client, 'frozen').next()).value).toMatchObject({ text: 'a' });
  });

  test('leaders follow each other, and observers hear all of it', async () => {
    const seen: string[] = [];
    const aborter = new AbortController();
    const observing = (async () => {
      for await (const kv of observe(client, 'elect', { signal: aborter.signal })) seen.push(kv.text);
    })().catch(() => {});
    await using one = await session();
    await using two = await session();
    const first = await campaign(one, 'elect', 'a');
    await vi.waitFor(() => expect(seen).toEqual(['a']), 5000);
    await first.proclaim('a2');
    const second = campaign(two, 'elect', 'b');
    await waiters('elect', 2);
    expect((await leader(client, 'elect'))?.text).toBe('a2');
    expect(await first.resign()).toBe(true);
    const next = await second;
    await expect(first.proclaim('late')).rejects.toMatchObject({ code: 'ELECTION_NOT_LEADER' });
    await vi.waitFor(() => expect(seen).toEqual(['a', 'a2', 'b']), 5000);
    await next.resign();
    expect(await leader(client, 'elect')).toBeNull();
    aborter.abort();
    await observing;
  });

  test('a second campaign of one session waits for the first to resign', async () => {
    await using own = await session();
    const first = await campaign(own, 'twice', 'a');
    const second = campaign(own, 'twice', 'b');
    await first.proclaim('still a');
    expect((await leader(client, 'twice'))?.text).toBe('still a');
    await first.resign();
    expect((await second).revision).toBeGreaterThan(first.revision);
    await expect(first.proclaim('late')).rejects.toMatchObject({ code: 'ELECTION_NOT_LEADER' });
  });

  test.each([
    ['replace a newer value', 'late', 'new'],
    ['bring back a deleted key', 'gone', undefined],
  ])("a mirror's write that arrives late does not %s", async (_, name, newer) => {
    const [from, to] = [`${name}-from/`, `${name}-to/`];
    await client.kv.put(`${from}a`, 'old');
    const { commit } = Txn.prototype;
    const delayed: Txn[] = [];
    vi.spyOn(Txn.prototype, 'commit').mockImplementation(async function (this: Txn, options) {
      if (delayed.length === 2) return commit.call(this, options);
      delayed.push(this);
      throw localError('CONNECTION_LOST', 'no answer');
    });
    const steps = mirror(client, client, { prefix: from, destinationPrefix: to });
    await steps.next();
    await (newer === undefined ? client.kv.delete(`${from}a`) : client.kv.put(`${from}a`, newer));
    for await (const { keys } of steps) if (keys > 0) break;
    for (const txn of delayed) await txn.commit();
    expect((await client.kv.get(`${to}a`))?.text).toBe(newer);
  });

  test('an aborted observer fails, also when its leader has just resigned', async () => {
    await using own = await session();
    const leadership = await campaign(own, 'resigned', 'a');
    const aborter = new AbortController();
    const leaders = observe(client, 'resigned', { signal: aborter.signal });
    await leaders.next();
    const { cancel } = WatchState.prototype;
    vi.spyOn(WatchState.prototype, 'cancel').mockImplementation(function (this: WatchState) {
      cancel.call(this);
      aborter.abort();
    });
    await leadership.resign();
    await expect(leaders.next()).rejects.toMatchObject({ code: 'CANCELLED' });
  });

  test('a mirror that stopped in the middle of a copy or of a revision leaves nothing out when it goes on', async () => {
    const options = { prefix: 'mid/', destinationPrefix: 'mid-copy/', maxTxnOps: 2 };
    const putFive = (value: string) =>
      client.kv
        .txn()
        .do(...['a', 'b', 'c', 'd', 'e'].map((key) => op.put(`mid/${key}`, value)))
        .commit();
    const copied = async (): Promise<string[]> =>
      (await client.kv.range(prefix('mid-copy/'))).kvs.map(({ value }) => Buffer.from(value).toString());
    /** Mirrors from after `last` to `until`, for at least one step. @returns the last mirrored revision */
    const run = async (last: number | null, until: number): Promise<number> => {
      const from = last === null ? {} : { revision: last + 1 };
      for await (const { revision } of mirror(client, client, { ...options, ...from }))
        if (revision >= until) return revision;
      throw new Error('a mirror does not end');
    };
    const first = (await putFive('1')).header.revision;
    const begun = await run(null, 0);
    expect([begun, (await copied()).length]).toEqual([0, 2]);
    const last = await run(null, first);
    expect(await copied()).toEqual(['1', '1', '1', '1', '1']);
    const second = (await putFive('2')).header.revision;
    const part = await run(last, last);
    expect(part).toBeLessThan(second);
    expect(await copied()).toEqual(['2', '2', '1', '1', '1']);
    await run(part, second);
    expect(await copied()).toEqual(['2', '2', '2', '2', '2']);
  });

  test('a mirror watches only on a member that has a leader', async () => {
    const { revision } = (await client.kv.put('led-from/a', '1')).header;
    const watch = vi.spyOn(client, 'watch');
    const steps = mirror(client, client, { prefix: 'led-from/', destinationPrefix: 'led-to/', revision });
    await steps.next();
    await steps.return();
    expect(watch.mock.calls.map(([, options]) => options?.requireLeader)).toEqual([true]);
  });

  test('a mirror waits without limit for the creation of its watch', async () => {
    const { revision } = (await client.kv.put('patient-from/a', '1')).header;
    const watch = vi.spyOn(client, 'watch');
    const options = { prefix: 'patient-from/', destinationPrefix: 'patient-to/', revision };
    const steps = mirror(client, client, options);
    await steps.next();
    await steps.return();
    expect(watch.mock.lastCall?.[1]?.establishTimeoutMs).toBe(Number.POSITIVE_INFINITY);
  });

  test('a mirror counts keys, as the destination has them, to what a request may hold', async () => {
    const [long, longer] = ['k'.repeat(300_000), `far/${'p'.repeat(300_000)}/`];
    const changes = ['a', 'b', 'c'].map((letter) => op.put(`far-from/${letter}${long}`, letter));
    const options = { prefix: 'far-from/', destinationPrefix: longer };
    const { header } = await client.kv
      .txn()
      .do(...changes)
      .commit();
    for (const from of [{}, { revision: header.revision }]) {
      await client.kv.delete(prefix(longer));
      for await (const { revision } of mirror(client, client, { ...options, ...from }))
        if (revision === header.revision) break;
      const { kvs } = await client.kv.range(prefix(longer));
      expect(kvs.map((kv) => kv.text)).toEqual(['a', 'b', 'c']);
    }
  });

  test('a mirror copies one revision, then what changes, and goes on where it was', async () => {
    for (let index = 0; index < 10; index++) await client.kv.put(`src/${index}`, `${index}`);
    const options = { prefix: 'src/', destinationPrefix: 'dst/', maxTxnOps: 4 };
    const equal = async () => {
      const read = async (start: string) =>
        (await client.kv.range(prefix(start))).kvs.map((kv) => [kv.name.slice(4), kv.text]);
      expect(await read('dst/')).toEqual(await read('src/'));
    };
    let last = 0;
    let copied = 0;
    for await (const step of mirror(client, client, options)) {
      expect(step.keys).toBeLessThanOrEqual(4);
      last = step.revision;
      copied += step.keys;
      if (copied === 10) break;
    }
    await equal();
    // While the mirror is stopped: one transaction, and several changes to one key.
    await client.kv
      .txn()
      .do(op.put('src/a', '1'), op.delete(prefix('src/0')), op.put('src/b', '2'))
      .commit();
    for (const value of ['x', 'y', 'z']) await client.kv.put('src/c', value);
    const steps = [];
    for await (const step of mirror(client, client, { ...options, revision: last + 1 })) {
      steps.push(step.keys);
      if (steps.length === 4) break;
    }
    expect(steps).toEqual([3, 1, 1, 1]);
    await equal();
  });
});

/** The client against the real etcd: every call, and what happens when the server goes away. */
import { AlarmRequest_AlarmAction, AlarmType, services } from '@quorate/proto';
import { findEtcd, freePorts, type ServerProcess, startEtcd } from '@quorate/testing';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import {
  allKeys,
  between,
  type Client,
  ClientError,
  compare,
  connect,
  fromKey,
  op,
  prefix,
  toText,
  type Watch,
  type WatchBatch,
  WatchCanceledError,
} from '../src/index.ts';

const installed = findEtcd() !== null;
if (!installed) console.warn('The real etcd could not be built: the client is not tested against it');

async function take(watch: Watch, count: number): Promise<string[]> {
  const seen: string[] = [];
  for await (const event of watch.events()) {
    seen.push(`${event.type} ${event.kv.name}=${event.kv.text}@${event.kv.modRevision}`);
    if (seen.length === count) return seen;
  }
  return seen;
}

async function code(work: Promise<unknown>): Promise<string> {
  try {
    await work;
    return 'no error';
  } catch (error) {
    if (error instanceof ClientError) return error.code;
    throw error;
  }
}

describe.skipIf(!installed)('against etcd', () => {
  let server: ServerProcess;
  let client: Client;

  beforeAll(async () => {
    server = await startEtcd();
    client = connect({ endpoints: `http://${server.endpoint}` });
  });
  afterAll(async () => {
    client?.close();
    await server?.stop();
  });

  test('put, get, range, count, scan, delete', async () => {
    expect((await client.kv.put('a/1', 'one')).previous).toBeNull();
    expect((await client.kv.put('a/1', 'uno', { previous: true })).previous?.text).toBe('one');
    for (const name of ['2', '3', '4', '5']) await client.kv.put(`a/${name}`, name);
    const one = await client.kv.get('a/1');
    expect(one).toMatchObject({ version: 2, lease: 0n });
    expect(one?.text).toBe('uno');
    expect(await client.kv.get('missing')).toBeNull();
    const page = await client.kv.range(prefix('a/'), { limit: 2, order: 'descend' });
    expect(page.kvs.map((kv) => kv.name)).toEqual(['a/5', 'a/4']);
    expect(page).toMatchObject({ count: 5, more: true });
    expect(await client.kv.count(between('a/2', 'a/4'))).toBe(2);
    expect(await client.kv.count(fromKey('a/3'))).toBe(3);
    const scanned: string[] = [];
    for await (const kv of client.kv.scan(prefix('a/'), { pageSize: 2 })) {
      if (scanned.length === 1) await client.kv.put('a/9', 'after the scan began');
      scanned.push(kv.name);
    }
    expect(scanned).toEqual(['a/1', 'a/2', 'a/3', 'a/4', 'a/5']);
    const gone = await client.kv.delete(prefix('a/'), { previous: true });
    expect(gone.deleted).toBe(6);
    expect(gone.previous.map((kv) => kv.name)).toEqual(['a/1', 'a/2', 'a/3', 'a/4', 'a/5', 'a/9']);
  });

  test('keys and values are any bytes', async () => {
    const key = Uint8Array.of(0xff, 0, 1);
    const value = Uint8Array.from({ length: 256 }, (_, i) => i);
    await client.kv.put(key, value);
    expect((await client.kv.get(key))?.value).toEqual(value);
    await client.kv.delete(key);
  });

  test('a transaction runs the branch its conditions choose', async () => {
    const lock = (owner: string) =>
      client.kv
        .txn()
        .if(compare.version('lock', '=', 0))
        .do(op.put('lock', owner), op.get('lock'))
        .else(op.get('lock'), op.txn(client.kv.txn().do(op.delete('nothing'))))
        .commit();
    const first = await lock('me');
    expect(first.succeeded).toBe(true);
    expect(first.responses.map((r) => r.kind)).toEqual(['put', 'range']);
    const second = await lock('you');
    expect(second.succeeded).toBe(false);
    const [held, inner] = second.responses;
    expect(held?.kind === 'range' && held.kvs[0]?.text).toBe('me');
    expect(inner?.kind === 'txn' && inner.responses[0]?.kind).toBe('delete');
    await client.kv.delete('lock');
  });

  test('values and leases can be compared', async () => {
    const { id } = await client.lease.grant(60);
    await client.kv.put('compared', 'b', { lease: id });
    const conditions = [
      compare.value('compared', '=', 'b'),
      compare.value('compared', '>', 'c'),
      compare.lease('compared', '=', id),
      compare.lease('compared', '=', 0n),
    ];
    const results = await Promise.all(conditions.map((one) => client.kv.txn().if(one).commit()));
    expect(results.map(({ succeeded }) => succeeded)).toEqual([true, false, true, false]);
    await client.lease.revoke(id);
  });

  test('err-ErrGRPCCompacted err-ErrGRPCFutureRev err-ErrGRPCEmptyKey err-ErrGRPCDuplicateKey: typed by their text', async () => {
    const { header } = await client.kv.put('c', '1');
    await client.kv.put('c', '2');
    await client.kv.compact(header.revision + 1, { physical: true });
    expect(await code(client.kv.get('c', { revision: header.revision }))).toBe('COMPACTED');
    expect(await code(client.kv.compact(header.revision))).toBe('COMPACTED');
    expect(await code(client.kv.get('c', { revision: 10_000_000 }))).toBe('FUTURE_REVISION');
    expect(await code(client.kv.put('', 'x'))).toBe('EMPTY_KEY');
    expect(await code(client.kv.txn().do(op.put('k', '1'), op.put('k', '2')).commit())).toBe('DUPLICATE_KEY');
    expect(await code(client.kv.put('k', 'v', { lease: 12345n }))).toBe('LEASE_NOT_FOUND');
    expect(await code(client.kv.put('big', new Uint8Array(1_600_000)))).toBe('REQUEST_TOO_LARGE');
  });

  test('a watch sees what comes, with filters, previous values and progress', async () => {
    await client.kv.put('w/a', '0');
    const all = client.watch(prefix('w/'), { previous: true });
    const deletes = client.watch(prefix('w/'), { without: 'puts' });
    const { revision } = await all.created;
    await deletes.created;
    await client.kv.put('w/a', '1');
    await client.kv.delete('w/a');
    expect(await take(all, 2)).toEqual([`put w/a=1@${revision + 1}`, `delete w/a=@${revision + 2}`]);
    expect(await take(deletes, 1)).toEqual([`delete w/a=@${revision + 2}`]);

    const watch = client.watch('w/b', { startRevision: revision });
    await watch.created;
    // Since 3.4.25, etcd drops progress requests while a watch is catching up, so keep asking.
    const asking = setInterval(() => client.requestWatchProgress(), 50);
    const batches = watch[Symbol.asyncIterator]();
    const progress = (await batches.next()).value as WatchBatch;
    clearInterval(asking);
    expect(progress.events).toEqual([]);
    expect(progress.header.revision).toBe(revision + 2);
    watch.cancel();
    let last = await batches.next();
    while (!last.done) last = await batches.next();
  });

  test('progress that is asked for before there is a stream is told when there is one', async () => {
    await using fresh = connect(server.endpoint);
    const watch = fresh.watch('w/nothing');
    fresh.requestWatchProgress();
    const { value } = await watch[Symbol.asyncIterator]().next();
    expect((value as WatchBatch).events).toEqual([]);
    expect((value as WatchBatch).header.revision).toBe((await watch.created).revision);
  });

  test('sem-111 a watch from a compacted revision ends with the compact revision', async () => {
    const { header } = await client.kv.put('x', '1');
    const { header: later } = await client.kv.put('x', '2');
    await client.kv.compact(later.revision);
    const watch = client.watch('x', { startRevision: header.revision });
    const failure = await take(watch, 1).catch((error: unknown) => error);
    expect(failure).toBeInstanceOf(WatchCanceledError);
    expect((failure as WatchCanceledError).compactRevision).toBe(later.revision);
  });

  test('a compacted watch does not keep the others from getting progress', async () => {
    const { header } = await client.kv.put('x', '1');
    await client.kv.compact((await client.kv.put('x', '2')).header.revision);
    const quiet = client.watch('quiet');
    await quiet.created;
    expect(await code(take(client.watch('x', { startRevision: header.revision }), 1))).toBe('COMPACTED');
    const asking = setInterval(() => client.requestWatchProgress(), 20);
    onTestFinished(() => clearInterval(asking));
    for await (const batch of quiet) return expect(batch.events).toEqual([]);
  });

  test('the history of a deleted key ends beside a watch that keeps etcd from reporting progress', async () => {
    await client.kv.put('gone', '1');
    await client.kv.delete('gone');
    const { header } = await client.kv.put('other', '1');
    await using waiting = client.watch('quiet', { startRevision: header.revision + 1 });
    await waiting.created;
    const { versions } = await client.inspect.history('gone');
    expect(versions.map(({ type }) => type)).toEqual(['delete', 'put']);
  });

  test('a watch on an empty range is refused', async () => {
    expect(await code(take(client.watch(between('b', 'a')), 1))).toBe('WATCHER_RANGE_EMPTY');
  });

  test('sem-118 a revision in fragments arrives as one batch', async () => {
    const value = 'x'.repeat(300_000);
    const watch = client.watch(prefix('f/'), { fragment: true, previous: true });
    await watch.created;
    // Each put stays under the request limit; the one deletion of all is several fragments of previous
    // values.
    for (let i = 0; i < 20; i++) await client.kv.put(`f/${i}`, value);
    await client.kv.delete(prefix('f/'));
    let batch: WatchBatch | undefined;
    for await (batch of watch) if (batch.events[0]?.type === 'delete') break;
    expect(batch?.events).toHaveLength(20);
    expect(batch?.events.every((event) => event.previous?.value.length === value.length)).toBe(true);
  });

  test('a consumer that does not read is parked and misses nothing', async () => {
    const watch = client.watch(prefix('p/'));
    const { revision } = await watch.created;
    const puts = 10_500;
    // Transactions of 100 puts: 105 batches, more events than the buffer holds.
    for (let i = 0; i < puts / 100; i++)
      await client.kv
        .txn()
        .do(...Array.from({ length: 100 }, (_, j) => op.put(`p/${j}`, `${i}`)))
        .commit();
    // Seen by another watch: so the server has sent everything to the first one, too.
    await take(client.watch(prefix('p/'), { startRevision: revision + puts / 100 }), 1);
    await client.kv.put('p/last', '');
    const revisions: number[] = [];
    for await (const batch of watch) {
      revisions.push(...batch.events.map((event) => event.kv.modRevision));
      if (batch.events.at(-1)?.kv.name === 'p/last') break;
    }
    expect(revisions).toHaveLength(puts + 1);
    expect(new Set(revisions).size).toBe(puts / 100 + 1);
    expect(revisions).toEqual([...revisions].sort((a, b) => a - b));
  });

  test('leases: grant, attach, time to live, list, keep alive, revoke', async () => {
    const { id, ttlSec } = await client.lease.grant(60);
    expect(ttlSec).toBe(60);
    await client.kv.put('leased', 'x', { lease: id });
    const info = await client.lease.timeToLive(id, { keys: true });
    expect(info.keys.map(toText)).toEqual(['leased']);
    expect(info.grantedSec).toBe(60);
    expect(await client.lease.list()).toContain(id);
    expect((await client.lease.keepAliveOnce(id)).ttlSec).toBe(60);
    const alive = client.lease.keepAlive(id);
    for await (const renewal of alive) {
      expect(renewal.ttlSec).toBe(60);
      break;
    }
    await client.lease.revoke(id);
    expect(await client.kv.get('leased')).toBeNull();
    expect(await code(client.lease.revoke(id))).toBe('LEASE_NOT_FOUND');
    expect(await code(client.lease.keepAliveOnce(id))).toBe('LEASE_NOT_FOUND');
    expect((await client.lease.timeToLive(id)).remainingSec).toBe(-1);
    alive.stop();
  });

  test('a lease is renewed under the unsigned id that it was granted with', async () => {
    const id = 2n ** 63n + 5n;
    await client.lease.grant(60, { id });
    expect((await client.lease.keepAliveOnce(id, { timeoutMs: 3_000 })).ttlSec).toBe(60);
    await client.lease.revoke(id);
  });

  test('every reader of a keep-alive learns of its end', async () => {
    const alive = client.lease.keepAlive(404n);
    const readers = [alive, alive].map((renewals) => code(renewals[Symbol.asyncIterator]().next()));
    expect(await Promise.all(readers)).toEqual(['LEASE_NOT_FOUND', 'LEASE_NOT_FOUND']);
  });

  test('sem-212 a lease kept alive outlives its time to live, and its loss is told', async () => {
    const { id, ttlSec } = await client.lease.grant(1);
    const alive = client.lease.keepAlive(id);
    let renewals = 0;
    for await (const _ of alive) if (++renewals * (ttlSec / 3) > ttlSec * 1.5) break;
    expect((await client.lease.timeToLive(id)).remainingSec).toBeGreaterThanOrEqual(0);
    await client.lease.revoke(id);
    expect(await code(alive.lost)).toBe('LEASE_NOT_FOUND');
  });

  test('members and maintenance', async () => {
    const { members } = await client.cluster.memberList();
    expect(members).toHaveLength(1);
    expect(members[0]?.clientUrls).toEqual([`http://${server.endpoint}`]);
    const status = await client.maintenance.status();
    expect(status.leader).toBe(members[0]?.id);
    expect(status.dbSizeBytes).toBeGreaterThan(0);
    expect((await client.maintenance.hashKv()).hash).toBe((await client.maintenance.hashKv()).hash);
    expect((await client.maintenance.hash()).hash).toBeGreaterThan(0);
    await client.maintenance.defragment();
    const raise = {
      action: AlarmRequest_AlarmAction.ACTIVATE,
      memberID: status.leader,
      alarm: AlarmType.NOSPACE,
    };
    await client.call(services['etcdserverpb.Maintenance'].Alarm, raise, 'write');
    expect(await client.maintenance.disarm()).toEqual([{ memberId: status.leader, kind: 'NOSPACE' }]);
    expect(await client.maintenance.alarms()).toEqual([]);
  });

  test('calls end at their deadline and at their signal', async () => {
    const abort = new AbortController();
    abort.abort();
    expect(await code(client.kv.get('k', { signal: abort.signal }))).toBe('CANCELLED');
    const watching = new AbortController();
    const watch = client.watch('k', { signal: watching.signal });
    await watch.created;
    watching.abort();
    expect(await code(take(watch, 1))).toBe('CANCELLED');
  });

  test('a thousand calls at once', async () => {
    await Promise.all(Array.from({ length: 1000 }, (_, i) => client.kv.put(`many/${i}`, `${i}`)));
    expect(await client.kv.count(prefix('many/'))).toBe(1000);
  });

  test('a closed client ends everything with CLOSED', async () => {
    const other = connect(server.endpoint);
    const watch = other.watch(allKeys());
    await watch.created;
    const lease = await other.lease.grant(10);
    const alive = other.lease.keepAlive(lease.id);
    const next = take(watch, 1);
    other.close();
    expect(await code(next)).toBe('CLOSED');
    expect(await code(alive.lost)).toBe('CLOSED');
    expect(await code(other.kv.get('k'))).toBe('CLOSED');
    expect(await code(take(other.watch('k'), 1))).toBe('CLOSED');
  });
});

describe.skipIf(!installed)('when servers go away', () => {
  test('sem-207 reads and writes go to the endpoint that is there', async () => {
    const server = await startEtcd();
    const [nobody] = await freePorts(1);
    const client = connect({ endpoints: [`127.0.0.1:${nobody}`, server.endpoint] });
    try {
      for (let i = 0; i < 6; i++) await client.kv.put('k', `${i}`);
      expect((await client.kv.get('k'))?.text).toBe('5');
    } finally {
      client.close();
      await server.stop();
    }
  });

  test('sem-210 a watch resumes after a restart: no gap, nothing twice', async () => {
    const first = await startEtcd();
    const port = Number(first.endpoint.split(':')[1]);
    const client = connect(first.endpoint);
    try {
      const watch = client.watch(prefix('r/'));
      const { revision } = await watch.created;
      await client.kv.put('r/1', '');
      await client.kv.put('r/2', '');
      const batches = watch[Symbol.asyncIterator]();
      const seen: string[] = [];
      await collect(batches, seen, 1);
      // r/2 may wait in the client's queue, or be on its way, when the server dies.
      await first.end('SIGKILL');
      // The error code depends on whether the client has already noticed the lost connection.
      const lost = await code(client.kv.put('r/lost', '', { timeoutMs: 300 }));
      expect(['CONNECTION_FAILED', 'CONNECTION_LOST']).toContain(lost);
      const second = await startEtcd({ dataDirectory: first.dataDirectory, clientPort: port });
      try {
        await client.kv.put('r/3', '');
        await collect(batches, seen, 3);
        expect(seen).toEqual([1, 2, 3].map((i) => `r/${i}@${revision + i}`));
      } finally {
        watch.cancel();
        await second.stop();
      }
    } finally {
      client.close();
      await first.stop();
    }
  });

  /** Reads on until there are `count`. (Not `for await`: leaving the loop would cancel the watch.) */
  async function collect(batches: AsyncIterator<WatchBatch>, seen: string[], count: number): Promise<void> {
    while (seen.length < count) {
      const { value } = await batches.next();
      for (const event of (value as WatchBatch).events) seen.push(`${event.kv.name}@${event.kv.modRevision}`);
    }
  }
});

/** History, usage, search, top and the logs that name users, in a simulated cluster. */
import { services, WatchResponse } from '@quorate/proto';
import { describe, expect, test } from 'vitest';
import { Auth, KV, Lease, READ, READWRITE, SecuredCluster, Watch } from '../auth/secured-cluster.ts';

const { History, RevisionAt, Usage, Search, Top } = services['quoratepb.Quorate'];
const bytes = (text) => Buffer.from(text);
const text = (value) => Buffer.from(value).toString();

async function tenants(size = 1, config = {}) {
  const cluster = await SecuredCluster.start(size, 1, config);
  await cluster.eventually(() => cluster.running.every((member) => member.hasFeature('clock')));
  await cluster.addUser('ann', { 'ann/..ann0': READWRITE });
  await cluster.addUser('bob', { 'bob/..bob0': READWRITE });
  const put = async (user, key, value, more = {}, member = undefined) =>
    (await cluster.as(user, KV.Put, { key: bytes(key), value: bytes(value), ...more }, member)).header
      .revision;
  const history = async (key, member = undefined) =>
    (await cluster.as('root', History, { key: bytes(key) }, member)).versions;
  return { cluster, put, history };
}

describe('time and author', () => {
  test('every member has the same, also one that got them in a snapshot', async () => {
    const { cluster, put, history } = await tenants(3, {
      snapshotCount: 20,
      snapshotCatchUpEntries: 10,
      walSegmentBytes: 16 * 1024,
    });
    const [away, follower] = cluster.others(cluster.entry);
    const name = cluster.nameOf(away);
    cluster.crash(name);
    const startedMs = Math.floor(cluster.env.wallMs());
    await put('ann', 'ann/k', 'one', {}, follower);
    await cluster.root(KV.DeleteRange, { key: bytes('ann/k') });
    await cluster.root(Lease.LeaseGrant, { ID: 77, TTL: 5 });
    await put('ann', 'ann/k', 'two', { lease: 77 });
    await cluster.pass(10_000);
    for (let n = 0; n < 100; n++) await put('bob', 'bob/filler', 'x'.repeat(1_000));
    await cluster.pass(10_000);
    const back = await cluster.start(name);
    await cluster.settled();
    await cluster.logIn('root');
    const versions = await history('ann/k');
    expect(versions).toMatchObject([
      { deleted: true, origin: { user: '', address: '', expiredLease: 77n } },
      { deleted: false, origin: { user: 'ann', address: 'test', expiredLease: 0n } },
      { deleted: true, origin: { user: 'root', address: 'test' } },
      { deleted: false, origin: { user: 'ann', address: 'test' } },
    ]);
    const agesMs = versions.map(({ origin }) => Number(origin.timeMs) - startedMs);
    expect(agesMs[0]).toBeGreaterThanOrEqual(5_000);
    expect(agesMs[3]).toBe(0);
    for (const member of [follower, back]) expect(await history('ann/k', member)).toEqual(versions);
    expect(cluster.env.logged.map(({ message }) => message)).toContain('installed a snapshot');
  });

  test("a follower with a wrong clock gets its answer, and its write the leader's time", async () => {
    const { cluster, put, history } = await tenants(3);
    const [follower] = cluster.others(cluster.entry);
    follower.env.wallMs = () => cluster.env.wallMs() + 86_400_000;
    await put('ann', 'ann/k', 'v', {}, follower);
    const [{ origin }] = await history('ann/k', follower);
    expect(Math.abs(Number(origin.timeMs) - cluster.env.wallMs())).toBeLessThan(1_000);
  });

  test('err-TimeUnknown: a time leads to the revision that was current, as far back as the history goes', async () => {
    const { cluster, put } = await tenants();
    const at = async (timeMs) => (await cluster.as('ann', RevisionAt, { timeMs })).revision;
    const marks = [[Math.floor(cluster.env.wallMs()), 1n]];
    for (let n = 0; n < 9; n++) {
      await cluster.pass(1_000);
      const revision = await put('bob', `bob/${n % 2}`, 'v');
      marks.push([Math.floor(cluster.env.wallMs()) + 500, revision]);
    }
    for (const [timeMs, revision] of marks) expect(await at(timeMs)).toBe(revision);
    await cluster.root(KV.Compact, { revision: marks[4][1] });
    for (const [timeMs, revision] of marks.slice(4)) expect(await at(timeMs)).toBe(revision);
    for (const [timeMs] of marks.slice(0, 4)) await expect(at(timeMs)).rejects.toThrow('as old as that time');
  });
});

test('usage adds up children, writers and the largest keys, and a compaction frees the history', async () => {
  const { cluster, put } = await tenants();
  await put('ann', 'ann/a/1', 'x'.repeat(93));
  await put('root', 'ann/a/1', 'x'.repeat(43));
  await put('ann', 'ann/a/2/3', 'x');
  await put('ann', 'ann/gone', 'xx');
  await put('bob', 'bob/large', 'x'.repeat(500));
  await cluster.root(KV.DeleteRange, { key: bytes('ann/gone') });
  for (let n = 0; n < 9; n++) await put('ann', `ann/${n}`, '');
  const rows = (list) =>
    list.map((row) => [text(row.name), row.keys, row.liveBytes, row.historyBytes].join(' '));
  const usage = await cluster.as('ann', Usage, { prefix: bytes('ann/'), limit: 2 });
  expect(rows([usage.total])).toEqual(['ann/ 11 105 118']);
  expect(rows(usage.children)).toEqual(['ann/a/ 2 60 100', 'ann/gone 0 0 18']);
  expect(rows(usage.largestKeys)).toEqual(['ann/a/1 1 50 0', 'ann/a/2/3 1 10 0']);
  expect(rows(usage.writers)).toEqual(['ann 10 55 110', 'root 1 50 8']);
  expect(usage.more).toBe(true);
  await cluster.root(KV.Compact, { revision: usage.header.revision });
  expect(rows((await cluster.root(Usage, {})).children)).toEqual(['bob/ 1 509 0', 'ann/ 11 105 0']);
});

test('err-TextTooLong: a search is bounded, goes on where it ended, and takes its text literally', async () => {
  const { cluster, put } = await tenants();
  for (let n = 0; n < 20; n++) await put('ann', `ann/${n + 10}`, n === 19 ? 'ends ÄB.(' : 'x'.repeat(1e6));
  await put('ann', 'ann/äb.(', 'v');
  const request = { key: bytes('ann/'), rangeEnd: bytes('ann0'), text: 'äb.(' };
  const first = await cluster.as('ann', Search, request);
  expect(first).toMatchObject({ matches: [], scanned: 17n, remaining: 4n });
  const found = async (more) => {
    const { matches, nextKey } = await cluster.as('ann', Search, { ...request, key: first.nextKey, ...more });
    return [matches.map(({ kv, excerpt }) => `${text(kv.key)}:${text(kv.value)}:${excerpt}`), text(nextKey)];
  };
  expect(await found({})).toEqual([['ann/29::ends ÄB.(', 'ann/äb.(::'], '']);
  expect(await found({ limit: 1 })).toEqual([['ann/29::ends ÄB.('], 'ann/29\0']);
  expect(await found({ matchCase: true })).toEqual([['ann/äb.(::'], '']);
  expect(await found({ keysOnly: true })).toEqual([['ann/äb.(::'], '']);
  await expect(found({ text: 'x'.repeat(251) })).rejects.toThrow('longer than 250');
  expect(cluster.entry.memory.inspections.heldBytes).toBe(0);
});

test('a user learns nothing of keys that it may not read', async () => {
  const { cluster, put } = await tenants();
  await cluster.addUser('partial', { 'ann/a..ann/b': READ });
  await put('ann', 'ann/secret', 'v');
  for (const [user, method, request] of [
    ['bob', History, { key: bytes('ann/secret') }],
    ['ann', Usage, {}],
    ['ann', Usage, { prefix: bytes('ann') }],
    ['partial', Usage, { prefix: bytes('ann/') }],
    ['partial', Search, { key: bytes('ann/a'), rangeEnd: bytes('\0') }],
    ['ann', Top, {}],
  ])
    await expect(cluster.as(user, method, request)).rejects.toThrow('permission denied');
});

describe('top', () => {
  const rows = (list, ...fields) =>
    list.map((row) => [text(row.name), ...fields.map((field) => Number(row[field]))]);

  test('counts the calls and watches of all members, and names one that is missing', async () => {
    const { cluster, put } = await tenants(3);
    const [follower, gone] = cluster.others(cluster.entry);
    const goneName = cluster.nameOf(gone);
    cluster.crash(goneName);
    const createRequest = { key: bytes('ann/hot') };
    const watch = cluster.stream('ann', Watch, [{ createRequest }], follower);
    await put('ann', 'ann/before', 'v');
    watch.take();
    const measuring = cluster.begin('root', Top, { durationMs: 5_000 });
    await cluster.pass(100);
    for (let n = 0; n < 4; n++)
      await put('ann', 'ann/hot', 'x'.repeat(100), {}, n % 2 ? follower : undefined);
    await expect(put('bob', 'ann/other', 'v')).rejects.toThrow('permission denied');
    const top = await cluster.until(measuring);
    expect(rows(top.users, 'calls', 'errors', 'watches', 'watchLag')).toEqual([
      ['ann', 4, 0, 1, 0],
      ['bob', 1, 1, 0, 0],
    ]);
    expect(rows(top.prefixes, 'calls')).toEqual([['ann/', 5]]);
    expect(rows(top.keys, 'calls', 'requestBytes', 'watches')[0]).toEqual(['ann/hot', 4, 444, 1]);
    const events = watch.take();
    expect(events.flatMap((message) => WatchResponse.decode(message).events)).toHaveLength(4);
    expect(rows(top.methods, 'responseBytes')).toContainEqual(['Watch/Watch', Buffer.concat(events).length]);
    expect(top.total.timeUs).toBeGreaterThan(0n);
    expect(top.missingMembers).toEqual([goneName]);
  });

  test('finds a hot key among more keys than it has rows for', async () => {
    const { cluster } = await tenants();
    const measuring = cluster.begin('root', Top, { durationMs: 60_000, limit: 1_000_000 });
    const gets = Array.from({ length: 6_000 }, (_, n) => {
      const key = bytes(n > 3_000 && n % 10 === 0 ? 'ann/hot' : `ann/${n}`);
      return cluster.begin('ann', KV.Range, { key, serializable: true });
    });
    await cluster.until(Promise.all(gets));
    const top = await cluster.until(measuring, 120_000);
    expect(rows(top.keys, 'calls')[0]).toEqual(['ann/hot', 299]);
    expect(top.keys).toHaveLength(1_000);
    expect(top.total.calls).toBe(6_000n);
    expect(cluster.entry.memory.inspections.heldBytes).toBe(0);
  });
});

test('the warning of a full database names the user and the largest prefixes, as text', async () => {
  const { cluster, put } = await tenants(1, { quotaBytes: 400_000 });
  await cluster.root(Auth.UserGrantRole, { user: 'bob', role: 'root' });
  await put('ann', 'ann/small', 'v');
  const flood = async () => {
    for (let n = 0; n < 100; n++) await put('bob', `bob/\x9b2J/${n}`, 'x'.repeat(50_000));
  };
  await expect(flood()).rejects.toThrow('database space exceeded');
  const logged = (wanted) => cluster.env.logged.find(({ message }) => message === wanted)?.fields;
  await cluster.eventually(() => logged('what fills the database') !== undefined);
  const prefix = 'bob/\\xc2\\x9b2J/';
  expect(logged('the database exceeds its quota')).toMatchObject({ user: 'bob', prefix });
  const { prefixes, users } = logged('what fills the database');
  expect(prefixes.map(({ name }) => name).sort()).toEqual(['ann/', 'bob/', prefix]);
  expect(prefixes.at(-1)).toEqual({ name: 'ann/', bytes: 10 });
  expect(users.map(({ name }) => name)).toEqual(['bob', 'ann']);
});

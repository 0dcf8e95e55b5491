/**
 * Which entries of an etcd's log are replayed, and what stops a migration. Against a real etcd:
 * `etcd.slow.test.ts`.
 */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type MigrateOptions, migrateFromEtcd } from '@quorate/offline';
import { withStore } from '@quorate/offline/testing';
import {
  CompactionRequest,
  DeleteRangeRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  PutRequest,
} from '@quorate/proto';
import { LEASES_TABLE } from '@quorate/server/internal';
import { encodeRevisionKey, encodeUint64, readLease } from '@quorate/server/testing';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { entry, field, LogWriter, type Rows, state, union, writeBolt } from './etcd-files.ts';

let folder: string;
let made = 0;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'quorate-migrate-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const text = (value: string) => Buffer.from(value);
const put = (key: string) => union(4, PutRequest.encode({ key: text(key), value: text('v') }));
const remove = (key: string) => union(5, DeleteRangeRequest.encode({ key: text(key) }));
const compact = (revision: bigint) => union(7, CompactionRequest.encode({ revision }));
const grant = (ID: bigint) => union(8, LeaseGrantRequest.encode({ ID, TTL: 60n }));
const revoke = (ID: bigint) => union(9, LeaseRevokeRequest.encode({ ID }));
const AUTH_ENABLE = 1000;

/** Continues the log after entry 3. */
const requests =
  (...list: Uint8Array[]) =>
  (log: LogWriter) => {
    for (const [i, request] of list.entries()) log.record(2, entry(4 + i, 2, request));
  };

/** An etcd that has applied entry 3 of a log: the put of `a`, with lease 1. */
function etcd(source: {
  auth?: boolean;
  id?: number;
  clusterId?: number;
  voters?: number[];
  learners?: number[];
  appliedTerm?: number;
  scheduledCompact?: number;
  log: (log: LogWriter) => void;
}): MigrateOptions {
  const etcdDirectory = join(folder, `etcd-${made++}`);
  mkdirSync(join(etcdDirectory, 'member/snap'), { recursive: true });
  mkdirSync(join(etcdDirectory, 'member/wal'));
  const keyValue = (revision: number, version: number) =>
    Buffer.from([0x0a, 1, 0x61, 0x10, 2, 0x18, revision, 0x20, version, 0x2a, 1, 0x76, 0x30, 1]);
  const scheduled: Rows =
    source.scheduledCompact === undefined
      ? []
      : [[text('scheduledCompactRev'), encodeRevisionKey(source.scheduledCompact, 0, false)]];
  writeBolt(join(etcdDirectory, 'member/snap/db'), {
    auth: source.auth === true ? [[text('authEnabled'), Buffer.from([1])]] : [],
    key: [
      [encodeRevisionKey(2, 0, false), keyValue(2, 1)],
      [encodeRevisionKey(3, 0, false), keyValue(3, 2)],
    ],
    lease: [[encodeUint64(1), Buffer.from([...field(0x08, 1), ...field(0x10, 60)])]],
    members: [
      ...(source.voters ?? [1]).map((id) => [text(`${id}`), text('{}')] as const),
      ...(source.learners ?? []).map((id) => [text(`${id}`), text('{"isLearner":true}')] as const),
    ],
    meta: [
      [text('consistent_index'), encodeUint64(3)],
      ...scheduled,
      [text('term'), encodeUint64(source.appliedTerm ?? 0)],
    ],
  });
  const log = new LogWriter(join(etcdDirectory, 'member/wal'), source.id, source.clusterId);
  log.record(2, entry(1, 1, [], 1));
  log.record(2, entry(2, 1, put('a')));
  log.record(2, entry(3, 1, put('a')));
  source.log(log);
  log.cut();
  return {
    etcdFolders: [{ directory: etcdDirectory, walDirectory: null }],
    assumeNewest: false,
    dataDirectory: join(folder, `data-${made++}`),
    walDirectory: null,
    name: 'default',
    initialCluster: [{ name: 'default', peerUrls: ['http://localhost:2380'] }],
    initialClusterToken: 't',
    peerUrls: ['http://localhost:2380'],
  };
}

async function keysOf(options: MigrateOptions): Promise<string[]> {
  return withStore(join(options.dataDirectory, 'store'), async (store) =>
    store
      .rangeSync({ key: text('\0'), end: text('\0'), revision: 0, limit: 0 })
      .records.map(({ key, modRevision }) => `${Buffer.from(key)}@${modRevision}`),
  );
}

async function leasesOf(options: MigrateOptions): Promise<bigint[]> {
  return withStore(join(options.dataDirectory, 'store'), async (store) => {
    const ids: bigint[] = [];
    store.scanMeta(LEASES_TABLE, (key, row) => {
      ids.push(readLease(key, row).id);
      return true;
    });
    return ids;
  });
}

describe('what is replayed', () => {
  test('what the log has after the applied index', async () => {
    const options = etcd({
      log: (log) =>
        void log
          .record(2, entry(4, 2, []))
          .record(2, entry(5, 2, put('b')))
          .record(3, state(3)),
    });
    expect(await migrateFromEtcd(options)).toMatchObject({
      revision: 4,
      replayedEntries: 1,
      authEnabled: false,
    });
    expect(await keysOf(options)).toEqual(['a@3', 'b@4']);
  });

  test('also what follows the saved commit index, which etcd may have acknowledged', async () => {
    const options = etcd({
      log: (log) =>
        void log
          .record(2, entry(4, 2, put('b')))
          .record(2, entry(5, 2, put('c')))
          .record(3, state(4)),
    });
    expect(await migrateFromEtcd(options)).toMatchObject({
      revision: 5,
      replayedEntries: 2,
      unconfirmedEntries: 1,
    });
    expect(await keysOf(options)).toEqual(['a@3', 'b@4', 'c@5']);
  });

  test('but not the entries of a deposed leader that a snapshot has replaced', async () => {
    const snapshot = Buffer.from([...field(0x08, 3), ...field(0x10, 3)]);
    const options = etcd({ log: (log) => void log.record(2, entry(4, 2, put('b'))).record(5, snapshot) });
    await migrateFromEtcd(options);
    expect(await keysOf(options)).toEqual(['a@3']);
  });

  test('also if the database still has the term of the cluster that it was restored from', async () => {
    const options = etcd({ appliedTerm: 9, log: requests(put('b')) });
    await migrateFromEtcd(options);
    expect(await keysOf(options)).toEqual(['a@3', 'b@4']);
  });

  test('a log that was just cut lacks nothing', async () => {
    const options = etcd({ log: (log) => void log.record(3, state(3)).cut(4) });
    expect(await migrateFromEtcd(options)).toMatchObject({ revision: 3, replayedEntries: 0 });
    expect(await keysOf(options)).toEqual(['a@3']);
  });

  test('with nothing to replay authentication is no obstacle', async () => {
    const options = etcd({ auth: true, log: (log) => void log.record(2, entry(4, 2, [])) });
    expect(await migrateFromEtcd(options)).toMatchObject({
      revision: 3,
      replayedEntries: 0,
      authEnabled: true,
    });
  });

  test('authentication that the database has on already is not to be switched on again', async () => {
    // etcd 3.4 does not note that entry as applied, however cleanly it stops.
    const enabled = union(AUTH_ENABLE, Buffer.alloc(0));
    const options = etcd({ auth: true, log: (log) => void log.record(2, entry(4, 2, enabled)) });
    expect(await migrateFromEtcd(options)).toMatchObject({ replayedEntries: 0, authEnabled: true });
  });

  test('with authentication on, entries that change no key and that the database reflects', async () => {
    // What etcd 3.4 leaves after a clean stop.
    const log = requests(grant(1n), grant(2n), revoke(2n), compact(3n), remove('missing'));
    const options = etcd({ auth: true, scheduledCompact: 3, log });
    expect(await migrateFromEtcd(options)).toMatchObject({
      revision: 3,
      compactRevision: 3,
      authEnabled: true,
    });
    expect(await keysOf(options)).toEqual(['a@3']);
    expect(await leasesOf(options)).toEqual([1n]);
  });

  test('with authentication on, entries that change no key and are in the log alone', async () => {
    const options = etcd({ auth: true, log: requests(grant(2n), compact(3n)) });
    expect(await migrateFromEtcd(options)).toMatchObject({ revision: 3, compactRevision: 3 });
    expect(await leasesOf(options)).toEqual([1n, 2n]);
  });

  test('a compaction that was only planned is done', async () => {
    const options = etcd({ scheduledCompact: 3, log: () => {} });
    expect(await migrateFromEtcd(options)).toMatchObject({ revision: 3, compactRevision: 3 });
    await withStore(join(options.dataDirectory, 'store'), async (store) => {
      await new Promise<void>((resolve) => store.whenCompacted(3, () => resolve()));
      expect(() => store.getAt(text('a'), 2)).toThrow('compacted');
      expect(store.get(text('a'))?.version).toBe(2);
    });
  });
});

test('folders that end at different entries give different clusters', async () => {
  const clusterIdAfter = async (...list: Uint8Array[]) =>
    (await migrateFromEtcd(etcd({ log: requests(...list) }))).clusterId;
  const clusterId = await clusterIdAfter(put('b'));
  expect(await clusterIdAfter(put('b'))).toBe(clusterId);
  expect(await clusterIdAfter()).not.toBe(clusterId);
});

describe('what stops a migration', () => {
  const cases: [string, Parameters<typeof etcd>[0], RegExp][] = [
    [
      'a change of users that is in the log alone',
      { log: (log) => void log.record(2, entry(4, 2, union(AUTH_ENABLE, Buffer.alloc(0)))) },
      /entry 4 of the log, which switches authentication on, cannot be replayed: start etcd, put one key .* or use "snapshot save"/,
    ],
    [
      'a write with authentication on',
      { auth: true, log: (log) => void log.record(2, entry(4, 2, put('b'))) },
      /entry 4 of the log changes keys, and etcd may have denied it: start etcd, put one key as root/,
    ],
    [
      'a deletion with authentication on',
      { auth: true, log: requests(grant(2n), remove('a')) },
      /entry 5 of the log changes keys/,
    ],
    [
      'the revocation of a lease that has keys, with authentication on',
      { auth: true, log: requests(revoke(1n)) },
      /entry 4 of the log changes keys/,
    ],
    [
      'a commit that the log does not reach',
      { log: (log) => void log.record(2, entry(4, 2, [])).record(3, state(6)) },
      /entry 6 is committed, and the log ends at 4: start etcd, put one key/,
    ],
    ['a gap in the log', { log: (log) => void log.record(2, entry(5, 2, [])) }, /the log lacks entry 4/],
  ];
  test.each(cases)('%s', async (_, source, message) => {
    const options = etcd(source);
    await expect(migrateFromEtcd(options)).rejects.toThrow(message);
    expect(existsSync(options.dataDirectory) ? readdirSync(options.dataDirectory) : []).toEqual([]);
  });

  test('case-25 a database that is ahead of its log', async () => {
    const options = etcd({ log: (log) => void log.record(2, entry(2, 2, [])) });
    await expect(migrateFromEtcd(options)).rejects.toThrow(
      'the database has applied entry 3, the log ends at 2: they do not belong together',
    );
  });
});

describe('which folder is taken', () => {
  const voters = [1, 2, 3];
  const stale = (id: number) => etcd({ id, voters, log: requests() });
  const current = (id: number) => etcd({ id, voters, log: requests(put('b')) });
  const all = (...sources: MigrateOptions[]): MigrateOptions => ({
    ...stale(1),
    etcdFolders: sources.flatMap(({ etcdFolders }) => etcdFolders),
  });
  const change = (type: number, id: number) => entry(4, 2, [...field(0x10, type), ...field(0x18, id)], 1);

  test('the newest of a majority, and the same in any order', async () => {
    const [a, b, c] = [stale(1), current(2), current(3)];
    for (const options of [all(a, b), all(c, b, a)]) {
      expect((await migrateFromEtcd(options)).source).toBe(b.etcdFolders[0]!.directory);
      expect(await keysOf(options)).toEqual(['a@3', 'b@4']);
    }
  });

  test('not the longer log of a deposed leader', async () => {
    const log = (log: LogWriter) =>
      void log.record(2, entry(4, 1, put('x'))).record(2, entry(5, 1, put('y')));
    const options = all(etcd({ id: 1, voters, log }), current(2));
    await migrateFromEtcd(options);
    expect(await keysOf(options)).toEqual(['a@3', 'b@4']);
  });

  test('nor that log if the newest was just cut', async () => {
    const deposed = etcd({ id: 1, voters, log: (log) => void log.record(2, entry(4, 1, put('x'))) });
    const cut = etcd({ id: 2, voters, log: (log) => void log.record(2, entry(3, 2, put('a'))).cut(4) });
    expect((await migrateFromEtcd(all(deposed, cut))).source).toBe(cut.etcdFolders[0]!.directory);
  });

  test.each([
    ['one of three', () => [stale(1)]],
    ['the same member twice', () => [stale(1), current(1)]],
    ['a voter and a learner', () => [stale(1), etcd({ id: 4, voters, learners: [4], log: requests() })]],
    ['one whose log adds a second', () => [etcd({ log: (log) => void log.record(2, change(0, 2)) })]],
  ])('less than a majority needs a flag: %s', async (_, sources) => {
    const options = all(...sources());
    await expect(migrateFromEtcd(options)).rejects.toThrow(/may lack acknowledged writes.*--assume-newest/);
    expect(existsSync(options.dataDirectory)).toBe(false);
    await migrateFromEtcd({ ...options, assumeNewest: true });
    expect(await keysOf(options)).toContain('a@3');
  });

  test('a sole voter needs no learner', async () => {
    const options = etcd({ learners: [2], log: (log) => void log.record(2, change(3, 3)) });
    expect(await migrateFromEtcd(options)).toMatchObject({ revision: 3 });
  });

  test('folders of different clusters are refused, also with the flag', async () => {
    const options = all(stale(1), etcd({ id: 2, clusterId: 7, voters, log: requests() }));
    await expect(migrateFromEtcd({ ...options, assumeNewest: true })).rejects.toThrow('different clusters');
  });
});

/**
 * Restoring from our own snapshots: what comes back, what is refused, and that failures leave nothing behind.
 */

import { createHash } from 'node:crypto';
import {
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { openStore, runToEnd, type Store } from '@quorate/mvcc';
import {
  defragmentFolder,
  hashFile,
  OfflineError,
  type RestoreOptions,
  restoreSnapshot,
  snapshotStatus,
} from '@quorate/offline';
import { fillFolder, makeFolder, withStore } from '@quorate/offline/testing';
import { User } from '@quorate/proto';
import { Alarms, encodeAlarmKey, initialCluster, nodeEnv } from '@quorate/server/internal';
import {
  AlarmKind,
  encodeFile,
  encodeRevisionKey,
  encodeUint64,
  leaseRow,
  measureFile,
} from '@quorate/server/testing';
import { Random } from '@quorate/testing';
import { nodeDisk } from '@quorate/wal';
import { afterAll, beforeAll, describe, expect, onTestFinished, test, vi } from 'vitest';
import { writeBolt } from './etcd-files.ts';
import { runMember } from './member.ts';

let folder: string;
/** A snapshot of the store below, including its trailer. */
let snapshot: string;
let store: Store;
let made = 0;

const scale = Number(process.env.QUORATE_TEST_SCALE ?? 1);
const env = nodeEnv({ log() {} });
const open = (directory: string) =>
  openStore({ storage: { directory }, monotonicMs: env.monotonicMs, afterPoll: env.afterPoll });
const text = (value: string) => Buffer.from(value);
const done = <T>(run: (callback: (error: Error | null, value?: T | null) => void) => void): Promise<T> =>
  new Promise((resolve, reject) => run((error, value) => (error ? reject(error) : resolve(value as T))));

function withTrailer(file: Uint8Array): Buffer {
  return Buffer.concat([file, createHash('sha256').update(file).digest()]);
}

/** The store's image as a file. */
async function imageOf(source: Store): Promise<Buffer> {
  const opened = (await promisify(source.openSnapshot.bind(source))())!;
  const chunks = [...encodeFile(opened, 1n, runToEnd(measureFile(opened, 1n)))];
  opened.close();
  return Buffer.concat(chunks.filter((chunk) => chunk !== undefined));
}

function options(change: Partial<RestoreOptions> = {}): RestoreOptions {
  return {
    snapshotPath: snapshot,
    dataDirectory: join(folder, `data-${made++}`),
    walDirectory: null,
    name: 'default',
    initialCluster: [{ name: 'default', peerUrls: ['http://localhost:2380'] }],
    initialClusterToken: 'etcd-cluster',
    peerUrls: ['http://localhost:2380'],
    skipHashCheck: false,
    bumpRevision: 0,
    markCompacted: false,
    ...change,
  };
}

async function withRestored<T>(given: RestoreOptions, look: (restored: Store) => T | Promise<T>): Promise<T> {
  const restored = open(join(given.dataDirectory, 'store'));
  try {
    return await look(restored);
  } finally {
    await restored.close();
  }
}

const hashOf = (of: Store, revision: number) =>
  done<{ hash: number; compactRevision: number }>((callback) => of.hashKv(revision, callback));

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'quorate-restore-'));
  store = open(join(folder, 'origin'));
  let index = 0;
  const entry = (work: (transaction: ReturnType<Store['begin']>) => void): void => {
    const transaction = store.begin(++index, 3);
    work(transaction);
    transaction.commit();
  };
  for (let i = 0; i < 200; i++) entry((t) => t.put(text(`k${i % 40}`), text(`v${i}`), i % 7 === 0 ? 9n : 0n));
  entry((t) => t.deleteRange({ key: text('k1'), end: text('k2') }));
  entry((t) => {
    t.put(text('x'), Buffer.alloc(100_000, 'x'), 0n);
    t.put(text('x'), text('again'), 0n);
    t.deleteRange({ key: text('k30'), end: null });
  });
  entry((t) => t.compact(150));
  entry((t) => {
    t.putMeta('leases', encodeUint64(9), leaseRow({ id: 9n, ttlSec: 60, remainingSec: 20, grantIndex: 0 }));
    t.putMeta('alarms', Buffer.concat([encodeUint64(5), Buffer.from([0, 0, 0, 1])]), Buffer.alloc(0));
    t.putMeta('auth', text('authRevision'), encodeUint64(4));
    t.putMeta('authUsers', text('root'), User.encode({ name: text('root') }));
    t.putMeta(
      'members',
      encodeUint64(77),
      text('{"name":"old","peerUrls":["http://old:1"],"clientUrls":[],"isLearner":false}'),
    );
  });
  snapshot = join(folder, 'snapshot.db');
  writeFileSync(snapshot, withTrailer(await imageOf(store)));
});

afterAll(async () => {
  await store.close();
  rmSync(folder, { recursive: true, force: true });
});

describe('restore', () => {
  test('every key, revision, lease, alarm and user comes back; members are new', async () => {
    const given = options();
    const restored = await restoreSnapshot(given);
    // As etcd names a member with these flags.
    expect(restored.memberId.toString(16)).toBe('8e9e05c52164694d');
    expect(restored).toMatchObject({ revision: store.revision, compactRevision: 150, authEnabled: false });
    await withRestored(given, async (found) => {
      for (let revision = 150; revision <= store.revision; revision++)
        expect(await hashOf(found, revision)).toEqual(await hashOf(store, revision));
      for (const table of ['alarms', 'auth', 'authUsers']) {
        const rows = (of: Store) => {
          const all: string[] = [];
          of.scanMeta(
            table,
            (key, value) =>
              all.push(`${Buffer.from(key).toString('hex')} ${Buffer.from(value).toString('hex')}`) > 0,
          );
          return all;
        };
        expect(rows(found)).toEqual(rows(store));
      }
      // Without its checkpoint.
      const lease = leaseRow({ id: 9n, ttlSec: 60, remainingSec: 0, grantIndex: 0 });
      expect([...found.getMeta('leases', encodeUint64(9))!]).toEqual([...lease]);
      expect(found.leaseKeys(9n).map(String)).toEqual(store.leaseKeys(9n).map(String));
      const members: string[] = [];
      found.scanMeta('members', (key) => members.push(Buffer.from(key).toString('hex')) > 0);
      expect(members).toEqual(['8e9e05c52164694d']);
      expect(found.appliedIndex).toBe(1);
    });
  });

  test('several members from one snapshot have equal stores, and differ in who they are', async () => {
    const initialMembers = ['a', 'b', 'c'].map((name, i) => ({
      name,
      peerUrls: [`http://127.0.0.1:${2380 + i}`],
    }));
    const members = [];
    for (const { name, peerUrls } of initialMembers) {
      const given = options({ name, peerUrls, initialCluster: initialMembers });
      const restored = await restoreSnapshot(given);
      const hash = await withRestored(given, (found) => done<number>((callback) => found.hash(callback)));
      members.push({ ...restored, hash });
    }
    expect(new Set(members.map(({ clusterId }) => clusterId)).size).toBe(1);
    expect(new Set(members.map(({ hash }) => hash)).size).toBe(1);
    expect(new Set(members.map(({ memberId }) => memberId)).size).toBe(3);
  });

  test('members that start empty, from another snapshot or at another revision are other clusters', async () => {
    const other = join(folder, 'empty.db');
    writeBolt(other, { key: [] });
    const given = options();
    const members = [
      initialCluster(given.name, given.initialCluster, given.initialClusterToken),
      await restoreSnapshot(given),
      await restoreSnapshot(options({ snapshotPath: other, skipHashCheck: true })),
      await restoreSnapshot(options({ bumpRevision: 1, markCompacted: true })),
    ];
    expect(new Set(members.map(({ clusterId }) => clusterId)).size).toBe(members.length);
  });

  test('case-51 a raised and compacted revision ends every old watch with "compacted"', async () => {
    const given = options({ bumpRevision: 1_000, markCompacted: true });
    const { revision, compactRevision } = await restoreSnapshot(given);
    expect(revision).toBe(store.revision + 1_000);
    expect(compactRevision).toBe(revision);
    await withRestored(given, (found) => {
      for (const from of [1, 150, store.revision, store.revision + 1, revision - 1])
        expect(() => found.readEvents(from, 1024)).toThrow('compacted');
      expect(found.readEvents(revision, 1024)).toEqual({ batches: [], next: revision + 1 });
      const range = (of: Store) =>
        of
          .rangeSync({ key: text('\0'), end: text('\0'), revision: 0, limit: 0 })
          .records.map(({ encoded }) => Buffer.from(encoded).toString('hex'));
      expect(range(found)).toEqual(range(store));
      const transaction = found.begin(found.appliedIndex + 1, 2);
      transaction.put(text('new'), text('1'), 0n);
      expect(transaction.commit()?.revision).toBe(revision + 1);
    });
  });

  test('a snapshot taken before the next write has the raised revision, and the same keys', async () => {
    const given = options({ bumpRevision: 1_000, markCompacted: true });
    const { revision } = await restoreSnapshot(given);
    const path = join(folder, 'raised.db');
    writeFileSync(path, await withRestored(given, imageOf));
    const { totalKey } = await snapshotStatus(snapshot);
    expect(await snapshotStatus(path)).toMatchObject({ revision, totalKey });
    expect(await hashFile(path, 0)).toMatchObject(await withRestored(given, (found) => hashOf(found, 0)));
  });

  test('until it is whole the folder says so, and then no more', async () => {
    const { dataDirectory } = options();
    const { initialCluster: initialMembers } = options();
    await makeFolder({ dataDirectory, walDirectory: null }, initialCluster('default', initialMembers, 't'), {
      sizeBytes: 0,
      fill() {
        expect(readdirSync(dataDirectory)).toContain('restoring');
        return { appliedIndex: 1, appliedTerm: 1, revision: 1, compactRevision: -1 };
      },
      async continue() {
        expect(readdirSync(dataDirectory)).toContain('restoring');
        return { index: 1, term: 1 };
      },
    });
    expect(readdirSync(dataDirectory).sort()).toEqual(['format', 'lock', 'member', 'store', 'wal']);
  });

  test('it says so before it holds anything else, and a failure of each early step leaves nothing', async () => {
    const { syncDirectory } = nodeDisk;
    const spy = vi.spyOn(nodeDisk, 'syncDirectory');
    onTestFinished(() => spy.mockRestore());
    const seen: string[][] = [];
    for (const failing of [1, 2, 3]) {
      const { dataDirectory } = options();
      let calls = 0;
      spy.mockImplementation((path) => {
        if (path !== dataDirectory || ++calls < failing) return syncDirectory(path);
        seen.push(readdirSync(dataDirectory).sort());
        throw new Error('failed');
      });
      await expect(fillFolder({ dataDirectory, walDirectory: null }, async () => {})).rejects.toThrow(
        'failed',
      );
      expect(existsSync(dataDirectory)).toBe(false);
    }
    expect(seen).toEqual([
      ['restoring'],
      ['format', 'lock', 'restoring'],
      ['format', 'lock', 'member', 'restoring'],
    ]);
  });

  test('a server that was quicker to lock the folder keeps its files, and can start again', async () => {
    const { dataDirectory } = options();
    const { lock } = nodeDisk;
    const spy = vi.spyOn(nodeDisk, 'lock').mockImplementationOnce((path) => {
      const held = lock(path);
      onTestFinished(() => held.release());
      return lock(path);
    });
    onTestFinished(() => spy.mockRestore());
    await expect(fillFolder({ dataDirectory, walDirectory: null }, async () => {})).rejects.toThrow(
      'another process uses',
    );
    expect(readdirSync(dataDirectory)).toEqual(['lock']);
  });

  test('the log can be where etcd has it', async () => {
    const given = options();
    const walDirectory = join(given.dataDirectory, 'member', 'wal');
    await restoreSnapshot({ ...given, walDirectory });
    expect(readdirSync(walDirectory)).not.toEqual([]);
  });

  test('a bump that leaves too few revisions for the years to come is refused', async () => {
    const given = options({ bumpRevision: 8e12, markCompacted: true });
    await expect(restoreSnapshot(given)).rejects.toThrow(/--bump-revision is at most 4398046/);
  });

  test('one of the two alone is refused, as by etcdutl', async () => {
    const message = '--mark-compacted required if --revision-bump > 0';
    await expect(restoreSnapshot(options({ bumpRevision: 5 }))).rejects.toThrow(message);
    await expect(restoreSnapshot(options({ markCompacted: true }))).rejects.toThrow(message);
  });

  test('a folder that holds something is refused, an empty one is taken', async () => {
    const given = options();
    mkdirSync(given.dataDirectory);
    writeFileSync(join(given.dataDirectory, 'precious'), '1');
    await expect(restoreSnapshot(given)).rejects.toThrow(
      `data-dir "${given.dataDirectory}" not empty or could not be read`,
    );
    expect(readdirSync(given.dataDirectory)).toEqual(['precious']);
    rmSync(join(given.dataDirectory, 'precious'));
    await restoreSnapshot(given);
    const elsewhere = options({ walDirectory: folder });
    await expect(restoreSnapshot(elsewhere)).rejects.toThrow(`wal-dir "${folder}" exists`);
  });

  test.each([
    [
      'wal-dir',
      (absent: string, old: string) => ({ dataDirectory: absent, walDirectory: `${absent}/../${old}/wal` }),
    ],
    ['data-dir', (absent: string, old: string) => ({ dataDirectory: `${absent}/../${old}` })],
  ])(
    'a %s that leads through an absent folder to an old one is refused, and that stays',
    async (flag, paths) => {
      const old = options();
      await restoreSnapshot(old);
      const files = () => readdirSync(old.dataDirectory, { recursive: true });
      const before = files();
      const given = options(paths(options().dataDirectory, basename(old.dataDirectory)));
      await expect(restoreSnapshot(given)).rejects.toThrow(new RegExp(`^${flag} .* (exists|not empty)`));
      expect(files()).toEqual(before);
    },
  );

  test('a data-dir with .. after a link is checked where it would be written', async () => {
    const old = options();
    await restoreSnapshot(old);
    mkdirSync(join(folder, 'releases/1'), { recursive: true });
    symlinkSync('releases/1', join(folder, 'current'));
    const dataDirectory = `${folder}/current/../${basename(old.dataDirectory)}`;
    await expect(restoreSnapshot(options({ dataDirectory }))).rejects.toThrow('not empty');
    await defragmentFolder(dataDirectory);
    expect(readdirSync(join(folder, 'releases'))).toEqual(['1']);
  });

  test('a failure also removes the parents that it made for the wal-dir', async () => {
    const { dataDirectory } = options();
    const target = { dataDirectory, walDirectory: join(dataDirectory, 'logs/etcd/wal') };
    await expect(fillFolder(target, () => Promise.reject(new Error('failed')))).rejects.toThrow('failed');
    expect(existsSync(dataDirectory)).toBe(false);
  });

  test('a wal-dir that is a link to a missing disk stays', async () => {
    const given = options({ walDirectory: join(folder, 'unmounted') });
    symlinkSync('nowhere', given.walDirectory!);
    await expect(restoreSnapshot(given)).rejects.toThrow('exists');
    expect(readdirSync(folder)).toContain('unmounted');
    expect(existsSync(given.dataDirectory)).toBe(false);
  });

  test.each(['', 'member'])('a wal-dir may lie behind a link to "%s" in the new folder', async (inner) => {
    const { dataDirectory } = options();
    symlinkSync(join(dataDirectory, inner), `${dataDirectory}-link`);
    await restoreSnapshot(options({ dataDirectory, walDirectory: `${dataDirectory}-link/log` }));
    expect(readdirSync(join(dataDirectory, inner, 'log'))).not.toEqual([]);
  });

  test('no other user may read any of its files', async () => {
    const given = options();
    await restoreSnapshot(given);
    await defragmentFolder(given.dataDirectory);
    const names = readdirSync(given.dataDirectory, { recursive: true, encoding: 'utf8' });
    expect(names.filter((name) => statSync(join(given.dataDirectory, name)).mode & 0o077)).toEqual([]);
  });

  test.skipIf(process.geteuid?.() !== 0)("root leaves another user's store alone", async () => {
    const given = options();
    await restoreSnapshot(given);
    const path = join(given.dataDirectory, 'store');
    chownSync(path, 1234, 1234);
    const before = readdirSync(path);
    await expect(hashFile(given.dataDirectory, 0)).rejects.toThrow("sudo -u '#1234'");
    await expect(defragmentFolder(given.dataDirectory)).rejects.toThrow("sudo -u '#1234'");
    expect(readdirSync(path)).toEqual(before);
  });

  test('a folder that has lost its store gets no empty one from a hash', async () => {
    const { dataDirectory } = options();
    mkdirSync(join(dataDirectory, 'store'), { recursive: true });
    await expect(hashFile(dataDirectory, 0)).rejects.toThrow('is not the data folder of a member');
    expect(readdirSync(dataDirectory, { recursive: true })).toEqual(['store']);
  });

  test.each([
    ['authUsers', 'user'],
    ['authRoles', 'role'],
  ])('a name in %s that is not UTF-8 is refused', async (table, kind) => {
    const origin = open(join(folder, table));
    const transaction = origin.begin(1, 1);
    const name = Buffer.from('caf\xe9', 'latin1');
    transaction.putMeta(table, name, User.encode({ name }));
    transaction.commit();
    const snapshotPath = join(folder, `${table}.db`);
    writeFileSync(snapshotPath, withTrailer(await imageOf(origin)));
    await origin.close();
    await expect(restoreSnapshot(options({ snapshotPath }))).rejects.toThrow(
      `${kind} "caf\ufffd" is not UTF-8`,
    );
  });

  test('a restored store starts neither with the old log nor without one', async () => {
    const walDirectory = join(folder, 'old-log');
    const old = await runMember({ dataDirectory: join(folder, 'old-data'), walDirectory });
    await old.stop();
    const origin = open(join(folder, 'new-store'));
    origin.begin(1, 1).commit();
    const snapshotPath = join(folder, 'new.db');
    writeFileSync(snapshotPath, withTrailer(await imageOf(origin)));
    await origin.close();
    const { dataDirectory } = options();
    await restoreSnapshot(options({ dataDirectory, snapshotPath }));
    await expect(runMember({ dataDirectory, walDirectory })).rejects.toThrow('restored for another cluster');
    const absent = join(folder, 'no-log');
    await expect(runMember({ dataDirectory, walDirectory: absent })).rejects.toThrow('a store but no log');
    expect(readdirSync(absent)).toEqual([]);
    await (await runMember({ dataDirectory })).stop();
  });

  test('nor with the log of an earlier restore of the same file', async () => {
    const walDirectory = join(folder, 'earlier-log');
    await restoreSnapshot(options({ walDirectory }));
    const again = options({ walDirectory: join(walDirectory, 'new') });
    await restoreSnapshot(again);
    const { dataDirectory } = again;
    await expect(runMember({ dataDirectory, walDirectory })).rejects.toThrow('lacks the file restore-');
    writeFileSync(join(dataDirectory, 'store/restore-notes.txt'), '');
    const moved = join(folder, 'moved-log');
    renameSync(join(walDirectory, 'new'), moved);
    await (await runMember({ dataDirectory, walDirectory: moved })).stop();
  });

  test('flags that contradict each other are refused', async () => {
    await expect(restoreSnapshot(options({ name: 'x' }))).rejects.toThrow('couldn\'t find local name "x"');
    await expect(restoreSnapshot(options({ peerUrls: ['http://localhost:1'] }))).rejects.toThrow(
      '--initial-cluster has default=http://localhost:2380 but missing from --initial-advertise-peer-urls=http://localhost:1',
    );
    await expect(restoreSnapshot(options({ peerUrls: ['ftp://localhost:1'] }))).rejects.toThrow('URL scheme');
  });
});

describe('from a data folder', () => {
  /** A folder with the store of the snapshot, one more entry, and no log. */
  async function withoutLog(value: string): Promise<string> {
    const given = options();
    await restoreSnapshot(given);
    await withRestored(given, async (found) => {
      const transaction = found.begin(found.appliedIndex + 1, 7);
      transaction.put(text('last'), text(value), 9n);
      transaction.putMeta('auth', text('authEnabled'), Uint8Array.of(1));
      transaction.commit();
      await done((callback) => found.flush(callback));
    });
    rmSync(join(given.dataDirectory, 'wal'), { recursive: true });
    return given.dataDirectory;
  }

  test('a store whose log is lost becomes a member that starts', async () => {
    const snapshotPath = await withoutLog('one');
    const given = options({ snapshotPath, skipHashCheck: true });
    const restored = await restoreSnapshot(given);
    expect(restored).toMatchObject({ revision: store.revision + 1, compactRevision: 150, authEnabled: true });
    expect(await hashFile(given.dataDirectory, 0)).toEqual(await hashFile(snapshotPath, 0));
    const keys = [...store.leaseKeys(9n), Uint8Array.from(text('last'))].map(String);
    await withRestored(given, (found) => expect(found.leaseKeys(9n).map(String)).toEqual(keys));
    const { member, stop } = await runMember({ dataDirectory: given.dataDirectory });
    expect(member.members().map(({ id }) => id)).toEqual([restored.memberId]);
    await stop();
  });

  test('its alarms come along, as from a snapshot file, so that disputed data do not pass for sound', async () => {
    const snapshotPath = await withoutLog('one');
    await withStore(join(snapshotPath, 'store'), async (found) => {
      const transaction = found.begin(found.appliedIndex + 1, 7);
      transaction.putMeta('alarms', encodeAlarmKey({ memberId: 5n, alarm: AlarmKind.corrupt }), text(''));
      transaction.commit();
    });
    const given = options({ snapshotPath, skipHashCheck: true });
    await restoreSnapshot(given);
    await withRestored(given, (found) => expect(new Alarms(found).corrupt).toBe(true));
  });

  test('its store is not called damaged if named directly, and the error says what to give', async () => {
    const source = await withoutLog('one');
    const directory = join(source, 'store');
    const file = readdirSync(directory).find((name) => name.endsWith('.mdb'))!;
    for (const snapshotPath of [join(directory, file), directory]) {
      const given = options({ snapshotPath, skipHashCheck: true });
      await expect(restoreSnapshot(given)).rejects.toThrow(`give ${source} instead`);
    }
  });

  test('members from one store form a cluster, and those from different ones do not', async () => {
    const idOf = async (snapshotPath: string) =>
      (await restoreSnapshot(options({ snapshotPath, skipHashCheck: true }))).clusterId;
    const [one, other] = [await withoutLog('one'), await withoutLog('other')];
    expect(await idOf(one)).toBe(await idOf(one));
    expect(await idOf(one)).not.toBe(await idOf(other));
  });

  test('it is refused without --skip-hash-check, while a member runs on it, or if its store is empty', async () => {
    const { dataDirectory } = options();
    const given = options({ snapshotPath: dataDirectory, skipHashCheck: true });
    const running = await runMember({ dataDirectory });
    await expect(restoreSnapshot(given)).rejects.toMatchObject({ code: 'in-use' });
    await running.stop();
    await expect(restoreSnapshot({ ...given, skipHashCheck: false })).rejects.toThrow('--skip-hash-check');
    writeFileSync(join(dataDirectory, 'store/store-000001.mdb'), '');
    await expect(restoreSnapshot(given)).rejects.toThrow('is empty');
    expect(existsSync(given.dataDirectory)).toBe(false);
  });
});

describe('files that are refused', () => {
  const refused = async (bytes: Uint8Array, change: Partial<RestoreOptions> = {}): Promise<string> => {
    const path = join(folder, `bad-${made++}.db`);
    writeFileSync(path, bytes);
    const given = options({ snapshotPath: path, ...change });
    const error = await restoreSnapshot(given).then(
      () => null,
      (reason: unknown) => reason,
    );
    expect(error).toBeInstanceOf(OfflineError);
    expect(existsSync(given.dataDirectory) ? readdirSync(given.dataDirectory) : []).toEqual([]);
    return (error as Error).message;
  };

  test('sem-192 without its checksum, or with a wrong one', async () => {
    const whole = readFileSync(snapshot);
    const bare = whole.subarray(0, whole.length - 32);
    expect(await refused(bare)).toBe('snapshot missing hash but --skip-hash-check=false');
    const flipped = Buffer.from(whole);
    flipped[9_000]! ^= 1;
    expect(await refused(flipped)).toMatch(/^expected sha256 \[\d+( \d+){31}\], got \[\d+( \d+){31}\]$/);
    const given = options({ snapshotPath: join(folder, 'bare.db'), skipHashCheck: true });
    writeFileSync(given.snapshotPath, bare);
    expect(await restoreSnapshot(given)).toEqual(await restoreSnapshot(options()));
    await expect(restoreSnapshot(options({ snapshotPath: join(folder, 'none') }))).rejects.toThrow(
      'there is no file',
    );
  });

  test('no database, and a database of something else', async () => {
    expect(await refused(withTrailer(Buffer.alloc(8192)))).toMatch('not a bbolt file');
    const path = join(folder, 'other.db');
    writeBolt(path, { fruits: [] });
    expect(await refused(withTrailer(readFileSync(path)))).toMatch('it has no bucket "key"');
  });

  const records: [string, [key: Uint8Array, value: Uint8Array][], RegExp][] = [
    ['a key that is no revision', [[text('hello'), text('x')]], /holds "68656c6c6f", which is no revision/],
    [
      'a value that is no key-value',
      [[encodeRevisionKey(2, 0, false), text('garbage')]],
      /record 2\.0 is refused/,
    ],
    [
      'a tombstone without a key',
      [[encodeRevisionKey(2, 0, true), text('x')]],
      /the tombstone at revision 2 has no key/,
    ],
    [
      'a revision beyond the safe integers',
      [[Buffer.from('7fffffffffffffff5f0000000000000000', 'hex'), text('x')]],
      /which is no revision/,
    ],
  ];
  test.each(records)('%s', async (_, rows, message) => {
    const path = join(folder, `rows-${made++}.db`);
    writeBolt(path, { key: rows });
    expect(await refused(withTrailer(readFileSync(path)))).toMatch(message);
  });

  test('a row of a raised revision is no record, and raises it', async () => {
    const path = join(folder, 'bumped.db');
    writeBolt(path, { key: [[encodeRevisionKey(500, 0, false), Buffer.alloc(0)]] });
    expect((await restoreSnapshot(options({ snapshotPath: path, skipHashCheck: true }))).revision).toBe(500);
  });

  const seed = Number(process.env.QUORATE_SEED ?? 20_261_121);
  test(`changed bytes give a store or a refusal, and no rest of either (seed ${seed})`, async () => {
    const random = new Random(seed);
    const whole = readFileSync(snapshot);
    const file = whole.subarray(0, whole.length - 32);
    let refusals = 0;
    for (let run = 0; run < 6 * scale; run++) {
      const bytes = Buffer.from(file);
      // Damage the start of pages after the meta pages: headers, elements and some rows.
      const pages = bytes.length / 4096;
      for (let i = 0; i < 4; i++)
        bytes[4096 * random.between(2, pages - 1) + random.int(400)] = random.int(256);
      const path = join(folder, 'mutant.db');
      writeFileSync(path, bytes);
      const given = options({ snapshotPath: path, skipHashCheck: true });
      try {
        await restoreSnapshot(given);
      } catch (error) {
        expect(error).toBeInstanceOf(OfflineError);
        expect(existsSync(given.dataDirectory)).toBe(false);
        refusals++;
      }
      rmSync(given.dataDirectory, { recursive: true, force: true });
    }
    expect(refusals).toBeGreaterThan(0);
  });
});

describe('looking at files', () => {
  test('status and hash of a snapshot, and the hash of a folder', async () => {
    const status = await snapshotStatus(snapshot);
    const alive = store.rangeSync({ key: text('\0'), end: text('\0'), revision: 0, limit: 0 }).count;
    expect(status).toMatchObject({ revision: store.revision, totalKey: alive, version: '3.7.0' });
    expect(status.totalSize).toBe(readFileSync(snapshot).length - 32);
    const { hash, compactRevision } = await hashOf(store, 180);
    expect(await hashFile(snapshot, 180)).toEqual({ hash, compactRevision, hashRevision: 180 });
    const given = options();
    await restoreSnapshot(given);
    expect(await hashFile(given.dataDirectory, 180)).toMatchObject({ hash });
    await expect(hashFile(snapshot, 149)).rejects.toThrow('compacted');
    await expect(hashFile(folder, 0)).rejects.toThrow('is not the data folder of a member');
  });
});

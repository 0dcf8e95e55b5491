/**
 * Migration in both directions between this server and real etcd processes, current and 3.4. Random histories
 * with leases, deletes, transactions and compactions must keep every revision. HashKV is compared at every
 * readable revision.
 */
import { execFileSync } from 'node:child_process';
import { copyFileSync, cpSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Client, connect, op, prefix } from '@quorate/client';
import { migrateFromEtcd, type RestoreOptions, restoreSnapshot, snapshotStatus } from '@quorate/offline';
import { withStore } from '@quorate/offline/testing';
import {
  Cluster,
  findEtcd,
  findProgram,
  Random,
  type ServerProcess,
  startEtcd,
  startOldEtcd,
  startQuorate,
} from '@quorate/testing';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';

/** Each etcd release, with its client program and its offline tool. */
const GENERATIONS = [
  {
    name: 'etcd 3.7.5',
    start: startEtcd,
    server: findEtcd(),
    ctl: findEtcd('etcdctl'),
    files: findEtcd('etcdutl'),
  },
  {
    name: 'etcd 3.4',
    start: startOldEtcd,
    server: findProgram('etcd'),
    ctl: findProgram('etcdctl'),
    files: findProgram('etcdctl'),
  },
].map((one) => ({ ...one, isInstalled: one.server !== null && one.ctl !== null && one.files !== null }));
for (const { name, isInstalled } of GENERATIONS)
  if (!isInstalled)
    console.warn(`SKIPPED: ${name} and its tools are not installed: no data is moved to or from it`);
const seed = Number(process.env.QUORATE_SEED ?? 20_261_121);
const scale = Number(process.env.QUORATE_TEST_SCALE ?? 1);

/** Starting from source is slow on a busy machine. */
const readyTimeoutMs = 60_000;

let folder: string;
let made = 0;
beforeAll(() => {
  folder = mkdtempSync(join(tmpdir(), 'quorate-etcd-'));
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const name = (what: string) => join(folder, `${what}-${made++}`);

const run = (program: string | null, ...args: string[]): string =>
  execFileSync(program!, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] });

/** A random history. */
async function fill(client: Client, random: Random, operations: number): Promise<void> {
  const key = () => `key-${random.int(40)}`;
  const leases: bigint[] = [];
  let revision = 1;
  let compacted = 1;
  for (let i = 0; i < operations; i++) {
    const value = Buffer.alloc(random.chance(0.02) ? 30_000 : random.int(200), 97 + random.int(26));
    switch (
      random.weighted({
        put: 10,
        leased: 3,
        delete: 3,
        range: 1,
        txn: 3,
        grant: 1,
        revoke: 0.5,
        compact: 0.5,
      })
    ) {
      case 'put':
        revision = (await client.kv.put(key(), value)).header.revision;
        break;
      case 'leased':
        if (leases.length === 0) break;
        revision = (await client.kv.put(key(), value, { lease: random.pick(leases) })).header.revision;
        break;
      case 'delete':
        revision = (await client.kv.delete(key())).header.revision;
        break;
      case 'range':
        revision = (await client.kv.delete(prefix(`key-${1 + random.int(3)}`))).header.revision;
        break;
      case 'txn': {
        const [first, second] = [key(), key()];
        if (first === second) break;
        const result = await client.kv.txn().do(op.put(first, value), op.delete(second)).commit();
        revision = result.header.revision;
        break;
      }
      case 'grant':
        leases.push((await client.lease.grant(1_000 + random.int(1_000))).id);
        break;
      case 'revoke': {
        const lease = leases.pop();
        if (lease !== undefined) await client.lease.revoke(lease);
        break;
      }
      case 'compact':
        if (revision - 5 <= compacted) break;
        compacted = revision - 5;
        await client.kv.compact(compacted, { physical: true });
    }
  }
}

interface History {
  readonly revision: number;
  readonly compactRevision: number;
  /** HashKV at every revision above the compact one: at that one 3.4 refuses to hash. */
  readonly hashes: ReadonlyMap<number, number>;
  /** Current keys with all their fields, and leases with their keys (which etcd tells in no order). */
  readonly state: unknown;
}

async function historyOf(client: Client): Promise<History> {
  const now = await client.maintenance.hashKv(0);
  const { compactRevision } = now;
  const { revision } = now.header;
  const hashes = new Map<number, number>();
  for (let at = Math.max(1, compactRevision + 1); at <= revision; at++)
    hashes.set(at, (await client.maintenance.hashKv(at)).hash);
  const keys = [];
  for await (const kv of client.kv.scan(prefix('key-'))) keys.push(plain(kv));
  const leases = [];
  for (const id of (await client.lease.list()).toSorted((a, b) => (a < b ? -1 : 1))) {
    const { grantedSec, keys: attached } = await client.lease.timeToLive(id, { keys: true });
    leases.push({ id, grantedSec, attached: attached.map((key) => Buffer.from(key).toString()).sort() });
  }
  return { revision, compactRevision, hashes, state: { keys, leases } };
}

function plain(value: object): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(value).map(([field, item]) => [
      field,
      item instanceof Uint8Array ? Buffer.from(item).toString('latin1') : item,
    ]),
  );
}

async function withClient<T>(server: ServerProcess, work: (client: Client) => Promise<T>): Promise<T> {
  const client = connect(server.endpoint);
  try {
    return await work(client);
  } finally {
    client.close();
  }
}

const plan: Omit<RestoreOptions, 'snapshotPath' | 'dataDirectory'> = {
  walDirectory: null,
  name: 'default',
  initialCluster: [{ name: 'default', peerUrls: ['http://localhost:2380'] }],
  initialClusterToken: 'etcd-cluster',
  peerUrls: ['http://localhost:2380'],
  skipHashCheck: false,
  bumpRevision: 0,
  markCompacted: false,
};

describe.each(GENERATIONS)('a way in and a way back: $name', ({ start, ctl, files, isInstalled }) => {
  test.skipIf(!isInstalled)(
    `case-51 etcd, migrated, and back to etcd: every revision is there (seed ${seed})`,
    async () => {
      const random = new Random(seed);
      const dataDirectory = name('etcd');
      mkdirSync(dataDirectory, { mode: 0o700 });

      // The database of an etcd that stopped cleanly has all of its log.
      let etcd = await start({ dataDirectory, readyTimeoutMs });
      await withClient(etcd, (client) => fill(client, random, 60 * scale));
      const saved = name('saved');
      run(ctl, `--endpoints=${etcd.endpoint}`, 'snapshot', 'save', saved);
      const atSnapshot = await withClient(etcd, historyOf);
      await etcd.end('SIGTERM');
      const database = join(dataDirectory, 'member/snap/db');
      const older = name('db');
      copyFileSync(database, older);

      // Its snapshot restores to the same history, and its status is what etcd's own tool says.
      const restored = name('restored');
      await restoreSnapshot({ ...plan, snapshotPath: saved, dataDirectory: restored });
      await withStore(join(restored, 'store'), async (store) => {
        for (const [revision, hash] of atSnapshot.hashes) {
          const found = await new Promise<number | undefined>((resolve) =>
            store.hashKv(revision, (_, result) => resolve(result?.hash)),
          );
          expect([revision, found]).toEqual([revision, hash]);
        }
      });
      const status = JSON.parse(run(files, 'snapshot', 'status', saved, '-w', 'json'));
      const { hash, revision, totalSize } = await snapshotStatus(saved);
      expect({ hash, revision, totalSize }).toEqual({
        hash: status.hash,
        revision: status.revision,
        totalSize: status.totalSize,
      });

      // More writes, a kill, and the older database: all of them are in the log alone.
      etcd = await start({ dataDirectory, readyTimeoutMs });
      await withClient(etcd, (client) => fill(client, random, Math.max(20, 40 * scale)));
      const before = await withClient(etcd, historyOf);
      const inUse = name('in-use');
      await expect(
        migrateFromEtcd({
          ...plan,
          etcdFolders: [{ directory: dataDirectory, walDirectory: null }],
          assumeNewest: false,
          dataDirectory: inUse,
        }),
      ).rejects.toThrow('an etcd server uses');
      await etcd.end('SIGKILL');
      copyFileSync(older, database);
      const source = name('copy');
      cpSync(dataDirectory, source, { recursive: true });
      const migrated = name('migrated');
      const outcome = await migrateFromEtcd({
        ...plan,
        etcdFolders: [{ directory: source, walDirectory: null }],
        assumeNewest: false,
        dataDirectory: migrated,
      });
      expect(outcome.replayedEntries).toBeGreaterThan(10);
      expect(outcome.revision).toBe(before.revision);

      const ours = await startQuorate({ dataDirectory: migrated, readyTimeoutMs });
      const back = name('back');
      try {
        const here = await withClient(ours, historyOf);
        expect(here).toEqual(before);
        run(ctl, `--endpoints=${ours.endpoint}`, 'snapshot', 'save', back);
      } finally {
        await ours.stop();
      }

      const returned = name('returned');
      run(files, 'snapshot', 'restore', back, `--data-dir=${returned}`);
      if (files === findEtcd('etcdutl')) {
        const forOlder = name('for-older');
        cpSync(returned, forOlder, { recursive: true });
        run(files, 'migrate', `--data-dir=${forOlder}`, '--target-version=3.6');
      }
      const again = await start({ dataDirectory: returned, readyTimeoutMs });
      try {
        expect(await withClient(again, historyOf)).toEqual(before);
        await withClient(again, async (client) => {
          expect((await client.kv.put('after', '1')).header.revision).toBe(before.revision + 1);
        });
      } finally {
        await again.stop();
      }
    },
    120_000,
  );

  test.skipIf(!isInstalled)(
    'etcd takes the snapshot of a cluster that has skipped revisions',
    async () => {
      const save = async (server: Parameters<typeof withClient>[0]) => {
        const snapshotPath = name('saved');
        run(ctl, `--endpoints=${server.endpoint}`, 'snapshot', 'save', snapshotPath);
        await server.stop();
        return snapshotPath;
      };
      const source = await start({ readyTimeoutMs });
      await withClient(source, (client) => client.kv.put('k', 'kept'));
      const [restored, returned] = [name('restored'), name('returned')];
      const snapshotPath = await save(source);
      await restoreSnapshot({ ...plan, bumpRevision: undefined, snapshotPath, dataDirectory: restored });
      const ours = await startQuorate({ dataDirectory: restored, readyTimeoutMs });
      const { revision } = (await withClient(ours, (client) => client.kv.range('k'))).header;
      run(files, 'snapshot', 'restore', await save(ours), `--data-dir=${returned}`);
      const again = await start({ dataDirectory: returned, readyTimeoutMs });
      onTestFinished(() => again.stop());
      await withClient(again, async (client) => {
        expect((await client.kv.get('k', { revision: 2 }))?.text).toBe('kept');
        expect((await client.kv.put('after', '1')).header.revision).toBe(revision + 1);
        await client.kv.compact(revision + 1, { physical: true });
        expect(await client.kv.count(prefix(''))).toBe(2);
      });
    },
    120_000,
  );
});

test.skipIf(findEtcd() === null)(
  'a stale follower of a real etcd is refused alone, and passed over beside another member',
  async () => {
    const cluster = await Cluster.start({ kind: 'etcd', size: 3 });
    onTestFinished(() => cluster.stop());
    const leader = await cluster.waitForLeader();
    const [stale, current] = cluster.others(leader).map((other) => cluster.member(other));
    await stale!.end('SIGTERM');
    const client = connect(leader.endpoint);
    for (let i = 0; i < 5; i++) await client.kv.put('k', `${i}`);
    client.close();
    await Promise.all([leader, current!].map((member) => member.end('SIGKILL')));
    const migrate = (...members: (typeof leader)[]) =>
      migrateFromEtcd({
        ...plan,
        etcdFolders: members.map(({ dataDirectory }) => ({ directory: dataDirectory, walDirectory: null })),
        assumeNewest: false,
        dataDirectory: name('migrated'),
      });
    await expect(migrate(stale!)).rejects.toThrow('a majority of the 3 voters');
    expect(await migrate(stale!, current!)).toMatchObject({ source: current!.dataDirectory, revision: 6 });
  },
  120_000,
);

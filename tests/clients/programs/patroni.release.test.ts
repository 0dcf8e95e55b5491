/**
 * Patroni keeps one PostgreSQL server writable, by a key with a lease that it renews through the JSON
 * gateway.
 *
 * Two PostgreSQL servers, three members of ours. A member's death must not move the primary; the primary's
 * death must. Debian's packages `patroni` and `postgresql`.
 */
import { execFileSync } from 'node:child_process';
import {
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { connect } from '@quorate/client';
import { Cluster, findEtcd, findProgram, freePorts, type ServerKind } from '@quorate/testing';
import { describe, expect, it, onTestFinished } from 'vitest';
import { endpointsOf, LiveMove } from '../../support/live-move.ts';
import { eventually, Program } from '../support/program.ts';

const KIND = (process.env.QUORATE_CLIENTS_AGAINST ?? 'quorate') as ServerKind;
const patroni = findProgram('patroni');
const binaries = newestPostgres();
if (patroni === null || binaries === null) console.warn('SKIPPED: patroni or postgresql is not installed');

function newestPostgres(): string | null {
  try {
    const versions = readdirSync('/usr/lib/postgresql').sort((a, b) => Number(b) - Number(a));
    return versions[0] === undefined ? null : `/usr/lib/postgresql/${versions[0]}/bin`;
  } catch {
    return null;
  }
}

/** PostgreSQL refuses to run as root; its package made a user for it. */
function userOfPostgres(): { uid: number; gid: number } | null {
  if (process.getuid?.() !== 0) return null;
  const id = (flag: string) => Number(execFileSync('id', [flag, 'postgres'], { encoding: 'utf8' }));
  return { uid: id('-u'), gid: id('-g') };
}

interface Node {
  readonly name: string;
  readonly databasePort: number;
  readonly restPort: number;
  readonly folder: string;
}

/** PostgreSQL outlives the Patroni that started it. */
function endDatabase(node: Node): void {
  const file = join(node.folder, 'data/postmaster.pid');
  if (!existsSync(file)) return;
  const [pid] = readFileSync(file, 'utf8').split('\n');
  process.kill(Number(pid), 'SIGKILL');
  // A stale pid file could later name another process.
  rmSync(file);
}

/** Patroni reads YAML, and JSON is YAML. */
function configuration(node: Node, endpoints: readonly string[]): string {
  const account = (username: string) => ({ username, password: 'for-this-test' });
  return JSON.stringify({
    scope: 'orders',
    name: node.name,
    restapi: { listen: `127.0.0.1:${node.restPort}`, connect_address: `127.0.0.1:${node.restPort}` },
    etcd3: { hosts: endpoints },
    bootstrap: {
      dcs: { ttl: 20, loop_wait: 2, retry_timeout: 5, postgresql: { use_pg_rewind: false } },
      initdb: [{ encoding: 'UTF8' }, { locale: 'C' }],
    },
    postgresql: {
      listen: `127.0.0.1:${node.databasePort}`,
      connect_address: `127.0.0.1:${node.databasePort}`,
      data_dir: join(node.folder, 'data'),
      bin_dir: binaries,
      pgpass: join(node.folder, 'pgpass'),
      authentication: { superuser: account('postgres'), replication: account('replicator') },
      pg_hba: ['host all all 127.0.0.1/32 trust', 'host replication all 127.0.0.1/32 trust'],
      parameters: { unix_socket_directories: node.folder, fsync: 'off', shared_buffers: '16MB' },
    },
  });
}

interface Databases {
  /** The primary, and its replica. Both have the table `orders` with one row. */
  readonly first: Node;
  readonly second: Node;
  readonly nodes: readonly Node[];
  readonly running: ReadonlyMap<string, Program>;
  sql(node: Node, statement: string): string;
  isPrimary(node: Node): boolean;
}

async function withDatabases(endpoints: readonly string[], work: (databases: Databases) => Promise<void>) {
  const owner = userOfPostgres();
  const folder = mkdtempSync(join(tmpdir(), 'quorate-patroni-'));
  const own = (path: string) => owner !== null && chownSync(path, owner.uid, owner.gid);
  own(folder);
  const ports = await freePorts(4);
  const running = new Map<string, Program>();
  const nodes = ['north', 'south'].map((name, index): Node => {
    const node = {
      name,
      databasePort: ports[2 * index] as number,
      restPort: ports[2 * index + 1] as number,
      folder: join(folder, name),
    };
    mkdirSync(node.folder, { mode: 0o700 });
    own(node.folder);
    const file = join(folder, `${name}.yml`);
    writeFileSync(file, configuration(node, endpoints));
    running.set(name, new Program(patroni as string, [file], { cwd: node.folder, ...owner }));
    return node;
  });
  const sql = (node: Node, statement: string): string =>
    execFileSync(
      join(binaries as string, 'psql'),
      ['-h', '127.0.0.1', '-p', `${node.databasePort}`, '-U', 'postgres', '-Atqc', statement],
      { encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'], timeout: 20_000 },
    ).trim();
  const isPrimary = (node: Node): boolean => {
    try {
      return sql(node, 'select pg_is_in_recovery()') === 'f';
    } catch {
      return false;
    }
  };
  const primary = () =>
    eventually(() => {
      const found = nodes.filter(isPrimary);
      expect(found).toHaveLength(1);
      return found[0] as Node;
    });
  try {
    const first = await primary();
    const second = nodes.find((node) => node !== first) as Node;
    sql(first, 'create table orders (id int)');
    sql(first, 'insert into orders values (1)');
    await eventually(() => expect(sql(second, 'select count(*) from orders')).toBe('1'));
    await work({ first, second, nodes, running, sql, isPrimary });
  } catch (error) {
    for (const [name, program] of running) console.error(name, program.stderr.slice(-4000));
    throw error;
  } finally {
    await Promise.all([...running.values()].map((program) => program.stop()));
    for (const node of nodes) endDatabase(node);
    rmSync(folder, { recursive: true, force: true });
  }
}

describe.skipIf(patroni === null || binaries === null)(`Patroni on ${KIND}`, () => {
  it('keeps its primary when a member dies, and elects another when the primary does', async () => {
    const cluster = await Cluster.start({ kind: KIND, size: 3, readyTimeoutMs: 240_000 });
    onTestFinished(() => cluster.stop());
    const endpoints = cluster.members.map(({ endpoint }) => endpoint);
    await withDatabases(endpoints, async ({ first, second, nodes, running, sql, isPrimary }) => {
      const leader = await cluster.waitForLeader();
      await leader.end('SIGKILL');
      await cluster.waitForLeader(undefined, leader);
      // Longer than the primary's lease: had it not been renewed, the other would have taken over.
      await new Promise((resolve) => setTimeout(resolve, 25_000));
      expect(nodes.filter(isPrimary)).toEqual([first]);
      sql(first, 'insert into orders values (2)');
      await eventually(() => expect(sql(second, 'select count(*) from orders')).toBe('2'));

      // Simulate losing the host. Patroni stops first, or it would restart PostgreSQL.
      await running.get(first.name)?.stop();
      endDatabase(first);
      await eventually(() => expect(isPrimary(second)).toBe(true));
      expect(sql(second, 'insert into orders values (3) returning (select count(*) from orders)')).toBe('2');
    });
  });

  it.skipIf(findEtcd() === null)(
    'keeps its primary and its lease through a live move from etcd',
    async () => {
      await using move = await LiveMove.start(3);
      await withDatabases(move.endpoints, async ({ first, second, nodes, sql, isPrimary }) => {
        const leaderKey = async (side: Cluster) => {
          await using client = connect({ endpoints: endpointsOf(side), callTimeoutMs: 30_000 });
          const { text, lease, createRevision } = (await client.kv.get('/service/orders/leader'))!;
          return { text, lease, createRevision };
        };
        const before = await leaderKey(move.etcd);
        let rows = 1;
        /** An insert fails if the primary is demoted, however briefly. */
        const writeUntil = async (work: Promise<unknown>) => {
          const done = work.then(() => true);
          do sql(first, `insert into orders values (${++rows})`);
          while (!(await Promise.race([done, sleep(500, false)])));
        };
        const started = sql(first, 'select pg_postmaster_start_time()');
        await writeUntil(move.restore().then(() => move.follow()));
        await writeUntil(move.finish().then(console.info));
        // Longer than the primary's lease.
        await writeUntil(sleep(25_000));
        expect(await leaderKey(move.quorate)).toEqual(before);
        expect(nodes.filter(isPrimary)).toEqual([first]);
        expect(sql(first, 'select pg_postmaster_start_time()')).toBe(started);
        await eventually(() => expect(sql(second, 'select count(*) from orders')).toBe(`${rows}`));
      });
    },
    900_000,
  );
});

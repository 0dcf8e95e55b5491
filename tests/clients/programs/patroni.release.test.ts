/**
 * Patroni keeps one PostgreSQL server writable, by a key with a lease that it renews through the JSON
 * gateway.
 *
 * Two PostgreSQL servers, three members of ours. A member's death must not move the primary; the primary's
 * death must. Patroni comes from PyPI, and PostgreSQL from Debian.
 */
import { execFile } from 'node:child_process';
import {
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
import { promisify } from 'node:util';
import { connect } from '@quorate/client';
import { Cluster, findEtcd, freePorts, type ServerKind } from '@quorate/testing';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { endpointsOf, LiveMove } from '../../support/live-move.ts';
import { Program } from '../support/program.ts';
import { hasTools, pythonIn } from '../support/toolchains.ts';

const KIND = (process.env.QUORATE_CLIENTS_AGAINST ?? 'quorate') as ServerKind;
const patroni = pythonIn('programs/patroni');
const binaries = newestPostgres();
if (binaries === null) console.warn('SKIPPED: postgresql is not installed');

/** Each try starts `psql`, which would take the processor from the programs that it waits for. */
const eventually = <T>(check: () => Promise<T>): Promise<T> =>
  vi.waitFor(check, { timeout: 300_000, interval: 2_000 });

function newestPostgres(): string | null {
  try {
    const versions = readdirSync('/usr/lib/postgresql').sort((a, b) => Number(b) - Number(a));
    return versions[0] === undefined ? null : `/usr/lib/postgresql/${versions[0]}/bin`;
  } catch {
    return null;
  }
}

/**
 * PostgreSQL refuses to run as root. In a user namespace, root goes by another name and can still read a
 * Python or a checkout in its home.
 */
const AS_USER = process.getuid?.() === 0 ? ['unshare', '--map-user=postgres', '--map-group=postgres'] : [];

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
      dcs: { ttl: 30, loop_wait: 2, retry_timeout: 14, postgresql: { use_pg_rewind: false } },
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
  readonly running: ReadonlyMap<string, Program>;
  sql(node: Node, statement: string): Promise<string>;
  primaries(): Promise<Node[]>;
}

async function withDatabases(endpoints: readonly string[], work: (databases: Databases) => Promise<void>) {
  const { program, args, env } = await patroni.prepare();
  const folder = mkdtempSync(join(tmpdir(), 'quorate-patroni-'));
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
    const file = join(folder, `${name}.yml`);
    writeFileSync(file, configuration(node, endpoints));
    const [command, ...words] = [...AS_USER, program, ...args, file];
    running.set(name, new Program(command, words, { cwd: node.folder, env: { ...process.env, ...env } }));
    return node;
  });
  const sql = async (node: Node, statement: string): Promise<string> => {
    const words = ['-h', '127.0.0.1', '-p', `${node.databasePort}`, '-U', 'postgres', '-Atqc', statement];
    const { stdout } = await promisify(execFile)(join(binaries as string, 'psql'), words, {
      timeout: 60_000,
    });
    return stdout.trim();
  };
  const primaries = async (): Promise<Node[]> => {
    const answers = await Promise.all(
      nodes.map((node) => sql(node, 'select pg_is_in_recovery()').catch(() => 'down')),
    );
    return nodes.filter((_, index) => answers[index] === 'f');
  };
  const primary = () =>
    eventually(async () => {
      const found = await primaries();
      expect(found).toHaveLength(1);
      return found[0] as Node;
    });
  try {
    const first = await primary();
    const second = nodes.find((node) => node !== first) as Node;
    await sql(first, 'create table orders (id int)');
    await sql(first, 'insert into orders values (1)');
    await eventually(async () => expect(await sql(second, 'select count(*) from orders')).toBe('1'));
    await work({ first, second, running, sql, primaries });
  } catch (error) {
    for (const [name, program] of running) console.error(name, program.stderr.slice(-4000));
    throw error;
  } finally {
    await Promise.all([...running.values()].map((program) => program.stop()));
    for (const node of nodes) endDatabase(node);
    rmSync(folder, { recursive: true, force: true });
  }
}

describe.skipIf(!hasTools(patroni) || binaries === null)(`Patroni on ${KIND}`, () => {
  it('keeps its primary when a member dies, and elects another when the primary does', async () => {
    const cluster = await Cluster.start({ kind: KIND, size: 3, readyTimeoutMs: 240_000 });
    onTestFinished(() => cluster.stop());
    const endpoints = cluster.members.map(({ endpoint }) => endpoint);
    await withDatabases(endpoints, async ({ first, second, running, sql, primaries }) => {
      const leader = await cluster.waitForLeader();
      await leader.end('SIGKILL');
      await cluster.waitForLeader(undefined, leader);
      // Longer than the primary's lease: had it not been renewed, the other would have taken over.
      await sleep(35_000);
      expect(await primaries()).toEqual([first]);
      await sql(first, 'insert into orders values (2)');
      await eventually(async () => expect(await sql(second, 'select count(*) from orders')).toBe('2'));

      // Simulate losing the host. Patroni stops first, or it would restart PostgreSQL.
      await running.get(first.name)?.stop();
      endDatabase(first);
      await eventually(async () => expect(await primaries()).toEqual([second]));
      expect(await sql(second, 'insert into orders values (3) returning (select count(*) from orders)')).toBe(
        '2',
      );
    });
  }, 900_000);

  it.skipIf(findEtcd() === null)(
    'keeps its primary and its lease through a live move from etcd',
    async () => {
      await using move = await LiveMove.start(3);
      await withDatabases(move.endpoints, async ({ first, second, sql, primaries }) => {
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
          do await sql(first, `insert into orders values (${++rows})`);
          while (!(await Promise.race([done, sleep(500, false)])));
        };
        const started = await sql(first, 'select pg_postmaster_start_time()');
        await writeUntil(move.restore().then(() => move.follow()));
        await writeUntil(move.finish().then(console.info));
        // Longer than the primary's lease.
        await writeUntil(sleep(35_000));
        expect(await leaderKey(move.quorate)).toEqual(before);
        expect(await primaries()).toEqual([first]);
        expect(await sql(first, 'select pg_postmaster_start_time()')).toBe(started);
        await eventually(async () =>
          expect(await sql(second, 'select count(*) from orders')).toBe(`${rows}`),
        );
      });
    },
    900_000,
  );
});

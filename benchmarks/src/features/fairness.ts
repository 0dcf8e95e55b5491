/** Measures one user's small calls at a quiet member, and beside another user's flood. No limit is set. */
import { mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { connect, op, prefix } from '@quorate/client';
import { median, type ServerName } from '../figures.ts';
import { buildGoGenerator, type GoJob, runGoJob } from '../go-generator.ts';
import { type ServerUnderTest, startServer } from '../server-under-test.ts';
import { type Course, ratio, table, writeAll } from './support.ts';

export const FAIRNESS_CASE = "fairness: small calls beside another user's flood";

const KEYS = 50_000;
const WARMUP_SEC = 0.5;
const MEASURED_SEC = 2;
const SMALL_CALLS = ['paced-get', 'paced-put'] as const;
/** The small calls use the first keys, and so leave most lists as they are. */
const SMALL = { user: 'calm', connections: 1, callers: 1, keys: 10, valueBytes: 100, items: 400 };
const FLOOD = { user: 'noisy', connections: 8, callers: 16, valueBytes: 500_000, isIdlePriority: true };

interface Round {
  /** The p99 of each of `SMALL_CALLS`, in milliseconds. */
  readonly quiet: readonly number[];
  readonly flooded: readonly number[];
  readonly floodPerSec: number;
}

export async function compareFairness(course: Course, servers: readonly ServerName[]): Promise<string> {
  if ((await buildGoGenerator()) === null) return `${FAIRNESS_CASE} needs Go`;
  const rows = [];
  for (const name of servers.filter((server) => server !== 'null')) {
    const rounds = await measure(name, course);
    for (const [at, workload] of SMALL_CALLS.entries()) {
      const quietMs = median(rounds.map(({ quiet }) => quiet[at]!));
      const floodedMs = median(rounds.map(({ flooded }) => flooded[at]!));
      const floodPerSec = median(rounds.map((round) => round.floodPerSec));
      rows.push([
        `${name}, ${workload.slice(-3)}`,
        quietMs,
        floodedMs,
        ratio(floodedMs / quietMs),
        floodPerSec,
      ]);
    }
  }
  return table([FAIRNESS_CASE, 'quiet, p99 ms', 'flooded', 'times', "the flood's calls a second"], rows);
}

async function measure(name: ServerName, { dataDirectory, repeats, scale }: Course): Promise<Round[]> {
  await using stack = new AsyncDisposableStack();
  const folder = mkdtempSync(join(dataDirectory, 'bench-fairness-'));
  stack.defer(() => rmSync(folder, { recursive: true, force: true }));
  const flags = [`--quota-backend-bytes=${16 * 2 ** 30}`, '--bcrypt-cost=4'];
  const server = await startServer({ name, members: 1, folder, flags, env: {}, readyTimeoutMs: 60_000 });
  stack.defer(() => server.end('SIGKILL'));
  const keys = Math.ceil(KEYS * scale);
  await prepare(server, keys);
  const base = { endpoints: server.endpoints, serverPids: server.pids, serverFolder: folder, core: null };
  const timing = { warmupSec: WARMUP_SEC, seconds: MEASURED_SEC * scale };
  const smallCalls = (): Promise<number[]> =>
    Promise.all(
      SMALL_CALLS.map(async (workload) => {
        const { latency } = await runGoJob({ ...base, ...timing, ...SMALL, workload }, () => {});
        return latency.p99Us / 1_000;
      }),
    );
  // It outlasts the small calls, which begin once it is under way.
  const flood: GoJob = {
    ...base,
    ...FLOOD,
    workload: 'lists-and-puts',
    keys,
    items: Math.ceil(keys / 50),
    warmupSec: WARMUP_SEC,
    seconds: timing.seconds + 2 * WARMUP_SEC,
  };
  // All quiet rounds come first, because a server goes on flushing after a flood.
  const quietRounds: number[][] = [];
  while (quietRounds.length < repeats) quietRounds.push(await smallCalls());
  const rounds: Round[] = [];
  for (const quiet of quietRounds) {
    const underWay = Promise.withResolvers<void>();
    const [{ completed, seconds }, flooded] = await Promise.all([
      runGoJob(flood, underWay.resolve),
      underWay.promise.then(smallCalls),
    ]);
    rounds.push({ quiet, flooded, floodPerSec: completed / seconds });
  }
  return rounds;
}

async function prepare({ endpoints }: ServerUnderTest, keys: number): Promise<void> {
  await using client = connect({ endpoints, callTimeoutMs: 60_000 });
  const value = 'v'.repeat(1_000);
  await writeAll(client, keys, (index) => op.put(`bench/${index.toString(16).padStart(8, '0')}`, value));
  const { auth } = client;
  await auth.addRole('tenant');
  await auth.grantPermission('tenant', 'readwrite', prefix(''));
  for (const [user, role] of Object.entries({
    root: 'root',
    [SMALL.user]: 'tenant',
    [FLOOD.user]: 'tenant',
  })) {
    await auth.addUser(user, user);
    await auth.grantRole(user, role);
  }
  await auth.enable();
}

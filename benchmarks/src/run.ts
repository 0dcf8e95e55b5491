/**
 * The benchmark: our server and the real etcd, in turns, under the same load.
 *
 *     pnpm build && pnpm bench --pin
 *     pnpm bench --quick --only 'put|get' --servers quorate
 *
 * What runs is in `cases.ts`, how a case runs in `run-group.ts`, the load itself in `load/generator.ts`.
 * Every option is explained in the README.
 */

import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { findEtcd } from '@quorate/testing';
import findReference from '../../tests/reference/global-setup.ts';
import { type Case, type Group, groups, quick } from './cases.ts';
import { CTL_START_CASE, compareCtlStart } from './ctl-start.ts';
import { DEADLINES_CASE, measureDeadlines } from './features/deadlines.ts';
import { compareFairness, FAIRNESS_CASE } from './features/fairness.ts';
import { comparePastCounts, PAST_COUNT_CASE } from './features/past-count.ts';
import {
  measureRegistryChanges,
  measureRegistryChecks,
  REGISTRY_CHANGE_CASE,
  REGISTRY_CHECKS_CASE,
} from './features/registry.ts';
import { compareRestores, RESTORE_CASE } from './features/restore.ts';
import type { Course } from './features/support.ts';
import { compareV2, V2_CASE } from './features/v2.ts';
import { median, type Run, SERVERS, type ServerName } from './figures.ts';
import { buildGoGenerator } from './go-generator.ts';
import { compareHugeStores, HUGE_STORE_ROWS } from './huge-store/compare.ts';
import { GeneratorProcess } from './load/generator-process.ts';
import { compareRaftLibraries, RAFT_LIBRARY_CASE } from './raft-library/compare.ts';
import { ADAPTER_ROWS } from './recipes/adapters.ts';
import { COORDINATION_ROWS, compareCoordination } from './recipes/coordination.ts';
import { measureQueues, QUEUE_ROWS } from './recipes/queues.ts';
import { markdown } from './report.ts';
import { GENERATOR_CORE, pin, runGroup, type Settings } from './run-group.ts';
import { compareSdks } from './sdk/compare.ts';
import { SDK_ROWS } from './sdk/rows.ts';

const ATTEMPTS = 3;

// Exit normally on a signal, so that the exit hooks stop the servers.
for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130));

const { values } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    servers: { type: 'string', default: SERVERS.join() },
    repeats: { type: 'string' },
    seconds: { type: 'string' },
    warmup: { type: 'string' },
    gigabytes: { type: 'string' },
    pin: { type: 'boolean', default: false },
    quick: { type: 'boolean', default: false },
    'data-dir': { type: 'string', default: tmpdir() },
    out: { type: 'string' },
    profile: { type: 'string' },
    flag: { type: 'string', multiple: true, default: [] },
    list: { type: 'boolean', default: false },
  },
});

const wanted = new RegExp(values.only, 'i');
const chosen = selected(values.quick ? quick(groups) : groups);
const sdkRows = SDK_ROWS.filter(({ name }) => wanted.test(name));
const queueRows = QUEUE_ROWS.filter(({ name }) => wanted.test(name));
const lockRows = [...COORDINATION_ROWS, ...ADAPTER_ROWS].filter(({ name }) => wanted.test(name));
/** These take too long and too much disk to run unasked. */
const hugeRows =
  values.gigabytes === undefined ? [] : HUGE_STORE_ROWS.filter(({ name }) => wanted.test(name));
/** Comparisons with something other than etcd's server. Each is saved as a table of its own. */
const extras = [
  { file: 'sdk.md', names: sdkRows.map(({ name }) => name), compare: compareClients },
  { file: 'queues.md', names: queueRows.map(({ name }) => name), compare: compareQueues },
  { file: 'locks.md', names: lockRows.map(({ name }) => name), compare: compareLocks },
  { file: 'raft-library.md', names: [RAFT_LIBRARY_CASE], compare: compareLibraries },
  { file: 'ctl.md', names: [CTL_START_CASE], compare: () => compareCtlStart(10 * repeats) },
  {
    file: 'registry.md',
    names: [REGISTRY_CHANGE_CASE],
    compare: () => measureRegistryChanges(featureCourse()),
  },
  { file: 'checks.md', names: [REGISTRY_CHECKS_CASE], compare: () => measureRegistryChecks(featureCourse()) },
  {
    file: 'fairness.md',
    names: [FAIRNESS_CASE],
    compare: () => compareFairness(featureCourse(), installed()),
  },
  { file: 'v2.md', names: [V2_CASE], compare: () => compareV2(featureCourse()) },
  { file: 'deadlines.md', names: [DEADLINES_CASE], compare: () => measureDeadlines(featureCourse()) },
  { file: 'restore.md', names: [RESTORE_CASE], compare: () => compareRestores(featureCourse()) },
  { file: 'past-count.md', names: [PAST_COUNT_CASE], compare: () => comparePastCounts(featureCourse()) },
  { file: 'huge-store.md', names: hugeRows.map(({ name }) => name), compare: compareHuge },
].filter(({ names }) => names.some((name) => wanted.test(name)));
const folder = values.list ? '' : (values.out ?? defaultFolder());
const repeats = Number(values.repeats ?? (values.quick ? 1 : 3));
const seconds = Number(values.seconds ?? (values.quick ? 0.5 : 10));
const warmupSec = Number(values.warmup ?? (values.quick ? 0.2 : 3));
if (values.list) {
  for (const group of chosen) for (const { name } of group.cases) console.log(name);
  for (const name of extras.flatMap(({ names }) => names)) console.log(name);
} else {
  await findReference();
  if (chosen.length > 0 || extras.length === 0) await main();
  for (const { file, compare } of extras) {
    const table = (await compare()).trimEnd();
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, file), `${table}\n`);
    console.log(table);
  }
}

function installed(): ServerName[] {
  return values.servers.split(',').map(serverName).filter(isInstalled);
}

function featureCourse(): Course {
  return { repeats, dataDirectory: values['data-dir'], scale: values.quick ? 0.02 : 1 };
}

function compareHuge(): Promise<string> {
  return compareHugeStores(hugeRows, {
    gigabytes: Number(values.gigabytes),
    seconds,
    servers: installed(),
    ourFlags: values.flag,
    dataDirectory: values['data-dir'],
  });
}

function compareLibraries(): Promise<string> {
  const course = { repeats, seconds, warmupSec, dataDirectory: values['data-dir'] };
  return compareRaftLibraries({ ...course, hasRival: values.servers.includes('etcd') });
}

function compareQueues(): Promise<string> {
  return measureQueues(queueRows, {
    seconds: Number(values.seconds ?? (values.quick ? 0.2 : 1.2)),
    warmupSec: Number(values.warmup ?? (values.quick ? 0.1 : 0.5)),
    coldSec: values.quick ? 0 : 8,
    dataDirectory: values['data-dir'],
  });
}

function compareLocks(): Promise<string> {
  return compareCoordination(lockRows, {
    repeats,
    seconds: Number(values.seconds ?? (values.quick ? 0.2 : 1)),
    warmupSec: Number(values.warmup ?? (values.quick ? 0.1 : 3)),
    dataDirectory: values['data-dir'],
  });
}

/** These settle quickly, so their defaults are shorter. */
function compareClients(): Promise<string> {
  const servers = installed();
  return compareSdks(
    sdkRows.filter(({ server }) => servers.includes(server)),
    {
      repeats,
      seconds: Number(values.seconds ?? (values.quick ? 0.2 : 0.7)),
      warmupSec: Number(values.warmup ?? (values.quick ? 0.1 : 1.2)),
      dataDirectory: values['data-dir'],
    },
  );
}

/** Groups with a case whose name matches; their other cases are left out. */
function selected(all: readonly Group[]): Group[] {
  return all
    .map((group) => ({ ...group, cases: group.cases.filter(({ name }) => wanted.test(name)) }))
    .filter(({ cases }) => cases.length > 0);
}

async function main(): Promise<void> {
  const servers = installed();
  const runs: Run[] = [];
  const generator = await GeneratorProcess.start();
  try {
    if (values.pin) pin(generator.pid, GENERATOR_CORE);
    const settings = {
      seconds,
      warmupSec,
      pin: values.pin,
      ourFlags: values.flag,
      dataDirectory: values['data-dir'],
      generator,
      profileDirectory: values.profile === undefined ? null : resolve(values.profile),
    };
    for (const group of chosen) {
      if (group.cases.some(({ kind }) => kind === 'go') && (await buildGoGenerator()) === null) {
        console.error(`Go is missing: ${group.name} is left out`);
        continue;
      }
      for (let repeat = 0; repeat < Math.min(repeats, group.repeats ?? repeats); repeat++) {
        for (const server of servers) {
          if (group.oursOnly && server !== 'quorate') continue;
          if (server === 'null' && !group.hasFloor) continue;
          await calibrate(group, servers, settings, runs);
          runs.push(...(await tried(group, server, repeat, settings, runs)));
        }
      }
      // Save after every group, so that an interrupted run keeps its results.
      save(folder, runs, { repeats, seconds });
    }
  } finally {
    generator.stop();
  }
  console.log(save(folder, runs, { repeats, seconds }));
  console.error(`written to ${folder}`);
}

/**
 * Runs a group, starting over if it fails. After `ATTEMPTS` it is skipped for this server and repetition, and
 * the benchmark continues but exits with code 1.
 */
async function tried(
  group: Group,
  server: ServerName,
  repeat: number,
  settings: Omit<Settings, 'rateOf' | 'onCase'>,
  before: readonly Run[],
): Promise<Run[]> {
  for (let attempt = 1; ; attempt++) {
    const runs: Run[] = [];
    try {
      await runGroup(group, server, {
        ...settings,
        rateOf: (one) => Math.max(1, Math.round(peak(one.peakOf, before) * one.share)),
        onCase(one, figures, failure) {
          const { name, unit = 'calls' } = one;
          const run = { server, group: group.name, name, unit, repeat, figures };
          runs.push(failure === undefined ? run : { ...run, failure });
          console.error(progress(runs.at(-1)!));
        },
      });
      return runs;
    } catch (error) {
      const last = attempt === ATTEMPTS;
      const why = (error as Error).cause ?? error;
      console.error(
        `${server}, ${group.name} (${repeat + 1}): ${last ? 'left out' : 'once more'}, after ${String(why)}`,
      );
      if (!last) continue;
      process.exitCode = 1;
      return [];
    }
  }
}

/** Measures the peak that an open-loop case depends on, if its closed-loop case has not run. */
async function calibrate(
  group: Group,
  servers: readonly ServerName[],
  settings: Omit<Settings, 'rateOf' | 'onCase'>,
  runs: Run[],
): Promise<void> {
  for (const one of group.cases) {
    if (one.kind !== 'open' || runs.some(({ name }) => name === one.peakOf)) continue;
    const peakGroup = groups.find(({ cases }) => cases.some(({ name }) => name === one.peakOf));
    if (peakGroup === undefined) throw new Error(`no case is named ${one.peakOf}`);
    const server = servers.includes('etcd') ? 'etcd' : 'quorate';
    await runGroup(peakGroup, server, {
      ...settings,
      rateOf: () => 0,
      onCase({ name, unit = 'calls' }, figures) {
        runs.push({ server, group: peakGroup.name, name, unit, repeat: 0, figures });
      },
    });
  }
}

/** etcd's peak throughput, or Quorate's if etcd is not being measured. */
function peak(name: Case['name'], runs: readonly Run[]): number {
  const same = runs.filter((run) => run.name === name);
  const etcd = same.filter(({ server }) => server === 'etcd');
  return median((etcd.length > 0 ? etcd : same).map(({ figures }) => figures.perSec ?? 0));
}

function serverName(name: string): ServerName {
  const known = SERVERS.find((server) => server === name);
  if (known === undefined) throw new Error(`--servers knows ${SERVERS.join(', ')}, not ${name}`);
  return known;
}

function isInstalled(server: ServerName): boolean {
  const found = server !== 'etcd' || findEtcd() !== null;
  if (!found) console.error('the real etcd is missing: only quorate runs');
  return found;
}

function progress({ server, name, repeat, figures }: Run): string {
  const shown = Object.entries(figures).map(([key, value]) => `${key} ${Number(value.toPrecision(4))}`);
  return `${server}, ${name} (${repeat + 1}): ${shown.join(', ')}`;
}

/** @returns the table */
function save(folder: string, runs: readonly Run[], course: { repeats: number; seconds: number }): string {
  const circumstances = {
    ...course,
    date: new Date().toISOString().slice(0, 10),
    command: ['pnpm bench', ...process.argv.slice(2).map(quoted)].join(' '),
    pinned: values.pin,
    etcdVersion: etcdVersion(),
  };
  const table = markdown(runs, circumstances);
  mkdirSync(folder, { recursive: true });
  const name = values.pin ? 'pinned' : 'unpinned';
  writeFileSync(join(folder, `${name}.md`), table);
  writeFileSync(join(folder, `${name}.json`), `${JSON.stringify({ circumstances, runs }, null, 2)}\n`);
  return table;
}

/** The word as a shell takes it. */
function quoted(word: string): string {
  return /^[\w=,./-]+$/.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

/** Full runs are kept in the clone. Quick and partial runs must not overwrite them. */
function defaultFolder(): string {
  const whole = !values.quick && values.only === '';
  return whole
    ? fileURLToPath(new URL('../../out/benchmarks/', import.meta.url))
    : mkdtempSync(join(tmpdir(), 'bench-results-'));
}

function etcdVersion(): string {
  const program = findEtcd();
  if (program === null) return 'no etcd';
  const text = execFileSync(program, ['--version'], { encoding: 'utf8' });
  return `etcd ${/etcd Version: (\S+)/.exec(text)?.[1] ?? 'of unknown version'}`;
}

/**
 * Runs a group against one server: preloads a fresh folder, then runs each case with a warm-up, a stall probe
 * and memory sampling.
 */

import { execFileSync } from 'node:child_process';
import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { ServerCommand } from '@quorate/testing';
import { createAccounts } from './accounts.ts';
import { type Case, type Fill, type Group, PUTS_PER_TXN, VALUE_BYTES } from './cases.ts';
import { type Figures, loadFigures, type ServerName } from './figures.ts';
import { runGoJob } from './go-generator.ts';
import type { GeneratorProcess } from './load/generator-process.ts';
import type { Job, JobResult } from './load/job.ts';
import { startMeanwhile } from './meanwhile.ts';
import { Probe } from './probe.ts';
import { processFigures } from './process-figures.ts';
import { type ServerUnderTest, startServer } from './server-under-test.ts';
import type { Turns } from './turns.ts';

export interface Settings {
  readonly seconds: number;
  readonly warmupSec: number;
  /** Server (all its members) on core 0, generator on core 1. */
  readonly pin: boolean;
  /** Further flags for our server, in every group. */
  readonly ourFlags: readonly string[];
  /** Runs another build than this checkout's. */
  readonly command?: ServerCommand | undefined;
  /** Shared with a second run of the same group, with which each load takes turns. */
  readonly turns?: Turns;
  /** Data folders are made below it. */
  readonly dataDirectory: string;
  readonly generator: GeneratorProcess;
  /** Where Quorate's CPU profiles go, one per thread and start. Null disables profiling. */
  readonly profileDirectory: string | null;
  /** The rate of an open-loop case, in calls per second. */
  rateOf(one: Extract<Case, { kind: 'open' }>): number;
  onCase(one: Case, figures: Figures, failure: string | undefined): void;
}

export const SERVER_CORE = 0;
export const GENERATOR_CORE = 1;
const MIB = 1024 * 1024;
const MEMORY_EVERY_MS = 50;
const READY_TIMEOUT_MS = 300_000;
const QUOTA_BYTES = 16 * 1024 ** 3;
/** A prime that shares no factor with the numbers of keys: batches of keys are put in scattered order. */
const SCATTER = 7_919;

export async function runGroup(group: Group, name: ServerName, settings: Settings): Promise<void> {
  const folder = mkdtempSync(join(settings.dataDirectory, `bench-${name}-`));
  const { slowDisk } = group;
  const slow = slowDisk && { role: slowDisk.role, folder: mkdtempSync(join(slowDisk.volume, 'bench-')) };
  const backup = group.backup ? [`--backup-to=${join(folder, 'backup')}`] : [];
  const ourFlags = name === 'quorate' ? [...backup, ...(group.ourFlags ?? []), ...settings.ourFlags] : [];
  let server: ServerUnderTest | undefined;
  try {
    const start = async () => {
      const started = await startServer({
        name,
        members: group.members ?? 1,
        roundTripMs: group.roundTripMs ?? 0,
        slow,
        tls: group.tls ?? false,
        folder,
        command: settings.command,
        flags: [`--quota-backend-bytes=${QUOTA_BYTES}`, ...ourFlags],
        env: settings.profileDirectory === null ? {} : profiling(settings.profileDirectory),
        readyTimeoutMs: READY_TIMEOUT_MS,
      });
      if (settings.pin) for (const pid of started.pids) pin(pid, SERVER_CORE);
      return started;
    };
    server = await start();
    if (group.fill !== undefined) await fill(group.fill, server, settings.generator);
    const token = group.accounts && (await createAccounts(server.endpoints[0], group.accounts));
    for (const one of group.cases) {
      if (one.kind === 'restart') {
        const restarted: Restarted = await restart(server, settings, start);
        server = restarted.server;
        const { anonymousBytes } = processFigures(server.pids);
        const { restartMs } = restarted;
        settings.onCase(one, { restartMs, idleMemoryMib: anonymousBytes / MIB }, undefined);
      } else if (one.kind === 'idle') {
        settings.onCase(one, await rest(server, settings), undefined);
      } else {
        const run = () => load(one, server!, settings, token);
        const { figures, failure } = await (settings.turns?.take(server.pids, run) ?? run());
        settings.onCase(one, figures, failure);
      }
    }
  } catch (error) {
    const build = settings.command?.leading.at(-1) ?? name;
    throw new Error(`${group.name}, ${build}: ${server?.output() ?? 'not started'}`, { cause: error });
  } finally {
    // A process that is killed leaves no profile.
    if (settings.profileDirectory !== null) await server?.end('SIGTERM');
    await server?.end('SIGKILL');
    rmSync(folder, { recursive: true, force: true });
    if (slow !== undefined) rmSync(slow.folder, { recursive: true, force: true });
  }
}

function profiling(directory: string): Record<string, string> {
  return { NODE_OPTIONS: `--cpu-prof --cpu-prof-dir=${directory}` };
}

async function load(
  one: Exclude<Case, { kind: 'restart' | 'idle' }>,
  server: ServerUnderTest,
  settings: Settings,
  token: string | undefined,
): Promise<{ figures: Figures; failure: string | undefined }> {
  const idleBytes = processFigures(server.pids).anonymousBytes;
  let peakBytes = idleBytes;
  const kind = 'meanwhile' in one ? one.meanwhile : undefined;
  // The probe has no certificate.
  const probe = server.tls?.identity ? undefined : await Probe.start(server.endpoints[0], token);
  const sampling = setInterval(() => {
    try {
      peakBytes = Math.max(peakBytes, processFigures(server.pids).anonymousBytes);
    } catch {
      // A server has ended. The last sample fails too, and is reported with the server's output.
    }
  }, MEMORY_EVERY_MS);
  try {
    const beside =
      kind === undefined ? undefined : startMeanwhile(kind, server.endpoints[0], settings.warmupSec * 1_000);
    const result = await generate(one, server, settings, token, () => probe?.reset());
    const endBytes = processFigures(server.pids).anonymousBytes;
    const stall = probe && { longestStallMs: probe.longestMs() };
    const besideSec = settings.warmupSec + settings.seconds;
    const work = await beside?.stop();
    return {
      figures: {
        ...loadFigures(result),
        ...stall,
        idleMemoryMib: idleBytes / MIB,
        peakMemoryMib: Math.max(peakBytes, endBytes) / MIB,
        endMemoryMib: endBytes / MIB,
        ...(work === undefined
          ? {}
          : { meanwhilePerSec: work.completed / besideSec, meanwhileShare: work.share }),
      },
      failure: result.firstFailure ?? work?.failure,
    };
  } finally {
    clearInterval(sampling);
    probe?.stop();
  }
}

function generate(
  one: Exclude<Case, { kind: 'restart' | 'idle' }>,
  server: ServerUnderTest,
  settings: Settings,
  token: string | undefined,
  onMeasuring: () => void,
): Promise<JobResult> {
  const { generator, seconds, warmupSec } = settings;
  if (one.kind !== 'go')
    return generator.run({ ...jobOf(one, server, settings), ...server.tls, token }, onMeasuring);
  const core = settings.pin ? GENERATOR_CORE : null;
  // The leader comes last, so that a lone client is at a follower, as most are.
  const endpoints = server.endpoints.toReversed();
  const inTurns = settings.turns !== undefined;
  return runGoJob(
    { ...one.load, ...target(server), endpoints, ...server.tls, seconds, warmupSec, core, inTurns },
    onMeasuring,
  );
}

function target({ endpoints, pids, folder }: ServerUnderTest) {
  return { endpoints: [endpoints[0]], serverPids: pids, serverFolder: folder };
}

function jobOf(
  one: Exclude<Case, { kind: 'restart' | 'idle' | 'go' }>,
  server: ServerUnderTest,
  settings: Settings,
): Job {
  const { seconds, warmupSec } = settings;
  const base = { ...target(server), span: { seconds, warmupSec } };
  switch (one.kind) {
    case 'closed':
    case 'keep-alive': {
      const { connections, perConnection: clientsPerConnection } = one.clients;
      if (one.kind === 'keep-alive') {
        return { ...base, kind: 'keep-alive', connections, clientsPerConnection, leases: one.leases };
      }
      const endpoints = one.at === 'all members' ? server.endpoints : base.endpoints;
      return { ...base, endpoints, kind: 'closed', connections, clientsPerConnection, mix: one.mix };
    }
    case 'open': {
      const { connections, mix } = one;
      return { ...base, kind: 'open', connections, mix, ratePerSec: settings.rateOf(one) };
    }
    case 'watch': {
      const { connections, watchers, on, ratePerSec } = one;
      return { ...base, kind: 'watch', connections, watchers, on, ratePerSec, valueBytes: VALUE_BYTES };
    }
  }
}

async function fill(what: Fill, server: ServerUnderTest, generator: GeneratorProcess): Promise<void> {
  const base = { kind: 'closed', ...target(server), connections: 8 } as const;
  const { valueBytes = VALUE_BYTES } = what;
  // A request may have 1.5 MiB.
  const puts = Math.min(PUTS_PER_TXN, Math.floor(2 ** 20 / valueBytes));
  const putMany = { kind: 'put-many', puts, valueBytes } as const;
  const step = (puts * SCATTER) % what.keys || puts;
  const filled = await generator.run({
    ...base,
    clientsPerConnection: 4,
    mix: [{ operation: putMany, keys: { order: 'steps', keys: what.keys, step }, weight: 1 }],
    span: { operations: Math.ceil(what.keys / puts) },
  });
  if (filled.failed > 0) throw new Error(`${server.name} refused to be filled: ${filled.firstFailure}`);
  for (const [kind, keys, operations] of [
    ['put-one-key', 1, what.versionsOfOneKey ?? 0],
    ['put', what.keys, what.puts ?? 0],
  ] as const) {
    if (operations === 0) continue;
    const versions = await generator.run({
      ...base,
      clientsPerConnection: 64,
      mix: [{ operation: { kind, valueBytes: VALUE_BYTES }, keys: { order: 'random', keys }, weight: 1 }],
      span: { operations },
    });
    if (versions.failed > 0) throw new Error(`${server.name} refused to be filled: ${versions.firstFailure}`);
  }
}

async function rest(server: ServerUnderTest, settings: Settings): Promise<Figures> {
  await sleep(settings.warmupSec * 1_000);
  const before = processFigures(server.pids);
  const fromMs = performance.now();
  await sleep(settings.seconds * 1_000);
  const after = processFigures(server.pids);
  return {
    restCpu: ((after.cpuSec - before.cpuSec) * 1_000) / (performance.now() - fromMs),
    idleMemoryMib: after.anonymousBytes / MIB,
    diskMib: folderBytes(server.folder) / MIB,
  };
}

interface Restarted {
  readonly server: ServerUnderTest;
  readonly restartMs: number;
}

/**
 * SIGKILL while 64 clients put, then a start on the same folder until the first linearizable get is answered.
 */
async function restart(
  server: ServerUnderTest,
  settings: Settings,
  start: () => Promise<ServerUnderTest>,
): Promise<Restarted> {
  const puts = settings.generator.run({
    kind: 'closed',
    ...target(server),
    connections: 8,
    clientsPerConnection: 8,
    mix: [
      {
        operation: { kind: 'put', valueBytes: VALUE_BYTES },
        keys: { order: 'random', keys: 1_000_000 },
        weight: 1,
      },
    ],
    span: { warmupSec: 0, seconds: settings.seconds + 60 },
  });
  // The load is expected to fail when the server is killed.
  const ended = puts.catch(() => {});
  await sleep(settings.seconds * 1_000);
  await server.end('SIGKILL');
  await ended;
  const fromMs = performance.now();
  const restarted = await start();
  return { server: restarted, restartMs: performance.now() - fromMs };
}

/** Space that the files of a folder take on the disk (preallocated blocks count, holes do not). */
function folderBytes(folder: string): number {
  const blockBytes = 512;
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => statSync(join(entry.parentPath, entry.name)).blocks * blockBytes)
    .reduce((sum, bytes) => sum + bytes, 0);
}

/** Pins a process's current and future threads to a core. @throws Error if `taskset` is missing */
export function pin(pid: number, core: number): void {
  execFileSync('taskset', ['-a', '-cp', String(core), String(pid)], { stdio: 'ignore' });
}

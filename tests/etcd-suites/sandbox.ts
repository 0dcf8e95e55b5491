/**
 * Runs one of etcd's tests in namespaces of its own. The tests use fixed ports and name outside addresses, so
 * each gets a network with only loopback, and all that it has started ends with it.
 */
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type ServerCommand, spawnBound } from '@quorate/testing';
import { MODULE } from './suites.ts';

export interface Programs {
  /** The folder of etcd's test module. */
  readonly module: string;
  /** The folder with the real `etcd` and `etcdctl`. */
  readonly reference: string;
  readonly server: ServerCommand;
  /** Our command line, which stands in for `etcdutl`. */
  readonly ctl: string;
}

export interface Job {
  readonly suite: string;
  readonly package: string;
  readonly program: string;
  readonly test: string;
}

export interface Run {
  readonly output: string;
  /** Whether the test started our executable. */
  readonly reachedUs: boolean;
}

export const UNSHARE = ['--map-root-user', '--net', '--pid', '--fork', '--kill-child', '--mount-proc'];
/** A test that prints nothing for so long is taken to hang. */
const SILENCE_MS = 120_000;

/**
 * @param reports the folder in which a failed robustness test leaves its history
 */
export async function runInSandbox(
  programs: Programs,
  job: Job,
  timeLimitSec: number,
  reports: string,
): Promise<Run> {
  const top = mkdtempSync(join(tmpdir(), 'es-'));
  try {
    const started = join(top, 'started');
    const cwd = layOut(top, programs, job.package, started);
    const pattern = job.test.replace(/[^/]+/g, '^$&$$');
    const flags = ['-test.v', `-test.timeout=${timeLimitSec}s`, `-test.run=${pattern}`];
    // The shell stays, as the first process of a namespace must collect orphans and ignores most signals.
    const shell = ['sh', '-c', 'ip link set lo up && "$@"; exit $?', 'sh', job.program, ...flags];
    const child = spawnBound('unshare', [...UNSHARE, ...shell], {
      cwd,
      stdio: ['ignore', 'pipe', 'pipe'],
      env: {
        PATH: process.env.PATH,
        // Without its cache of compiled code, a member's start takes several times as long.
        HOME: process.env.HOME,
        XDG_CACHE_HOME: process.env.XDG_CACHE_HOME,
        TMPDIR: top,
        RESULTS_DIR: reports,
        // Copies what the members print into the test's output.
        EXPECT_DEBUG: '1',
        QUORATE_SERVER: join(top, 'bin', 'etcd'),
        QUORATE_LOG_READER: join(top, 'bin', 'read-log'),
      },
    });
    const chunks: Buffer[] = [];
    const silence = setTimeout(() => {
      chunks.push(Buffer.from(`\nStopped after ${SILENCE_MS / 1000} s without output.\n`));
      child.kill('SIGKILL');
    }, SILENCE_MS);
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (chunk: Buffer) => {
        chunks.push(chunk);
        silence.refresh();
      });
    }
    await once(child, 'close');
    clearTimeout(silence);
    return { output: Buffer.concat(chunks).toString(), reachedUs: existsSync(started) };
  } finally {
    rmSync(top, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** Imitates etcd's repository, in which the tests look for programs and certificates by relative paths. */
function layOut(top: string, programs: Programs, path: string, started: string): string {
  const cwd = join(top, 'tests', path);
  mkdirSync(cwd, { recursive: true });
  for (const place of new Set([join(top, 'tests/fixtures'), join(cwd, '../fixtures')]))
    symlinkSync(join(programs.module, 'fixtures'), place);
  if (path.startsWith('integration')) {
    const expired = 'integration/fixtures-expired';
    symlinkSync(join(programs.module, expired), join(top, 'tests', expired));
  }
  mkdirSync(join(top, 'bin'));
  const script = (name: string, ...lines: string[]): void =>
    writeFileSync(join(top, 'bin', name), ['#!/bin/sh', ...lines, ''].join('\n'), { mode: 0o755 });
  const node = programs.server.program;
  script(
    'etcd',
    'case "$1" in',
    // The tests choose flags by this line, which ours calls "etcd API Version".
    `--version) echo 'etcd Version: ${MODULE.split('@v')[1]}'; exit;;`,
    // These two are no servers, but stand in front of ours.
    `grpc-proxy|gateway) ${exec(join(programs.reference, 'etcd'))};;`,
    'esac',
    `: > ${quote(started)}`,
    // The tests read the log through a terminal, where ours would print columns.
    'export ETCD_LOG_FORMAT=json',
    exec(node, ...programs.server.leading),
  );
  script(
    'etcdutl',
    `(export NO_COLOR=1; ${exec(node, programs.ctl)}) || exit`,
    // The tests wait for these lines of etcd's log before they go on with the folder.
    'case "$1 $2" in',
    `'snapshot restore') echo 'added member';;`,
    `defrag*) echo 'finished defragmenting directory';;`,
    'esac',
  );
  script('read-log', exec(node, '--conditions=@quorate/source', join(import.meta.dirname, 'read-log.ts')));
  symlinkSync(join(programs.reference, 'etcdctl'), join(top, 'bin', 'etcdctl'));
  return cwd;
}

function exec(...words: string[]): string {
  return `exec ${words.map(quote).join(' ')} "$@"`;
}

function quote(word: string): string {
  return `'${word.replaceAll("'", `'\\''`)}'`;
}

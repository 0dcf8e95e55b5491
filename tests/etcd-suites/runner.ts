/** Finds etcd's tests, runs them a few at a time, and keeps what each has printed. */
import { execFile, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { serverCommand } from '@quorate/testing';
import { buildReference } from '../reference/build.ts';
import { findGo } from '../support/go.ts';
import { buildPackage, fetchModule } from './build.ts';
import { EXPECTED } from './expected.ts';
import { type Job, type Programs, type Run, runInSandbox, UNSHARE } from './sandbox.ts';
import type { Suite } from './suites.ts';
import { judge, type Verdict } from './verdict.ts';

const TIME_LIMIT_SEC = 900;
/** Many of the expected failures wait forever for a line of etcd's log. */
const EXPECTED_TIME_LIMIT_SEC = 45;

/** @returns what this machine lacks to run the suites, or null */
export function missingRequirement(): string | null {
  if (findGo() === null) return 'Go';
  const probe = spawnSync('unshare', [...UNSHARE, 'ip', 'link', 'set', 'lo', 'up']);
  return probe.status === 0 ? null : 'Linux with user namespaces, `unshare` and `ip`';
}

/** @param checkout the built checkout whose programs are tested */
export async function findPrograms(checkout: string): Promise<Programs> {
  return {
    module: fetchModule(findGo()!),
    reference: (await buildReference())!,
    server: serverCommand('quorate', checkout),
    ctl: join(checkout, 'apps/quorate/bin/quoratectl.mjs'),
  };
}

export async function listJobs(suite: Suite, path: string): Promise<Job[]> {
  const program = await buildPackage(findGo()!, suite, path);
  const { stdout } = await promisify(execFile)(program, ['-test.list=.']);
  return (stdout.match(/^(Test|Example)\w*$/gm) ?? [])
    .flatMap((test) => suite.split?.[test]?.map((subtest) => `${test}/${subtest}`) ?? [test])
    .map((test) => ({ suite: suite.name, package: path, program, test }));
}

export function nameOf(job: Job): string {
  return `${job.package}:${job.test}`;
}

/** The results in a folder: for each test its output, and beside that whether it reached us. */
export class Results {
  readonly #folder: string;

  constructor(folder: string) {
    this.#folder = folder;
  }

  logOf(job: Job): string {
    return join(this.#folder, job.package, `${job.test.replaceAll('/', '-')}.log`);
  }

  /** Judges the last run by today's list. @returns null if the test has not run */
  verdictOf(job: Job): Verdict | null {
    const log = this.logOf(job);
    if (!existsSync(`${log}.json`)) return null;
    const run: Run = {
      ...JSON.parse(readFileSync(`${log}.json`, 'utf8')),
      output: readFileSync(log, 'utf8'),
    };
    return judge(job.test, run, listedIn(job.package));
  }

  async run(programs: Programs, job: Job): Promise<Verdict> {
    const listed = listedIn(job.package);
    const limitSec = listed.includes(job.test) ? EXPECTED_TIME_LIMIT_SEC : TIME_LIMIT_SEC;
    const { output, ...ending } = await runInSandbox(programs, job, limitSec, join(this.#folder, 'reports'));
    const log = this.logOf(job);
    mkdirSync(dirname(log), { recursive: true });
    writeFileSync(log, output);
    writeFileSync(`${log}.json`, JSON.stringify(ending));
    return judge(job.test, { output, ...ending }, listed);
  }
}

function listedIn(path: string): string[] {
  return EXPECTED.flatMap(({ tests }) => tests)
    .filter((name) => name.startsWith(`${path}:`))
    .map((name) => name.slice(path.length + 1));
}

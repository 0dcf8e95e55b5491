/** `pnpm etcd-suites`: runs etcd's own tests against our executable. */
import { join, resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { WORK_FOLDER } from './build.ts';
import { findPrograms, listJobs, missingRequirement, nameOf, Results } from './runner.ts';
import type { Job } from './sandbox.ts';
import { SUITES } from './suites.ts';
import { isFine, OUTCOMES, type Verdict } from './verdict.ts';

const USAGE = `pnpm etcd-suites [SUITE...] [OPTIONS]

Suites: ${SUITES.map(({ name }) => name).join(', ')}. The default is all of them.
  --run PATTERN      only the tests whose PACKAGE:NAME matches this regular expression
  --jobs N           tests at a time, 2 by default
  --resume           only the tests that have no result yet
  --failed           only the tests whose last result was not the expected one
  --report           run nothing, and count the last results
  --checkout FOLDER  test the programs of another built checkout`;

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    run: { type: 'string', default: '' },
    jobs: { type: 'string', default: '2' },
    resume: { type: 'boolean' },
    failed: { type: 'boolean' },
    report: { type: 'boolean' },
    checkout: { type: 'string', default: join(import.meta.dirname, '../..') },
    help: { type: 'boolean' },
  },
});

function refuse(message: string): never {
  console.error(message);
  process.exit(2);
}

if (options.help) {
  console.log(USAGE);
  process.exit(0);
}
const isKnown = (word: string): boolean => SUITES.some(({ name }) => name === word);
if (!positionals.every(isKnown) || !/^[1-9]\d?$/.test(options.jobs)) refuse(USAGE);
const missing = missingRequirement();
if (missing !== null) refuse(`etcd's suites need ${missing}.`);

const suites = SUITES.filter(({ name }) => positionals.length === 0 || positionals.includes(name));
const pattern = new RegExp(options.run);
const results = new Results(join(WORK_FOLDER, 'results'));
const programs = await findPrograms(resolve(options.checkout));
const jobs: Job[] = [];
for (const suite of suites)
  for (const path of suite.packages)
    jobs.push(...(await listJobs(suite, path)).filter((job) => pattern.test(nameOf(job))));
if (jobs.length === 0) refuse(`No test matches ${options.run}.`);

function isDue(job: Job): boolean {
  if (options.report) return false;
  if (!options.resume && !options.failed) return true;
  const last = results.verdictOf(job);
  return (last === null ? options.resume : options.failed && !isFine(last)) ?? false;
}

function describe(job: Job, verdict: Verdict): string {
  const details = isFine(verdict) ? [] : [...verdict.details, results.logOf(job)];
  return [`${verdict.outcome}: ${nameOf(job)}`, ...details].join('\n    ');
}

const queue = jobs.values();
await Promise.all(
  Array.from({ length: Number(options.jobs) }, async () => {
    for (const job of queue) if (isDue(job)) console.log(describe(job, await results.run(programs, job)));
  }),
);

const counts: Record<string, Record<string, number>> = {};
console.log();
for (const job of jobs) {
  const verdict = results.verdictOf(job);
  counts[job.suite] ??= Object.fromEntries([...OUTCOMES, 'not run'].map((outcome) => [outcome, 0]));
  counts[job.suite]![verdict?.outcome ?? 'not run']!++;
  if (verdict === null || !isFine(verdict)) process.exitCode = 1;
  if (verdict !== null && !isFine(verdict)) console.log(describe(job, verdict));
}
console.table(counts);

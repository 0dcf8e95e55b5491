/** A few of etcd's own tests from each suite, and proof that its validator sees faults in our server. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { WORK_FOLDER } from './build.ts';
import { findPrograms, listJobs, missingRequirement, Results } from './runner.ts';
import type { Job } from './sandbox.ts';
import { SUITES } from './suites.ts';

const top = join(import.meta.dirname, '../..');

const SELECTION = [
  'robustness:TestRobustnessRegression/Issue14370',
  'robustness:TestRobustnessRegression/Issue13766',
  'e2e:TestCtlV3AuthCertCN',
  'e2e:TestCtlV3Elect',
  'e2e:TestCtlV3MakeMirror',
  'e2e:TestCtlV3Snapshot',
  'common:TestKVPut',
  'integration:TestV3TxnRevision',
  'integration:TestV3LeaseExpire',
  'integration:TestTLSClusterOf3',
  'integration:TestNetworkPartition5MembersLeaderInMinority',
];

async function findJob(name: string): Promise<Job> {
  const [path, test] = name.split(':') as [string, string];
  const jobs = await listJobs(SUITES.find(({ packages }) => packages.includes(path))!, path);
  return jobs.find((job) => job.test === test) ?? expect.fail(`etcd has no test ${name}`);
}

describe.skipIf(missingRequirement() !== null)("etcd's own tests", () => {
  test.each(SELECTION)('%s', async (name) => {
    const results = new Results(join(WORK_FOLDER, 'selection'));
    const job = await findJob(name);
    const verdict = await results.run(await findPrograms(top), job);
    expect(verdict, results.logOf(job)).toEqual({ outcome: 'passed', details: [] });
  });

  test('the validator finds a lost event and a wrong read of the past in a linearizable history', async () => {
    const programs = await findPrograms(top);
    const leading = [
      '--conditions=@quorate/source',
      `--import=${join(import.meta.dirname, 'planted-faults.ts')}`,
      join(top, 'apps/quorate/src/main.ts'),
    ];
    const results = new Results(join(WORK_FOLDER, 'planted'));
    const job = await findJob('robustness:TestRobustnessRegression/Issue15220');
    const verdict = await results.run({ ...programs, server: { ...programs.server, leading } }, job);
    expect(verdict.outcome).toBe('FAILED');
    expect(
      readFileSync(results.logOf(job), 'utf8').match(/(Linearization|\w+ validation) (success|failed)/g),
    ).toEqual(['Linearization success', 'Watch validation failed', 'Serializable validation failed']);
  });
});

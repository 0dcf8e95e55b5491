/**
 * The rows of the fault catalogue that concern a cluster, on real processes. The scripts are `cases.ts`.
 *
 * CASE_SERVER=etcd runs them against etcd, to validate the scripts' expectations. Cases whose faults
 * `nemesis.long.test.ts` already injects are skipped unless CASES=all.
 */
import { afterAll, describe, expect, it } from 'vitest';
import type { ServerKind } from '../process/server-process.ts';
import { CASES, caseSkipReason, caseVerdict, cleanUp } from './cases.ts';

const kind = (process.env.CASE_SERVER ?? 'quorate') as ServerKind;
const seed = process.env.QUORATE_SEED ?? '1';

describe(`cluster cases on ${kind}, seed ${seed}`, () => {
  afterAll(cleanUp);

  const all = process.env.CASES === 'all' || kind === 'etcd';
  for (const row of CASES.filter(({ inNemesis }) => all || inNemesis !== true)) {
    const reason = caseSkipReason(row, kind);
    if (reason !== null) console.warn(`SKIPPED: case ${row.number}: ${reason}`);
    it.skipIf(reason !== null)(`case-${String(row.number).padStart(2, '0')} ${row.holds}`, async () => {
      // This also throws if the workload made no progress.
      const { violations } = await caseVerdict(row, kind, seed);
      expect(violations).toEqual([]);
    });
  }
});

/**
 * Tests real processes under faults. Each run has its own cluster and plan.
 *
 * QUORATE_SEED=... repeats the plans. Insufficient coverage fails the test, with minimums that allow for a
 * busy machine. NEMESIS_CALIBRATE=1 adds runs against etcd, to show that the harness causes no violations
 * itself and that the checkers detect real bugs.
 */
import { spawnSync } from 'node:child_process';
import { rmSync } from 'node:fs';
import { dirname } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { findEtcd } from '../process/find.ts';
import { describeReport, summary } from './report.ts';
import { type NemesisReport, runNemesis } from './run.ts';

const scale = Number(process.env.QUORATE_TEST_SCALE ?? 1);
const seed = process.env.QUORATE_SEED ?? '1';
const calibrates = process.env.NEMESIS_CALIBRATE === '1';
const hasEtcd = calibrates && findEtcd() !== null;
/** Debian's etcd release has a known bug that the checkers must detect. */
const hasBug =
  calibrates && /etcd Version: 3\.4\.23/.test(spawnSync('etcd', ['--version']).stdout?.toString() ?? '');
if (calibrates && !hasEtcd)
  console.warn('SKIPPED: etcd is not installed, so the harness was not calibrated on it');

/** How often a run goes through its kinds of faults. */
const ROUNDS = Math.ceil(3 * scale);
/** Fixed sets of faults, so that every kind is covered regardless of the seed and the scale. */
const THEMES: Readonly<Record<string, readonly string[]>> = {
  kills: ['kill-leader', 'kill-follower', 'kill-all', 'force-snapshot'],
  pauses: ['pause-leader-1x', 'pause-leader-3x', 'pause-leader-10x', 'pause-follower-3x'],
  partitions: [
    'partition-leader',
    'partition-minority-with-leader',
    'leader-deaf',
    'leader-mute',
    'majority-ring',
  ],
  changes: ['replace-member', 'move-leader', 'kill-leader', 'compact'],
  copies: ['copy-hot', 'copy-cold'],
};
/** The gate has one short round: kills, pauses and partitions, on members with connection threads. */
const IS_SHORT = scale < 1;
/** The number of runs whose faults the seed draws, for each size of cluster. */
const DRAWN_RUNS = Math.floor(2 * scale);

const reports: NemesisReport[] = [];

async function green(options: Parameters<typeof runNemesis>[0]): Promise<void> {
  const report = await runNemesis(options);
  reports.push(report);
  console.log(describeReport(report));
  expect(report.violations).toEqual([]);
  expect(report.shortfalls).toEqual([]);
}

describe(`nemesis, seed ${seed}`, () => {
  afterAll(() => console.log(summary(reports)));

  it.skipIf(IS_SHORT).each(Object.entries(THEMES))('case-72 three members: %s', (theme, faults) =>
    green({ kind: 'quorate', size: 3, faultCount: ROUNDS * faults.length, seed: `${seed}/${theme}`, faults }),
  );
  it('case-72 connection threads answer no stale get while their leader is cut off', () =>
    green({
      kind: 'quorate',
      size: 3,
      flags: ['--transport-threads=2'],
      faultCount: ROUNDS * 3,
      seed: `${seed}/threads`,
      faults: ['partition-leader', 'pause-leader-3x', 'kill-leader'],
    }));
  it.skipIf(IS_SHORT)('case-72 five members', () =>
    green({
      kind: 'quorate',
      size: 5,
      faultCount: ROUNDS * 3,
      seed: `${seed}/five`,
      faults: ['kill-leader', 'partition-minority-with-leader', 'majority-ring'],
    }),
  );
  for (let run = 0; run < DRAWN_RUNS; run++) {
    const flags = [`--transport-threads=${run % 2 === 0 ? 2 : 0}`];
    it.each([3, 5])(`case-72 %i members, faults drawn by the seed, run ${run}`, (size) =>
      green({ kind: 'quorate', size, flags, faultCount: 10, seed: `${seed}/${size}/${run}` }),
    );
  }

  it.skipIf(IS_SHORT)('saw enough in all', () => {
    const sum = (of: (report: NemesisReport) => number) =>
      reports.reduce((total, report) => total + of(report), 0);
    expect(sum((report) => report.kills)).toBeGreaterThanOrEqual(4 * ROUNDS);
    expect(sum((report) => report.leaderChanges)).toBeGreaterThanOrEqual(4 * ROUNDS);
  });

  it.skipIf(!hasEtcd)('calibration: the real etcd passes by the same rules', () =>
    green({ kind: 'etcd', size: 3, faultCount: 8, seed: `${seed}/etcd`, faults: THEMES.kills! }),
  );

  // etcd 3.4.23 sends progress to watches that have not caught up (its issue 15220, fixed in 3.4.25). A
  // client that resumes from there misses events, which the checkers must detect.
  it.skipIf(!hasBug)(
    'calibration: progress before its events is noticed on an etcd that has this bug',
    async () => {
      for (let attempt = 0; attempt < 5; attempt++) {
        const report = await runNemesis({
          kind: 'etcd-3.4',
          size: 3,
          faultCount: 6,
          seed: `${seed}/progress/${attempt}`,
          faults: ['kill-follower', 'kill-all', 'partition-follower'],
          askProgress: true,
        });
        if (report.kept !== null) rmSync(dirname(report.kept), { recursive: true, force: true });
        if (report.violations.some(({ rule }) => rule === 'bookmarkable')) return;
      }
      expect.fail('five runs did not notice it');
    },
  );
});

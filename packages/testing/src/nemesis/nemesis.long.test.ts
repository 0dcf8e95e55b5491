/**
 * Tests real processes under faults. At scale 1 this takes seven minutes, split into runs that each
 * have their own cluster and plan.
 *
 * NEMESIS_SEED=... repeats the plans. Insufficient coverage fails the test, with minimums that allow for a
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
const seed = process.env.NEMESIS_SEED ?? String(Math.floor(Math.random() * 2 ** 31));
const calibrates = process.env.NEMESIS_CALIBRATE === '1';
const hasEtcd = calibrates && findEtcd() !== null;
/** Debian's etcd release has a known bug that the checkers must detect. */
const hasBug =
  calibrates && /etcd Version: 3\.4\.23/.test(spawnSync('etcd', ['--version']).stdout?.toString() ?? '');
if (calibrates && !hasEtcd)
  console.warn('SKIPPED: etcd is not installed, so the harness was not calibrated on it');

/** Length of a run; more scale means more runs, not longer ones. */
const RUN_SEC = 40;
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
};
const RUNS = {
  three: Math.max(Object.keys(THEMES).length, Math.round(5 * scale)),
  five: Math.max(1, Math.round(2 * scale)),
};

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

  const themes = Object.keys(THEMES);
  for (let run = 0; run < RUNS.three; run++) {
    const theme = themes[run];
    const flags = run % 5 === 4 ? ['--transport-threads=2'] : [];
    it(`case-72 three members, run ${run}: ${[theme ?? 'drawn by the seed', ...flags].join(' ')}`, () =>
      green({
        kind: 'quorate',
        size: 3,
        flags,
        seconds: RUN_SEC,
        seed: `${seed}/3/${run}`,
        ...(theme === undefined ? {} : { faults: THEMES[theme]! }),
      }));
  }
  it('case-72 connection threads answer no stale get while their leader is cut off', () =>
    green({
      kind: 'quorate',
      size: 3,
      flags: ['--transport-threads=2'],
      seconds: RUN_SEC / 2,
      seed: `${seed}/threads`,
      faults: ['partition-leader', 'pause-leader-3x', 'kill-leader'],
    }));
  for (let run = 0; run < RUNS.five; run++) {
    it(`case-72 five members, run ${run}`, () =>
      green({ kind: 'quorate', size: 5, seconds: RUN_SEC, seed: `${seed}/5/${run}` }));
  }

  it('saw enough in all', () => {
    const sum = (of: (report: NemesisReport) => number) =>
      reports.reduce((total, report) => total + of(report), 0);
    const minutes = sum((report) => report.options.seconds) / 60;
    expect(sum((report) => report.kills)).toBeGreaterThanOrEqual(minutes);
    expect(sum((report) => report.leaderChanges)).toBeGreaterThanOrEqual(minutes);
    expect(sum((report) => report.ok)).toBeGreaterThanOrEqual(300 * minutes);
  });

  it.skipIf(!hasEtcd)('calibration: the real etcd passes by the same rules', () =>
    green({ kind: 'etcd', size: 3, seconds: 30, seed: `${seed}/etcd`, faults: THEMES.kills! }),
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
          seconds: 20,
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

/** Runs hundreds of simulated clusters, and asserts minimum event counts to ensure coverage. */
import { expect, test } from 'vitest';
import { runCampaign } from './campaign.ts';
import { drawPlan, FAULT_KINDS } from './plan.ts';
import { runPlan } from './simulation.ts';

const scale = Number(process.env.QUORATE_TEST_SCALE ?? 1);
const LIFETIMES = Math.ceil(300 * scale);
// Fixed, so that CI is reproducible. Use `QUORATE_SEED=...` or `pnpm server-sim` for other seeds.
const base = process.env.QUORATE_SEED ?? 'ci';

/** Minimum counts per 300 runs, about half of the actual ones. */
const MINIMA: Readonly<Record<string, number>> = {
  'leader changes': 350,
  'client calls acknowledged': 40_000,
  revisions: 15_000,
  crashes: 300,
  'unsynced writes lost or torn': 8,
  'ended by a disk error': 16,
  'snapshots installed': 80,
  'snapshots broken': 120,
  'chunks damaged': 35,
  'learners added': 35,
  'learners promoted': 35,
  'members removed': 35,
  'leases expired': 2_500,
  'watches resumed': 5_000,
  'watches compacted': 18,
  'messages lost': 2_000,
  'messages repeated': 2_000,
  ...Object.fromEntries(FAULT_KINDS.map((kind) => [`fault ${kind}`, 20])),
};

test(`${LIFETIMES} lifetimes of clusters of 1, 3 and 5 members (QUORATE_SEED=${base})`, async () => {
  const seeds = (function* () {
    for (let number = 0; number < LIFETIMES; number++) yield `${base}/${number}`;
  })();
  const { failures, counts, runs, events, virtualMs } = await runCampaign({ seeds });
  expect(failures.map(({ report }) => report).join('\n')).toBe('');
  expect(runs).toBe(LIFETIMES);
  const tooRare = Object.entries(MINIMA).filter(
    ([what, least]) => (counts[what] ?? 0) < Math.floor((least * LIFETIMES) / 300),
  );
  expect(tooRare.map(([what, least]) => `${what}: ${counts[what] ?? 0} of ${least}`)).toEqual([]);
  console.log(
    `${runs} lifetimes, ${events} events, ${Math.round(virtualMs / 1000)} s: ${JSON.stringify(counts)}`,
  );
});

// A busy cluster gets there within days, and each clock after 25 or 50 days.
test.each([31, 32])('lifetimes in which the log index and the clocks pass 2^%i', async (bits) => {
  // The term stays lower, since a member that joins refuses one that is 2^32 ahead.
  const age = { index: 2 ** bits - 40, term: 2 ** 31 - 2, clockMs: 2 ** bits - 4_000 };
  let installed = 0;
  for (let number = 0; number < Math.ceil(15 * scale); number++) {
    const seed = `${base}/aged ${bits}/${number}`;
    const { violation, counts } = await runPlan({ ...drawPlan(seed), age });
    expect(violation, seed).toBeNull();
    installed += counts['snapshots installed'] ?? 0;
  }
  if (scale >= 1) expect(installed).toBeGreaterThan(0);
});

/**
 * Runs simulated clusters whose clients keep running into quotas. A refused write must have had no effect.
 */
import { expect, test } from 'vitest';
import { drawPlan } from './plan.ts';
import { runPlan } from './simulation.ts';

const scale = Number(process.env.QUORATE_TEST_SCALE ?? 1);
const LIFETIMES = Math.ceil(24 * scale);
const base = process.env.QUORATE_SEED ?? 'ci';

test(`${LIFETIMES} lifetimes with quotas (QUORATE_SEED=${base})`, async () => {
  const totals = { 'quotas changed': 0, 'writes beyond a quota': 0, crashes: 0, 'snapshots installed': 0 };
  for (let number = 0; number < LIFETIMES; number++) {
    const seed = `${base}/quotas/${number}`;
    const { violation, counts } = await runPlan({ ...drawPlan(seed), hasQuotas: true });
    expect(violation, seed).toBeNull();
    for (const what of Object.keys(totals)) totals[what] += counts[what] ?? 0;
  }
  console.log(JSON.stringify(totals));
  if (scale >= 1) expect(Math.min(...Object.values(totals))).toBeGreaterThan(0);
});

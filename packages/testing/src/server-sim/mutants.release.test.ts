/** Tests that every server mutant is detected, and that the correct server passes the same run. */
import { afterAll, describe, expect, test } from 'vitest';
import { catchMutant } from '../raft-sim/campaign.ts';
import { SERVER_MUTANTS } from './mutants.ts';
import { drawPlan } from './plan.ts';
import { runPlan } from './simulation.ts';

const base = process.env.SIM_SEED ?? 'mutants';
/** The hardest server mutant needs about 20 runs. */
const LIFETIMES = 120;

const killed: string[] = [];

describe(`mutants of the server (SIM_SEED=${base})`, () => {
  test.each(SERVER_MUTANTS)('$name: $breaks', async ({ name, caughtBy, adjustPlan }) => {
    if ('raft' in caughtBy) {
      const seed = catchMutant(caughtBy.raft);
      expect(seed).not.toBeNull();
      killed.push(`${name}: by the Raft simulator, seed ${seed}`);
      return;
    }
    for (let number = 0; number < LIFETIMES; number++) {
      const drawn = drawPlan(`${base}/${number}`);
      const plan = adjustPlan?.(drawn) ?? drawn;
      const { violation } = await runPlan(plan, { mutations: caughtBy.server });
      if (violation === null) continue;
      expect((await runPlan(plan)).violation).toBeNull();
      killed.push(`${name}: by "${violation.invariant}", lifetime ${number}`);
      return;
    }
    expect.fail(`lives through ${LIFETIMES} lifetimes`);
  });

  afterAll(() => {
    console.log(`${killed.join('\n')}\n${killed.length}/${SERVER_MUTANTS.length} mutants caught`);
  });

  test('there are 26 of them', () => {
    expect(SERVER_MUTANTS).toHaveLength(26);
  });
});

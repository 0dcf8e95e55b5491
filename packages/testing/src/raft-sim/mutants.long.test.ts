/** Tests that the simulator detects every mutant of the Raft core. */
import { MUTANTS } from '@quorate/raft/testing';
import { describe, expect, it } from 'vitest';
import { runCampaign } from './campaign.ts';
import { drawSchedule } from './schedule.ts';
import { runSchedule } from './simulation.ts';

const seeds = Array.from({ length: 2000 }, (_, number) => `mutants/${number}`);

describe('every deliberately broken core is caught', () => {
  it('they are at least 12 kinds', () => {
    expect(MUTANTS.length).toBeGreaterThanOrEqual(12);
  });

  it.each(MUTANTS)('$name: $breaks', { timeout: 300_000 }, ({ name, rules }) => {
    // Fixed seeds make detection reproducible. The hardest mutant needs about 1,800 of them.
    const { failures, runs } = runCampaign({ seeds, rules });
    expect(failures.length, `${name} survived ${runs} schedules`).toBe(1);
    const seed = failures[0]?.seed ?? '';
    // The same schedule passes with sound rules, so it is the mutation that was caught.
    expect(runSchedule(drawSchedule(seed)).violation).toBeNull();
  });
});

/** Tests that the simulator detects every mutant of the Raft core. */
import { MUTANTS } from '@quorate/raft/testing';
import { describe, expect, it } from 'vitest';
import { catchMutant } from './campaign.ts';
import { drawSchedule } from './schedule.ts';
import { runSchedule } from './simulation.ts';

describe('every deliberately broken core is caught', () => {
  it('they are at least 12 kinds', () => {
    expect(MUTANTS.length).toBeGreaterThanOrEqual(12);
  });

  it.each(MUTANTS)('$name: $breaks', ({ name, rules }) => {
    const seed = catchMutant(rules);
    if (seed === null) expect.fail(`${name} survived every schedule`);
    // The same schedule passes with sound rules, so it is the mutation that was caught.
    expect(runSchedule(drawSchedule(seed)).violation).toBeNull();
  });
});

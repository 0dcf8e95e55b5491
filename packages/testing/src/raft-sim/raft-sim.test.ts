/**
 * Tests that the simulator is deterministic, detects bugs, and passes a correct core on a few schedules.
 * Larger runs are in `raft-sim.sim.test.ts` and `pnpm sim`, and mutants in `mutants.release.test.ts`.
 */
import { MUTANTS } from '@quorate/raft/testing';
import { describe, expect, it } from 'vitest';
import { runCampaign } from './campaign.ts';
import { drawSchedule } from './schedule.ts';
import { shrinkSchedule } from './shrink.ts';
import { runSchedule } from './simulation.ts';

// Fixed, so that CI is reproducible. Use `QUORATE_SEED=...` or `pnpm sim` for other seeds.
const base = process.env.QUORATE_SEED ?? 'ci';

function* seeds(from: string, count: number): Generator<string> {
  for (let number = 0; number < count; number++) yield `${from}/${number}`;
}

describe('simulated clusters', () => {
  it(`sound cores pass (QUORATE_SEED=${base})`, () => {
    const { failures } = runCampaign({ seeds: seeds(base, 30) });
    expect(failures.map(({ report }) => report).join('\n')).toBe('');
  });

  it('the same seed gives the same run, to the last event', () => {
    for (const seed of seeds('determinism', 15)) {
      const first = runSchedule(drawSchedule(seed));
      const second = runSchedule(drawSchedule(seed));
      expect(second).toEqual(first);
      expect(first.events).toBeGreaterThan(100);
    }
  });

  it('another seed gives another run', () => {
    const traces = [...seeds('variety', 15)].map((seed) => runSchedule(drawSchedule(seed)).traceHash);
    expect(new Set(traces).size).toBe(15);
  });
});

describe('a disk that takes a torn write for a whole one', () => {
  it('is caught, and the same schedule passes with a disk that does not', () => {
    const torn = { trustsTornWrites: true };
    const caught = [...seeds('mutants', 200)].find(
      (seed) => runSchedule(drawSchedule(seed), torn).violation !== null,
    );
    expect(caught).toBeDefined();
    expect(runSchedule(drawSchedule(caught!)).violation).toBeNull();
  });
});

describe('shrinking', () => {
  it('keeps the violation and drops what it does not need', () => {
    const broken = MUTANTS.find(({ name }) => name === 'skips the log check in votes');
    if (broken === undefined) throw new Error('no such mutant');
    const options = { rules: broken.rules };
    const seed = [...seeds('mutants', 200)].find(
      (each) => runSchedule(drawSchedule(each), options).violation !== null,
    );
    const schedule = drawSchedule(seed ?? '');
    const invariant = runSchedule(schedule, options).violation?.invariant;
    const small = shrinkSchedule(
      schedule,
      (each) => runSchedule(each, options).violation?.invariant === invariant,
    );
    expect(runSchedule(small, options).violation?.invariant).toBe(invariant);
    expect(small.actions.length).toBeLessThan(schedule.actions.length / 4);
  });

  it('a failure names its seed and prints the schedule that is left, one line for each action', () => {
    const { rules } = MUTANTS.find(({ name }) => name === 'skips the log check in votes')!;
    const { failures } = runCampaign({ seeds: seeds('mutants', 200), rules });
    const { seed, report } = failures[0]!;
    expect(report).toContain(`seed ${seed}: `);
    const [, from, to] = /shrunk from (\d+) to (\d+) actions: \S/.exec(report) ?? [];
    expect(Number(to)).toBeLessThan(Number(from));
    expect(report.match(/^ +\d+ ms {2}\{"kind":/gm)).toHaveLength(Number(to));
    expect(report).toContain('last events:');
  });
});

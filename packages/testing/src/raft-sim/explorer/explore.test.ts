/** The beginning of every scenario, and the mutants. `explore.sim.test.ts` goes to the end. */
import { MUTANTS } from '@quorate/raft/testing';
import { describe, expect, it } from 'vitest';
import { loadCore } from './checkpoint.ts';
import { explore } from './explore.ts';
import { SCENARIOS } from './scenarios.ts';

const MAX_STATES = 1000 * Number(process.env.QUORATE_TEST_SCALE ?? 1);
const core = await loadCore();

/** Where each mutant shows, or null if the explorer cannot see it. */
const SHOWN_BY: Record<string, keyof typeof SCENARIOS | null> = {
  'commits an old term by counting': 'figure 3.7',
  'votes twice in a term': 'rival candidates',
  'forgets to persist the vote': 'rival candidates',
  'skips the log check in votes': 'divergent logs',
  'accepts appends without the matching check': 'divergent logs',
  'a late append undoes newer entries': 'a repeated append',
  'an old snapshot takes the log back': 'a late snapshot',
  'follower commits beyond what it shares with the leader': 'figure 3.7',
  'follower commits early what is not on its disk': 'a write and a read',
  'reads ignore what followers have committed early': 'a write and a read',
  'acknowledges before persisting': 'a write and a read',
  'leader counts its own log before it is durable': 'a write and a read',
  'serves reads without a quorum round': 'a deposed leader',
  'reuses a read round': 'a deposed leader',
  'serves reads before committing in its term': 'an election after an early commit',
  'applies a configuration at append': 'one removal after another',
  'several configuration changes at once': 'two removals',
  // It checks no liveness, and has no leases, joint configurations or state machine behind a snapshot.
  'leader ignores a higher term': null,
  'forgets the silence it owes to a leader': null,
  'holds a lease through a transfer': null,
  'ignores the outgoing majority when committing': null,
  'ignores the outgoing majority when electing': null,
  'a change from before a snapshot changes its configuration': null,
};

describe('the explorer', () => {
  it.each(Object.entries(SCENARIOS))('finds nothing wrong at the beginning of: %s', (_, scenario) => {
    expect(explore(core, scenario, MAX_STATES).violation).toBeNull();
  });

  it.each(MUTANTS.filter(({ name }) => SHOWN_BY[name] !== null))(
    'finds the mutant $name',
    ({ name, rules }) => {
      expect(explore(core, SCENARIOS[SHOWN_BY[name]!], 50_000, rules).violation).toMatch(
        /^(Violation|InvariantError)/,
      );
    },
  );
});

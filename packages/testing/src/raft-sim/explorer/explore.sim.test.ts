/** Explores every scenario to its end, and then without each of the rules that no mutant covers. */
import { describe, expect, it } from 'vitest';
import { type Edit, loadCore } from './checkpoint.ts';
import { explore } from './explore.ts';
import { SCENARIOS } from './scenarios.ts';

const scale = Number(process.env.QUORATE_TEST_SCALE ?? 1);
const core = await loadCore();

describe.each(Object.entries(SCENARIOS))('%s', (_, scenario) => {
  it('holds in every state', () => {
    const { violation, isComplete } = explore(core, scenario, 250_000 * scale);
    expect(violation).toBeNull();
    if (scale >= 1) expect(isComplete).toBe(true);
  });

  it('holds in the nearest states with one more crash and one more copy', () => {
    const actions = `${scenario.actions}, crash 1 2 3, copy`;
    expect(explore(core, { ...scenario, actions }, 10_000 * scale).violation).toBeNull();
  });
});

/** Each mistake, the scenario that shows it, and the piece of raft's source to replace for it. */
const MISTAKES: readonly [string, keyof typeof SCENARIOS, ...Edit][] = [
  [
    'announcing what the leader has not synced',
    'a write and a read',
    'raft.tracker.matched(raft.id)',
    'log.lastIndex',
  ],
  ['announcing to a follower that makes no quorum', 'a fourth voter', ' && raft.isQuorumWith(to)', ''],
  [
    'announcing during a change of members',
    'a follower is removed',
    ' && raft.pendingConfIndex <= log.applied',
    '',
  ],
  ['announcing entries of older terms', 'figure 3.7 with both followers', 'isSteady && ', ''],
  ['settling a read without the followers', 'a write and a read', 'round <= settledRound(raft)', 'true'],
  [
    'ignoring what a heartbeat response reports',
    'a write and a read',
    'message.index > progress.match',
    'false',
  ],
  [
    'trusting a report of another term',
    'entries replaced during their sync',
    'message.logTerm === raft.term && ',
    '',
  ],
  [
    'reporting the commit index instead of the disk',
    'a crash after an early commit',
    '? raft.log.persisted',
    '? Math.min(raft.log.committed, raft.log.persisted)',
  ],
  ['letting each peer confirm the leader', 'a deposed leader', 'raft.isQuorumWith(from)', 'from !== raft.id'],
  [
    'a read index for a peer before the first commit',
    'a write during an election',
    'raft.hasCommittedInTerm && confirmsItself',
    'confirmsItself',
  ],
  [
    'a read index for a peer without the announcements',
    'a write and a read',
    '? commitBound(raft)',
    '? raft.log.committed',
  ],
  ['reusing the ids of reads after a restart', 'an answer from before a restart', 'this.#prefix | ', ''],
  [
    'learning a commit index for another entry',
    'a stale log in an election',
    'log.termOrUnknown(commit) !== commitTerm',
    'commit > log.lastIndex',
  ],
  [
    'counting the sync of replaced entries',
    'entries replaced during their sync',
    'Number.isFinite(cut)',
    'false',
  ],
  [
    'dropping entries for a second snapshot',
    'two snapshots',
    'log.termOrUnknown(index) === term',
    '!log.incomingSnapshot && $&',
  ],
];

it.each(MISTAKES)('the explorer finds the mistake of %s', async (_, name, ...edit) => {
  const { violation } = explore(await loadCore(edit), SCENARIOS[name], 250_000);
  expect(violation).toMatch(/^Violation/);
});

/** Each case gives a number of ticks and the sample of each, and lists all verdicts. */
import { expect, test } from 'vitest';
import { assess, type FollowerSample, HEALTHY, type Sample } from './health.ts';
import { chooseSuccessor } from './successor.ts';

const ELECTION_TICKS = 10;

type Change = Partial<FollowerSample>;

/** Members 2, 3 and so on. The higher the id, the longer it has been connected. */
function followers(...changes: Change[]): FollowerSample[] {
  return changes.map((change, at) => ({
    id: BigInt(at + 2),
    isVoter: true,
    connectedSinceMs: 100 - at,
    hasLog: true,
    hasStore: false,
    match: 20_000,
    isActive: true,
    wasUnreachable: false,
    hasGivenWay: false,
    ...change,
  }));
}

const IDLE: Sample = {
  isLeader: true,
  hasAppliedTerm: true,
  isTransferring: false,
  lastIndex: 20_000,
  committedIndex: 20_000,
  appliedIndex: 20_000,
  awaitedSync: null,
  blockedIndex: null,
  writer: null,
  followers: followers({}, {}),
};

function play(sampleAt: (tick: number) => Partial<Sample>, ticks: number) {
  const lines: string[] = [];
  let health = HEALTHY;
  for (let tick = 0; tick <= ticks; tick++) {
    const next = assess(health, { ...IDLE, ...sampleAt(tick) }, ELECTION_TICKS);
    health = next.health;
    for (const { action, fault, to = '' } of next.verdicts)
      lines.push(`${tick} ${fault}: ${action} ${to}`.trim());
  }
  return { lines, health };
}

const FOLLOWING = { isLeader: false, followers: [] };
const LAGS = { hasLog: false };
const DROPS = { wasUnreachable: true };
const UNCOMMITTED = { lastIndex: 20_001 };

test.each<[string, number, (tick: number) => Partial<Sample>, string[]]>([
  ['an idle leader is healthy', 250, () => ({}), []],
  [
    'syncs that end within an election timeout are',
    250,
    (tick) => ({ awaitedSync: Math.floor(tick / 10) }),
    [],
  ],
  [
    'a sync hangs, and the first transfer fails',
    25,
    () => ({ awaitedSync: 1 }),
    ['10 log-stalled: hand-over 3', '21 log-stalled: hand-over 3'],
  ],
  [
    'a sync hangs, and a follower lags',
    15,
    () => ({ awaitedSync: 1, followers: followers({}, LAGS) }),
    ['10 log-stalled: hand-over 2'],
  ],
  [
    'a sync hangs, and the followers were slow for three ticks',
    30,
    (tick) => ({ awaitedSync: 1, ...UNCOMMITTED, committedIndex: tick <= 3 ? 20_000 : 20_001 }),
    ['25 log-stalled: hand-over 3'],
  ],
  [
    'a sync hangs, and so do the followers',
    250,
    () => ({ awaitedSync: 1, ...UNCOMMITTED }),
    ['100 log-hung: warn', '200 log-hung: warn'],
  ],
  ["a follower's sync hangs", 150, () => ({ ...FOLLOWING, awaitedSync: 1 }), ['100 log-hung: warn']],
  ["a follower's store hangs", 150, () => ({ ...FOLLOWING, blockedIndex: 7 }), ['100 store-hung: warn']],
  ['a store is slow, but goes on', 250, (tick) => ({ blockedIndex: Math.floor(tick / 90) }), []],
  [
    'the store hangs, and two voters answer the probe',
    150,
    (tick) => ({
      blockedIndex: 7,
      isTransferring: tick === 103,
      followers: followers({ hasStore: tick === 102 }, { hasStore: tick === 103 }),
    }),
    ['100 store-hung: warn', '100 store-hung: probe', '102 store-hung: hand-over 2'],
  ],
  [
    'the store recovers before the answer',
    150,
    (tick) => ({
      blockedIndex: tick <= 101 ? 7 : null,
      followers: followers({ hasStore: tick === 102 }, {}),
    }),
    ['100 store-hung: warn', '100 store-hung: probe'],
  ],
  [
    'applying stays behind while a follower takes writes',
    40,
    () => ({ appliedIndex: 0, writer: 2n }),
    ['29 store-behind: hand-over 2'],
  ],
  ['applying stays behind, and nobody takes writes', 250, () => ({ appliedIndex: 0 }), []],
  ['the backlog shrinks', 250, (tick) => ({ appliedIndex: tick, writer: 2n }), []],
  [
    'only a learner takes writes',
    250,
    () => ({ appliedIndex: 0, writer: 2n, followers: followers({ isVoter: false }, {}) }),
    [],
  ],
  [
    'entries reach nobody',
    40,
    (tick) => ({ ...UNCOMMITTED, followers: tick === 1 ? followers(DROPS, DROPS) : followers({}, {}) }),
    ['30 cut-off: fall-silent'],
  ],
  ['entries reach one of two', 250, () => ({ ...UNCOMMITTED, followers: followers(DROPS, {}) }), []],
  [
    'entries reach nobody, and the others could not elect',
    250,
    () => ({ ...UNCOMMITTED, followers: followers(DROPS, { ...DROPS, isActive: false }) }),
    [],
  ],
  [
    'entries reach nobody, as those of the last leader did',
    40,
    () => ({ ...UNCOMMITTED, followers: followers(DROPS, { ...DROPS, hasGivenWay: true }) }),
    ['30 cut-off: warn'],
  ],
  [
    'the same, but this leader has served nothing yet',
    40,
    () => ({
      ...UNCOMMITTED,
      hasAppliedTerm: false,
      followers: followers(DROPS, { ...DROPS, hasGivenWay: true }),
    }),
    ['30 cut-off: fall-silent'],
  ],
])('case-21 case-32 %s', (_name, ticks, sampleAt, verdicts) => {
  expect(play(sampleAt, ticks).lines).toEqual(verdicts);
});

test('a log counts as stuck only while it lacks committed entries and does not grow', () => {
  const { health } = play((tick) => ({ followers: followers({ match: 5 }, { match: tick }, {}) }), 50);
  expect([2n, 3n, 4n].map((id) => health.followerLogs.get(id)?.ticks)).toEqual([50, 0, undefined]);
});

test.each<[Change[], bigint | null, bigint | null, bigint | null]>([
  [[{}, {}], 3n, 3n, null],
  [[{ hasStore: true }, {}], 3n, 3n, 2n],
  [[{}, LAGS], 2n, 2n, null],
  [[LAGS, { ...LAGS, hasStore: true }], 3n, null, null],
  [[{ isVoter: false }, { connectedSinceMs: null }], null, null, null],
])('sem-173 the successor among %o, for any voter, a log and a store', (changes, ...successors) => {
  const requirements = ['any', 'log', 'store'] as const;
  expect(requirements.map((each) => chooseSuccessor(followers(...changes), each))).toEqual(successors);
});

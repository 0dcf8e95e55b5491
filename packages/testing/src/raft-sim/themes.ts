/**
 * Themes bias a random schedule towards one family of bugs.
 *
 * Some bugs need several coincidences in a row and survive thousands of uniform schedules. A theme arranges
 * those coincidences with triggers (`trigger.ts`) and extra actions:
 *
 *     'duels'           two nodes campaign at once, and voters crash right after voting
 *     'short-reigns'    leaders are isolated as soon as they win
 *     'rivals'          two leaders take turns, each deposed at its first commit (thesis figure 3.7)
 *     'stale-snapshots' snapshots arrive after the follower has compacted beyond them
 *     'divided-change'  only the new members learn that a configuration is committed
 *     'leases'          leaders are deposed without noticing, under constant reads
 *     'late-machines'   snapshots overtake state machines with membership changes pending
 *     'early-commits'   a follower commits before its leader, and then crashes or is cut off
 *
 * Themes use a separate random stream, so they do not change a seed's base schedule.
 */
import { Random } from '../sim/random.ts';
import { PLAIN_HOST } from './host.ts';
import type { Action, PlannedChange, Schedule, TimedAction } from './schedule.ts';

const WEIGHTS = {
  base: 20,
  duels: 3,
  'short-reigns': 3,
  'divided-change': 3,
  rivals: 1,
  'stale-snapshots': 1,
};

/** The schedule of a seed under the theme drawn for it. */
export function applyTheme(base: Schedule): Schedule {
  const random = new Random(base.seed, 'theme');
  switch (random.weighted(WEIGHTS)) {
    case 'base':
      if (base.raft.readOnly === 'lease') return random.chance(0.5) ? leases(base, random) : base;
      if (random.chance(0.1)) return lateMachines(base, random);
      return random.chance(0.1) ? earlyCommits(base, random) : base;
    case 'duels':
      return duels(base, random);
    case 'short-reigns':
      return shortReigns(base, random);
    case 'divided-change':
      return dividedChange(base, random);
    case 'rivals':
      return rivals(base, random);
    case 'stale-snapshots':
      return staleSnapshots(base, random);
  }
}

/**
 * A voter restarts between two vote requests of the same term, which exposes a vote that was not persisted.
 *
 *     1 --vote?--> 2        grants, its answer leaves
 *                  2        crashes, starts again
 *     3 --vote?--> 2        the same term
 */
function duels(base: Schedule, random: Random): Schedule {
  const { durationMs } = base;
  const members = random.pick([3, 3, 4]);
  const actions: TimedAction[] = [
    at(0, { kind: 'trigger', on: 'voted', strike: 'crash', chance: 0.7, withinMs: 2, forMs: 1, allies: 0 }),
  ];
  for (let atMs = 300; atMs < durationMs; atMs += random.between(150, 500)) {
    const [one, other] = random.shuffle(numbers(members));
    actions.push(at(atMs, { kind: 'campaign', node: one as number }));
    actions.push(at(atMs + random.int(8), { kind: 'campaign', node: other as number }));
  }
  return {
    ...base,
    ...cluster(members, members),
    diskLatencyMs: random.pick([0, 1, 5]),
    network: { ...base.network, loss: 0, slow: 0, baseMs: random.pick([3, 10]) },
    raft: { ...base.raft, preVote: false, checkQuorum: false, readOnly: 'safe' },
    actions: merged(requestsOf(base, members), actions),
  };
}

/** Makes logs diverge repeatedly: each leader replicates a few entries to a few nodes. */
function shortReigns(base: Schedule, random: Random): Schedule {
  const members = random.pick([3, 5, 5]);
  const allies = (members - 1) / 2;
  const forMs = random.pick([300, 600]);
  return {
    ...base,
    ...cluster(members, members),
    durationMs: 8000,
    diskLatencyMs: random.pick([0, 1, 5]),
    network: { ...base.network, loss: 0, slow: 0, baseMs: random.pick([3, 10]) },
    host: PLAIN_HOST,
    raft: {
      ...base.raft,
      preVote: random.chance(0.3),
      checkQuorum: random.chance(0.5),
      readOnly: 'safe',
      // Send entries one by one, so that a leader can be deposed between an old entry and its own.
      maxInflightMessages: 1,
      maxMessageBytes: 1,
    },
    actions: merged(
      requestsOf(base, members).filter(() => random.chance(0.5)),
      [
        at(0, { kind: 'trigger', on: 'leads', strike: 'part', chance: 0.7, withinMs: 0, forMs, allies }),
        at(0, {
          kind: 'trigger',
          on: 'leads',
          strike: 'crash',
          chance: 0.7,
          withinMs: 150,
          forMs: 100,
          allies,
        }),
      ],
    ),
  };
}

/**
 * An entry of an old term reaches a majority, and is overwritten all the same.
 *
 *     1 leads term 2, and is isolated with its first entry
 *     2 leads term 3, and is isolated with its first entry
 *     1 leads term 4, copies its old entry to 3, and is isolated as soon as it commits anything
 *     2 leads term 5, unless 3 has an entry of term 4
 */
function rivals(base: Schedule, random: Random): Schedule {
  const exile = { kind: 'trigger', strike: 'exile', withinMs: 0, forMs: 2000, allies: 0 } as const;
  return {
    ...shortReigns(base, random),
    ...cluster(3, 3),
    actions: merged(requestsOf(base, 3), [
      at(0, { ...exile, on: 'leads', chance: 0.6 }),
      at(0, { ...exile, on: 'commits', chance: 1 }),
    ]),
  };
}

/** Logs are so short that a brief absence takes a snapshot, which the network repeats much later. */
function staleSnapshots(base: Schedule, random: Random): Schedule {
  const members = 3;
  const actions: TimedAction[] = [];
  for (let atMs = 300; atMs < base.durationMs; atMs += random.between(20, 60)) {
    actions.push(at(atMs, { kind: 'compact', node: random.int(members), keep: 0 }));
    if (random.chance(0.1)) {
      actions.push(at(atMs, { kind: 'partition', side: [random.int(members)], oneWay: false, forMs: 150 }));
    }
  }
  return {
    ...base,
    ...cluster(members, members),
    network: { ...base.network, duplication: 0.5, slow: 0.2, slowMs: 1000 },
    raft: { ...base.raft, maxTailBytes: 1 },
    actions: merged(requestsOf(base, members), actions),
  };
}

/**
 * The old followers do not learn that the change is committed and keep using the old configuration, while the
 * new or remaining voters use the new one. The rules in chapter 4 of the thesis make that safe.
 */
function dividedChange(base: Schedule, random: Random): Schedule {
  const members = random.pick([2, 3, 3]);
  const nodes = random.between(5, 6);
  const forMs = random.pick([1500, 2500]);
  const joint = random.chance(0.5);
  const actions: TimedAction[] = [
    at(0, { kind: 'trigger', on: 'reshapes', strike: 'divide', chance: 0.8, withinMs: 0, forMs, allies: 0 }),
    at(0, {
      kind: 'trigger',
      on: 'reshapes',
      strike: 'crash',
      chance: 0.5,
      withinMs: 600,
      forMs: 1,
      allies: 0,
    }),
  ];
  const keep = random.int(members);
  const joining = numbers(nodes).slice(members);
  for (let tries = random.between(2, 5); tries > 0; tries--) {
    const atMs = random.between(500, 3500);
    const changes: PlannedChange[] = joint
      ? [replaceAllBut(keep, members, joining.slice(0, random.int(joining.length + 1)), random)]
      : joining.map((node) => ({ transition: 'auto', steps: [{ kind: 'add-voter', node }] }));
    for (const change of changes) {
      actions.push(at(atMs, { kind: 'conf-change', node: random.int(members), change }));
    }
    // Append entries after the change, so that a departing leader has the longer log.
    for (let left = random.int(6); left > 0; left--) {
      actions.push(at(atMs + random.int(40), { kind: 'propose', node: random.int(members), bytes: 8 }));
    }
  }
  return {
    ...base,
    ...cluster(members, nodes),
    durationMs: 8000,
    diskLatencyMs: random.pick([0, 1, 5]),
    network: { ...base.network, loss: 0, slow: 0 },
    raft: { ...base.raft, readOnly: 'safe' },
    actions: merged(requestsOf(base, nodes), actions),
  };
}

function replaceAllBut(
  keep: number,
  members: number,
  joining: readonly number[],
  random: Random,
): PlannedChange {
  return {
    transition: random.pick(['joint-auto-leave', 'joint-explicit']),
    steps: [
      ...joining.map((node) => ({ kind: 'add-voter' as const, node })),
      ...numbers(members)
        .filter((node) => node !== keep)
        .map((node) => ({ kind: 'remove-node' as const, node })),
    ],
  };
}

/**
 * A leader lease assumes that no other leader can have been elected yet. This theme tests that with voters
 * that were just partitioned, restarted, added or made the target of a transfer.
 */
function leases(base: Schedule, random: Random): Schedule {
  const members = random.pick([3, 3, 5]);
  const nodes = members + 1;
  const durationMs = 6000;
  const actions: TimedAction[] = [
    at(0, {
      kind: 'trigger',
      on: 'leads',
      strike: 'eclipse',
      chance: 0.9,
      withinMs: 0,
      forMs: 200,
      allies: 0,
    }),
  ];
  for (let atMs = 200; atMs < durationMs; atMs += random.between(2, 8)) {
    actions.push(at(atMs, { kind: 'read', node: random.int(members) }));
  }
  for (let atMs = 300; atMs < durationMs; atMs += random.between(100, 400)) {
    const [one, other, third] = random.shuffle(numbers(members)) as [number, number, number];
    const apart = (from: number, to: number, forMs: number) => [
      at(atMs, { kind: 'cut-link', from, to, forMs }),
      at(atMs, { kind: 'cut-link', from: to, to: from, forMs }),
    ];
    const alone = (afterMs: number, forMs: number) =>
      at(atMs + afterMs, { kind: 'partition', side: [one], oneWay: false, forMs });
    switch (random.weighted({ crossed: 3, forgotten: 3, link: 1, restart: 1, transfer: 2, change: 1 })) {
      case 'crossed': {
        // Two followers time out and request votes; the leader reappears while those requests are in flight.
        const late = random.between(200, 230);
        actions.push(alone(0, late + random.between(2, 25)));
        actions.push(at(atMs + late, { kind: 'campaign', node: other }));
        actions.push(at(atMs + late + random.int(8), { kind: 'campaign', node: third }));
        break;
      }
      case 'forgotten': {
        // One follower times out while another, which has just acknowledged the leader, restarts.
        const late = random.between(200, 400);
        actions.push(...apart(one, other, late + 200), alone(late, 200));
        actions.push(at(atMs + late, { kind: 'crash', node: third, downMs: 1 }));
        actions.push(at(atMs + late + random.between(2, 20), { kind: 'campaign', node: other }));
        break;
      }
      case 'link':
        actions.push(...apart(one, other, random.between(150, 400)));
        break;
      case 'restart':
        actions.push(at(atMs, { kind: 'crash', node: one, downMs: 1 }));
        break;
      case 'transfer':
        // The leader does not learn that it has been deposed.
        actions.push(at(atMs, { kind: 'cut-link', from: other, to: one, forMs: 200 }));
        for (const node of numbers(members)) actions.push(at(atMs, { kind: 'transfer', node, to: other }));
        break;
      case 'change': {
        const kind = random.weighted({ 'add-voter': 2, 'remove-node': 1 });
        const change: PlannedChange = { transition: 'auto', steps: [{ kind, node: members }] };
        actions.push(at(atMs, { kind: 'conf-change', node: one, change }));
      }
    }
  }
  return {
    ...base,
    ...cluster(members, nodes),
    durationMs,
    diskLatencyMs: random.pick([0, 1, 5]),
    network: {
      ...base.network,
      loss: 0,
      slow: random.pick([0.1, 0.4]),
      slowMs: random.pick([50, 150]),
      baseMs: random.pick([1, 3]),
    },
    raft: { ...base.raft, checkQuorum: true, readOnly: 'lease' },
    // If the log kept growing, those candidates would be rejected as out of date.
    actions: merged(
      requestsOf(base, members).filter(() => random.chance(0.15)),
      actions,
    ),
  };
}

/**
 * A node is cut off with membership changes still to apply, then receives a snapshot with a newer
 * configuration.
 */
function lateMachines(base: Schedule, random: Random): Schedule {
  const members = random.pick([4, 5]);
  const nodes = members + 1;
  const late = random.int(members);
  const others = numbers(members).filter((node) => node !== late);
  const actions: TimedAction[] = [];
  for (let atMs = 400; atMs < base.durationMs; atMs += random.between(400, 900)) {
    const node = random.pick(others.concat(members));
    const leaves = random.pick(['add-learner', 'remove-node'] as const);
    const change = (kind: PlannedChange['steps'][number]['kind'], afterMs: number) =>
      at(atMs + afterMs, {
        kind: 'conf-change',
        node: random.pick(others),
        change: { transition: random.pick(['auto', 'joint-auto-leave']), steps: [{ kind, node }] },
      });
    actions.push(change(leaves, 0));
    const gone = random.between(20, 80);
    actions.push(at(atMs + gone, { kind: 'partition', side: [late], oneWay: false, forMs: 150 }));
    actions.push(change('add-voter', gone + random.int(60)));
    for (const other of others)
      actions.push(at(atMs + gone + 140, { kind: 'compact', node: other, keep: 0 }));
  }
  const applyMs = numbers(nodes).map((node) => (node === late ? 2000 : 0));
  return {
    ...base,
    ...cluster(members, nodes),
    diskLatencyMs: random.pick([0, 1, 5]),
    network: { ...base.network, loss: 0, slow: 0, baseMs: random.pick([1, 3]) },
    host: { ...base.host, applyMs, unreadable: 0, reportsLoss: true },
    raft: { ...base.raft, maxTailBytes: 1 },
    actions: merged(requestsOf(base, members), actions),
  };
}

/**
 * Acknowledgements are lost or late, so that constant reads meet entries which only a follower has applied.
 */
function earlyCommits(base: Schedule, random: Random): Schedule {
  const members = 3;
  const durationMs = 3000;
  const trigger = { kind: 'trigger', on: 'commits-early', withinMs: 0, allies: 0 } as const;
  const actions = [
    at(0, { ...trigger, strike: 'crash', chance: 0.3, forMs: 1 }),
    at(0, { ...trigger, strike: 'part', chance: 0.05, forMs: 50 }),
    at(0, { ...trigger, strike: 'eclipse', chance: 0.02, forMs: 400 }),
  ];
  for (let atMs = 200; atMs < durationMs; atMs += random.between(2, 8)) {
    const node = random.int(members);
    actions.push(at(atMs, random.chance(0.3) ? { kind: 'propose', node, bytes: 8 } : { kind: 'read', node }));
  }
  return {
    ...base,
    ...cluster(members, members),
    durationMs,
    diskLatencyMs: random.pick([1, 5, 20]),
    network: { ...base.network, loss: random.pick([0, 0.1]), slow: 0.3, slowMs: 50 },
    host: PLAIN_HOST,
    raft: { ...base.raft, earlyCommit: true },
    actions,
  };
}

function at(atMs: number, action: Action): TimedAction {
  return { atMs, action };
}

function numbers(count: number): number[] {
  return Array.from({ length: count }, (_, number) => number);
}

function cluster(members: number, nodes: number): Pick<Schedule, 'members' | 'nodes' | 'tickRates'> {
  return { members, nodes, tickRates: new Array<number>(nodes).fill(1) };
}

/** The client requests of the base schedule that go to the first `nodes` nodes. */
function requestsOf(base: Schedule, nodes: number): TimedAction[] {
  return base.actions.flatMap(({ atMs, action }) =>
    action.kind === 'propose' || action.kind === 'read'
      ? [{ atMs, action: { ...action, node: action.node % nodes } }]
      : [],
  );
}

function merged(...lists: TimedAction[][]): TimedAction[] {
  return lists.flat().sort((a, b) => a.atMs - b.atMs);
}

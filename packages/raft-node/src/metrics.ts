/** `@quorate/raft-node/metrics`: a node's status as gauges of prom-client, which are read at each scrape. */
import { Gauge, type Registry, register } from 'prom-client';
import type { FollowerStatus, RaftNodeStatus } from './status.ts';

/** Null leaves the sample out. */
type Sample = number | boolean | null;
type Row<Subject> = readonly [name: string, help: string, read: (subject: Subject) => Sample];

interface Observed {
  status(): RaftNodeStatus;
}

const PREFIX = 'raft_node_';

const OF_NODE: readonly Row<RaftNodeStatus>[] = [
  ['running', 'Whether the node runs.', ({ role }) => role !== 'stopped'],
  ['is_leader', 'Whether the node leads.', ({ role }) => role === 'leader'],
  ['has_leader', 'Whether the node knows a leader.', ({ leader }) => leader !== null],
  ['can_stop', 'Whether a quorum is left without this node.', ({ canStop }) => canStop],
  ['term', 'The current term.', ({ term }) => term],
  ['version', 'The version of the machines that the cluster has agreed on.', ({ version }) => version],
  ['applied_commands', 'The index of the last applied command.', ({ appliedIndex }) => appliedIndex],
  ['log_commit_index', 'The last committed entry of the log.', ({ log }) => log.commitIndex],
  ['log_applied_index', 'The last applied entry of the log.', ({ log }) => log.appliedIndex],
  ['log_bytes', 'The size of the log.', ({ log }) => log.bytes],
  ['log_backlog_bytes', 'The size of the entries that wait for the machine.', ({ log }) => log.backlogBytes],
  ['snapshot_age_seconds', 'The age of the newest snapshot.', ({ snapshotAgeMs: ms }) => ms && ms / 1_000],
  ['problems', 'How many problems the status lists.', ({ problems }) => problems.length],
];

const OF_FOLLOWER: readonly Row<FollowerStatus>[] = [
  ['follower_active', 'Whether the follower answers its leader.', ({ isActive }) => isActive],
  ['follower_lag_entries', 'The entries that the follower has not stored.', ({ lag }) => lag],
  [
    'follower_apply_lag_entries',
    'The entries that the follower has not applied.',
    ({ applyLag }) => applyLag,
  ],
];

/** The nodes of each registry by id. The key is the registry's first gauge, which `clear` takes away. */
const nodesByGauge = new WeakMap<object, Map<string, Observed>>();

/**
 * Adds a node's metrics to a registry, with its id as the label `node`. It replaces an earlier node of that
 * id.
 * @param registry by default that of prom-client
 */
export function registerMetrics(node: Observed, registry: Registry = register): void {
  const firstGauge = (): object | undefined => registry.getSingleMetric(PREFIX + OF_NODE[0]![0]);
  const nodes = nodesByGauge.get(firstGauge() ?? registry) ?? addGauges(registry);
  nodesByGauge.set(firstGauge()!, nodes.set(String(node.status().id), node));
}

function addGauges(registry: Registry): Map<string, Observed> {
  const nodes = new Map<string, Observed>();
  function add<Subject>(
    [name, help, read]: Row<Subject>,
    labelNames: readonly string[],
    subjectsOf: (status: RaftNodeStatus) => [subject: Subject, ...labels: string[]][],
  ): void {
    new Gauge({
      name: PREFIX + name,
      help,
      labelNames: ['node', ...labelNames],
      registers: [registry],
      collect(): void {
        this.reset();
        for (const [id, node] of nodes) {
          for (const [subject, ...labels] of subjectsOf(node.status())) {
            const sample = read(subject);
            if (sample !== null) this.labels(id, ...labels).set(Number(sample));
          }
        }
      },
    });
  }
  for (const row of OF_NODE) add(row, [], (status) => [[status]]);
  for (const row of OF_FOLLOWER) {
    add(row, ['follower'], ({ followers }) => followers.map((each) => [each, String(each.id)]));
  }
  return nodes;
}

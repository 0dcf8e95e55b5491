/** Asks every member how it is doing. A member that is down, or a lost quorum, does not hide the others. */
import type { Alarm, Member, Status } from '@quorate/client/web';
import type { Loading } from '../lib/load.ts';
import { health, reach } from '../lib/session.ts';
import { type Figures, figuresOf, parseMetrics, type Reading } from './metrics.ts';

export interface MemberState extends Member {
  /** Its name, or its id until it has one. */
  readonly title: string;
  /** Quorate's own release, if the member tells it. */
  readonly version: string;
  /** Null if it did not answer this browser. */
  readonly status: Status | null;
  readonly reading: Reading | null;
}

export interface Point {
  readonly timeMs: number;
  readonly figures: ReadonlyMap<bigint, Figures>;
}

export interface ClusterState {
  readonly members: readonly MemberState[];
  readonly leader: MemberState | undefined;
  readonly alarms: readonly Alarm[];
  readonly points: readonly Point[];
}

const TIMEOUT_MS = 3000;
const CHART_MS = 10 * 60_000;
/** After a longer time without readings, the charts begin anew. */
const MAX_GAP_MS = 60_000;

/** Members keep no past metrics, so the charts have only what this page has read. */
let points: readonly Point[] = [];
let readings = new Map<bigint, Reading | undefined>();
let alarms: readonly Alarm[] = [];

export async function readCluster({ client, signal }: Loading<ClusterState>): Promise<ClusterState> {
  const listed = await client.cluster.memberList({ serializable: true, signal });
  // Alarms need a quorum. Without one, the last that are known stay.
  const alarmsRead =
    health.value === 'ok'
      ? client.maintenance.alarms({ timeoutMs: TIMEOUT_MS, signal }).catch(() => alarms)
      : alarms;
  const members = await Promise.all(listed.members.map((member) => readMember(member, signal)));
  alarms = await alarmsRead;
  signal.throwIfAborted();
  members.sort((a, b) => a.title.localeCompare(b.title, undefined, { numeric: true }));

  const timeMs = Date.now();
  if (timeMs - (points.at(-1)?.timeMs ?? 0) > MAX_GAP_MS) [points, readings] = [[], new Map()];
  const figures = new Map(
    members.flatMap(({ id, reading }) => (reading ? [[id, figuresOf(readings.get(id), reading)]] : [])),
  );
  points = [...points.filter((point) => timeMs - point.timeMs < CHART_MS), { timeMs, figures }];
  readings = new Map(members.map(({ id, reading }) => [id, reading ?? undefined]));

  // A member that is cut off may still name the leader of an earlier term.
  const [latest] = members.flatMap(({ status }) => status ?? []).sort((a, b) => b.raftTerm - a.raftTerm);
  return { members, leader: members.find(({ id }) => id === latest?.leader), alarms, points };
}

async function readMember(member: Member, signal: AbortSignal): Promise<MemberState> {
  const title = member.name || member.id.toString(16);
  const silent = { ...member, title, version: '–', status: null, reading: null };
  try {
    const { url, client, build } = await reach(member);
    const status = await client.maintenance.status({ timeoutMs: TIMEOUT_MS, signal });
    // The address may be that of a load balancer.
    if (status.header.memberId !== member.id) return silent;
    const options = {
      signal: AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]),
      cache: 'no-store',
    } as const;
    const metrics = await fetch(`${url}/metrics`, options)
      .then((response) => response.text())
      .catch(() => '');
    const version = build ?? `etcd API ${status.version}`;
    return { ...member, title, version, status, reading: parseMetrics(metrics, Date.now()) };
  } catch {
    return silent;
  }
}

/** Judges a cluster by its facts. Each finding says what is wrong, and then what to do. */

import { histogramBuckets, metricSeries } from '@quorate/client/tools';
import type { QuorateStatus } from '@quorate/proto';
import { limits } from '@quorate/proto';
import { countOf } from '../output/display.ts';
import { formatBytes, hex } from '../text/go-values.ts';
import type { ClusterFacts, MemberFacts } from './facts.ts';

/**
 * A `note` needs no action soon. A `critical` finding costs data or service now, or after one more fault.
 * `skipped` means that the check could not be made, which is no sign of health.
 */
export type Severity = 'note' | 'skipped' | 'warning' | 'critical';
export type Finding = readonly [severity: Severity, problem: string, advice: string];

type Answering = MemberFacts & { readonly status: QuorateStatus };
type Check = (up: readonly Answering[], cluster: ClusterFacts) => Iterable<Finding>;

/** Only an invitation gives a new member the certificates that a cluster from `quorate init` demands. */
const REPLACE =
  'replace it: in a cluster from `quorate init` with `member remove` and `quorate invite`, otherwise with `member replace`.';

const DAY_MS = 86_400_000;

const metric = ({ scrape }: MemberFacts, name: string): number | undefined =>
  metricSeries(scrape?.text ?? '', name)[0]?.value;
const size = (bytes: number | bigint): string => formatBytes(BigInt(Math.round(Number(bytes))));
const namesOf = (members: readonly MemberFacts[]): string => members.map(({ name }) => name).join(', ');

const isQuorate = ({ status }: Answering): boolean => status.build !== '';
const howToSet = (one: Answering, name: string, value: string): string =>
  isQuorate(one) ? `run \`settings set ${name} ${value}\`` : `restart the members with --${name}=${value}`;

const quorum: Check = function* (up, { members }) {
  const voters = members.filter(({ member }) => !member.isLearner);
  const votersUp = up.filter(({ member }) => !member.isLearner).length;
  const spare = votersUp - (Math.floor(voters.length / 2) + 1);
  for (const { name, status, member } of members) {
    if (typeof status !== 'string') continue;
    const severity = spare <= 0 && !member.isLearner ? 'critical' : 'warning';
    yield [severity, `${name} does not answer (${status}).`, `Start it. If its disk is lost, ${REPLACE}`];
  }
  // A member that stands back for its disk has no leader, and says why itself.
  const leaderless = up.filter(
    ({ status, warnings }) => status.leader === 0n && !warnings?.some(({ check }) => check === 'disks'),
  );
  if (leaderless.length > 0)
    yield [
      'critical',
      `There is no leader for ${namesOf(leaderless)}.`,
      'Start a majority of the members, and check that they reach each other at their peer URLs.',
    ];
  // A member and its copy have one id, so the term tells their reigns apart.
  const led = up.filter(({ status }) => status.leader !== 0n);
  const camps = Map.groupBy(led, ({ status }) => `${hex(status.leader)} in term ${status.raftTerm}`);
  if (camps.size > 1)
    yield [
      'critical',
      `The members follow different leaders: ${Array.from(camps, ([leader, all]) => `${leader} for ${namesOf(all)}`).join('; ')}.`,
      'If that lasts beyond an election, the cluster has two halves: see docs/operations/failures.md.',
    ];
  if (voters.length < 3)
    yield [
      'note',
      `With ${countOf(voters.length, 'voter')}, the cluster survives no failure.`,
      'Run three members for production.',
    ];
  else if (voters.length % 2 === 0)
    yield [
      'note',
      `${voters.length} voters survive no more failures than ${voters.length - 1}.`,
      'Add or remove one.',
    ];
};

const versions: Check = function* (up) {
  const groups = Map.groupBy(up, ({ status }) => status.build || status.version);
  if (groups.size < 2) return;
  const list = Array.from(groups, ([version, members]) => `${version} on ${namesOf(members)}`).join('; ');
  yield [
    'warning',
    `The members run different versions: ${list}.`,
    'Finish the upgrade. If the log of an upgraded member calls the others too old, stop them all, and upgrade them together.',
  ];
};

const disks: Check = function* (up) {
  for (const one of up) {
    const buckets = [...histogramBuckets(one.scrape?.text ?? '', 'etcd_disk_wal_fsync_duration_seconds')];
    const syncs = buckets.at(-1)?.[1] ?? 0;
    const quick = buckets.findLast(([boundSec]) => boundSec <= 0.128)?.[1] ?? syncs;
    if (syncs >= 100 && quick < 0.99 * syncs)
      yield [
        'warning',
        `On ${one.name}, ${Math.round(100 * (1 - quick / syncs))} % of the log's syncs took over 128 ms.`,
        'Give it a faster disk, or one of its own.',
      ];
    if ((metric(one, 'quorate_disk_wait_seconds') ?? 0) > 5)
      yield [
        'critical',
        `The disk of ${one.name} does not answer.`,
        'Repair its volume, or replace the member.',
      ];
    const free = Math.min(
      ...metricSeries(one.scrape?.text ?? '', 'quorate_disk_free_bytes').map(({ value }) => value),
    );
    // A defragmentation needs a copy of the database.
    const needed = 1.25 * Number(one.status.dbSizeInUse) + 2 ** 28;
    if (free < needed)
      yield [
        free < 2 ** 28 ? 'critical' : 'warning',
        `${one.name} has ${size(free)} of free disk space, and needs ${size(needed)}.`,
        'Enlarge the disk, or delete files outside the data folder.',
      ];
  }
};

/** Since the member's start. Undefined without metrics. */
function uptimeMs(one: MemberFacts, nowMs: number): number | undefined {
  const startSec = metric(one, 'process_start_time_seconds');
  return startSec === undefined ? undefined : nowMs - 1000 * startSec;
}

/** A member knows the time of its last compaction only until it restarts. */
function isCompacting(one: MemberFacts, nowMs: number): boolean {
  if ((metric(one, 'etcd_debugging_mvcc_compact_revision') ?? 0) <= 0) return false;
  const lastMs = 1000 * (metric(one, 'etcd_debugging_mvcc_db_compaction_last') ?? 0);
  return Math.min(nowMs - lastMs, uptimeMs(one, nowMs) ?? 0) < DAY_MS;
}

const NEAR_QUOTA_SHARE = 0.8;

const quotaOf = (one: Answering): number =>
  Number(one.status.dbSizeQuota) ||
  (metric(one, 'etcd_server_quota_backend_bytes') ?? limits.defaultQuotaBytes);

function howToEndAlarm(up: readonly Answering[]): string {
  if (!up.every(isQuorate)) return 'Delete keys, run `compaction` and `defrag`, and then `alarm disarm`.';
  const remedy = up.some((one) => Number(one.status.dbSize) / quotaOf(one) >= NEAR_QUOTA_SHARE)
    ? 'Run `settings set quota-backend-bytes SIZE`'
    : 'The quota is not near, so make room on the disk';
  return `${remedy}, or delete keys and run \`compaction\`. The alarm then ends by itself.`;
}

const quota: Check = function* (up, { nowMs }) {
  if (up.some(({ status }) => status.errors.some((error) => error.includes('NOSPACE'))))
    yield [
      'critical',
      'The database has reached its quota or filled a disk, and refuses writes.',
      howToEndAlarm(up),
    ];
  for (const one of up) {
    const { dbSize, dbSizeInUse } = one.status;
    const most = quotaOf(one);
    const share = Number(dbSize) / most;
    if (share >= NEAR_QUOTA_SHARE) {
      const advice =
        2n * dbSizeInUse < dbSize
          ? 'Run `defrag`, since most of the file is free.'
          : `See with \`du\` what fills it, or ${howToSet(one, 'quota-backend-bytes', 'SIZE')}.`;
      yield [
        share >= 0.95 ? 'critical' : 'warning',
        `The database of ${one.name} takes ${Math.floor(100 * share)} % of its quota of ${size(most)}.`,
        advice,
      ];
      continue;
    }
    // Without compaction every put stays, so their bytes are the growth. A first burst says little about it.
    const upMs = uptimeMs(one, nowMs) ?? 0;
    const perDay = ((metric(one, 'etcd_debugging_mvcc_total_put_size_in_bytes') ?? 0) * DAY_MS) / upMs;
    const days = (most - Number(dbSizeInUse)) / perDay;
    if (upMs > DAY_MS / 24 && days < 30 && !isCompacting(one, nowMs))
      yield [
        'warning',
        `The database of ${one.name} grows by ${size(perDay)} a day, and reaches its quota within ${countOf(Math.ceil(days), 'day')}.`,
        `To drop old history, ${howToSet(one, 'auto-compaction-retention', '24h')}.`,
      ];
  }
};

const compaction: Check = function* (up, { nowMs }) {
  const overwrites = (one: MemberFacts): number =>
    (metric(one, 'etcd_mvcc_put_total') ?? 0) - (metric(one, 'etcd_debugging_mvcc_keys_total') ?? 0);
  // That warning says more, and its advice fits the member's growth.
  if (up.some(({ warnings }) => warnings?.some(({ check }) => check === 'compaction'))) return;
  if (up.some((one) => overwrites(one) > 100_000) && !up.some((one) => isCompacting(one, nowMs)))
    yield [
      'warning',
      'The history has not been compacted for a day or more, so every old value is kept.',
      `To drop old history, ${howToSet(up[0]!, 'auto-compaction-retention', '1h')}.`,
    ];
};

const integrity: Check = function* (up, { members }) {
  const alarms = up.flatMap(({ status }) => status.errors.filter((error) => error.includes('CORRUPT')));
  if (alarms.length === 0) return;
  // A cutover raises the alarm in the name of a member that does not exist.
  const isFence = (alarm: string): boolean => {
    const id = BigInt(/memberID: *(\d+)/.exec(alarm)?.[1] ?? 0);
    return id !== 0n && members.every(({ member }) => member.id !== id);
  };
  if (!up.some(isQuorate) && alarms.every(isFence))
    yield [
      'critical',
      'A CORRUPT alarm refuses writes, and names no present member.',
      'If a live move has begun, that is its fence: do not disarm it, and see docs/operations/moving-from-etcd.md.',
    ];
  else
    yield [
      'critical',
      "A member's data differs from the others'.",
      `Find it with \`alarm list\`, and ${REPLACE}`,
    ];
};

const clocks: Check = function* (up) {
  for (const one of up) {
    const offsetSec = metric(one, 'quorate_clock_offset_seconds') ?? 0;
    if (Math.abs(offsetSec) > 1)
      yield [
        'warning',
        `The time of day of ${one.name} is ${Math.round(Math.abs(offsetSec))} s ${offsetSec > 0 ? 'ahead of' : 'behind'} the cluster's clock.`,
        'Run NTP on every member.',
      ];
  }
  const timed = up.flatMap(({ name, scrape }) =>
    scrape?.clockOffsetMs ? [{ name, ...scrape.clockOffsetMs }] : [],
  );
  const [ahead] = timed.toSorted((a, b) => b.least - a.least);
  const [behind] = timed.toSorted((a, b) => a.most - b.most);
  if (ahead && behind && ahead.least - behind.most >= 1000)
    yield [
      'warning',
      `The clock of ${ahead.name} is ${Math.floor((ahead.least - behind.most) / 1000)} s or more ahead of that of ${behind.name}.`,
      'Run NTP on both, since tokens, certificates and restores to a time depend on it.',
    ];
};

const certificates: Check = function* (up, { nowMs }) {
  for (const { name, scrape } of up) {
    const loaded = metricSeries(scrape?.text ?? '', 'quorate_tls_expiry_timestamp_seconds');
    const endMs = Math.min(
      scrape?.certificateEndMs ?? Number.POSITIVE_INFINITY,
      ...loaded.map(({ value }) => 1000 * value),
    );
    if (endMs - nowMs > 14 * DAY_MS) continue;
    const problem = `A certificate of ${name} ${endMs < nowMs ? 'expired' : 'expires'} at ${new Date(endMs).toISOString()}.`;
    yield [
      endMs - nowMs < DAY_MS ? 'critical' : 'warning',
      problem,
      'Replace its file, which needs no restart.',
    ];
  }
};

const backups: Check = function* (up, { nowMs }) {
  if (!up.every(isQuorate)) {
    yield ['note', 'These members do not report backups.', 'Make sure that `snapshot save` runs regularly.'];
    return;
  }
  const writing = up.filter(({ status }) => status.backup !== '');
  if (writing.length === 0)
    yield ['warning', 'No member that answers writes a backup.', 'Give two members --backup-to.'];
  const isAnySound = writing.some(({ status }) => status.backup === 'ok');
  for (const { name, status } of writing.filter(({ status }) => status.backup !== 'ok'))
    yield [
      isAnySound ? 'warning' : 'critical',
      `The backup of ${name} ${status.backup}.`,
      "Look for 'a step of the backup failed' in its log.",
    ];
  for (const one of writing) {
    const lossMs = 1000 * (metric(one, 'quorate_backup_last_loss_timestamp_seconds') ?? 0);
    if (nowMs - lossMs < DAY_MS)
      yield [
        'warning',
        `The storage lost files of the backup of ${one.name}, which noticed at ${new Date(lossMs).toISOString()}.`,
        'Check that it is mounted, and that nothing else deletes there. `backup list` shows what is left.',
      ];
  }
};

const isLocal = (url: string): boolean =>
  /^unixs?:|^https?:\/\/(localhost|127(\.\d+){3}|\[::1\])(:|$)/.test(url);

const ports: Check = function* (_up, { members, isAuthEnabled, hasClientCertificate }) {
  const exposed = (kind: 'clientUrls' | 'peerUrls'): string[] =>
    members.flatMap(({ member }) => member[kind].filter((url) => !isLocal(url)));
  const plain = (urls: readonly string[]): string[] => urls.filter((url) => url.startsWith('http:'));
  const open = hasClientCertificate ? plain(exposed('clientUrls')) : exposed('clientUrls');
  if (isAuthEnabled === false && open.length > 0)
    yield [
      'critical',
      `Whoever reaches ${open.join(', ')} can read and change everything.`,
      'Run `auth enable`, or demand client certificates with --trusted-ca-file.',
    ];
  if (plain(exposed('clientUrls')).length > 0)
    yield [
      'warning',
      `Clients' data and passwords travel in the clear to ${plain(exposed('clientUrls')).join(', ')}.`,
      'Serve https with --cert-file and --key-file.',
    ];
  if (plain(exposed('peerUrls')).length > 0)
    yield [
      'warning',
      `All data travels in the clear to ${plain(exposed('peerUrls')).join(', ')}.`,
      'Serve https with --peer-cert-file, --peer-key-file and --peer-trusted-ca-file.',
    ];
};

const CHECKS = {
  quorum,
  // Only the members know of these, and `reported` lists what they say.
  duplicates: (() => []) as Check,
  versions,
  disks,
  quota,
  compaction,
  integrity,
  clocks,
  certificates,
  backups,
  ports,
};

const NEED_METRICS = ['disks', 'compaction', 'clocks', 'certificates'];
const NEED_WARNINGS = ['duplicates', 'compaction', 'certificates', 'backups'];

/** What the members warn of themselves. Those that say the same share a line. */
function* reported(check: string, up: readonly Answering[]): Generator<Finding> {
  const all = up.flatMap((one) => (one.warnings ?? []).map((warning) => ({ one, ...warning })));
  const own = all.filter((warning) => warning.check === check);
  for (const [problem, same] of Map.groupBy(own, (warning) => warning.problem))
    yield ['warning', `On ${namesOf(same.map(({ one }) => one))}: ${problem}`, same[0]!.advice];
}

/** Says where a check has seen nothing, so that it is not taken to have passed there. */
function* gaps(check: string, up: readonly Answering[], cluster: ClusterFacts): Generator<Finding> {
  const skipped = (members: readonly MemberFacts[], why: string, advice: string): Finding[] =>
    members.length === 0 ? [] : [['skipped', `Not checked on ${namesOf(members)}: ${why}.`, advice]];
  if (check === 'ports' && cluster.isAuthEnabled === null)
    yield ['skipped', 'The cluster does not say whether authentication is on.', 'Run `doctor` as root.'];
  if (check === 'ports' || check === 'quorum') return;
  const down = cluster.members.filter(({ status }) => typeof status === 'string');
  yield* skipped(down, 'no answer', 'See quorum.');
  const unmeasured = NEED_METRICS.includes(check) ? up.filter(({ scrape }) => scrape === null) : [];
  for (const [why, same] of Map.groupBy(unmeasured, ({ scrapeProblem }) => scrapeProblem))
    yield* skipped(
      same,
      `/metrics at the client URL could not be read (${why})`,
      'Mend that, or check it in your monitoring.',
    );
  const silent = NEED_WARNINGS.includes(check) ? up.filter(({ warnings }) => warnings === null) : [];
  yield* skipped(silent, "the member's own warnings were refused", 'Run `doctor` as root.');
}

/** The findings of each check, by its name. */
export function examine(cluster: ClusterFacts): [check: string, findings: Finding[]][] {
  const up = cluster.members.filter((one): one is Answering => typeof one.status !== 'string');
  return Object.entries(CHECKS).map(([name, check]) => [
    name,
    [...check(up, cluster), ...reported(name, up), ...gaps(name, up, cluster)],
  ]);
}

/**
 * Start-up steps that bring the WAL and the store into the state raft starts from.
 *
 *     finishInstall          completes a snapshot installation that a crash interrupted
 *     checkLogMatchesStore   refuses to start if one of the two was lost or replaced, since the member could
 *                            then vote twice or lose acknowledged writes (case 25)
 *     checkSameOrigin        refuses the log of another member or of an earlier cluster
 *     checkRestored          refuses a restored store with the log from before the restore
 *     bootstrap              writes the first entries of a new cluster
 *     forceSingleMember      implements `--force-new-cluster`, which `forceOnce` keeps from acting twice
 */
import type { Store } from '@quorate/mvcc';
import { etcdApi } from '@quorate/proto';
import { EMPTY_CONF, type HardState, NONE } from '@quorate/raft';
import type { Disk, Recovered, Wal, WalBatch } from '@quorate/wal';
import { bootstrapEntries } from '../cluster/bootstrap.ts';
import type { FolderMembers } from '../cluster/flags-check.ts';
import { forceNewCluster } from '../cluster/force-new.ts';
import type { PlannedCluster } from '../cluster/plan.ts';
import type { MemberConfig } from '../config/member-config.ts';
import { type DataFolder, DataFolderError, RESTORE_TAG } from '../data-folder/data-folder.ts';
import type { Markers } from '../data-folder/markers.ts';
import type { Env } from '../env.ts';
import { completion } from '../errors.ts';
import { clusterVersionOf, compareVersions, parseVersion } from '../membership/cluster-version.ts';
import { FEATURE_LEVEL, whyTooOld } from '../membership/features.ts';
import { hasStarted, type Members } from '../membership/members.ts';
import { clearIntent, readIntent } from '../snapshots/install-intent.ts';
import type { MemberIdentity } from '../transport/owner.ts';
import { haveDifferentTags } from './pair-tag.ts';
import type { World } from './world.ts';

const FORCED_MARKER = 'forced';

/**
 * Refuses data from a newer cluster version or feature level, which this server may not understand (sem-198).
 */
export function checkVersion({ clusterVersion, downgradeTarget, featureLevel }: Members): void {
  const tooOld = whyTooOld(FEATURE_LEVEL, featureLevel);
  if (tooOld !== null) throw new DataFolderError('newer-cluster', tooOld);
  const own = parseVersion(etcdApi.version);
  const agreed = clusterVersion === null ? null : parseVersion(clusterVersion);
  if (own === null || agreed === null || compareVersions(own, agreed) >= 0) return;
  if (downgradeTarget === clusterVersionOf(own)) return;
  throw new DataFolderError(
    'newer-cluster',
    `invalid downgrade; server version ${etcdApi.version} is lower than determined cluster version ${clusterVersion}`,
  );
}

/**
 * Finishes what a crash interrupted between the store's replacement and the log's restart.
 * @returns the hard state saved with the restarted log; null when there was nothing to do
 */
export async function finishInstall(
  config: MemberConfig,
  world: World,
  wal: Wal,
  recovered: Recovered,
  store: Store,
  members: Members,
): Promise<HardState | null> {
  const intent = readIntent(world.disk, config.dataDirectory);
  if (intent === null) return null;
  const { index, term } = intent;
  const replaced = store.appliedIndex === index && store.appliedTerm === term;
  let hardState: HardState | null = null;
  if (replaced && members.conf !== null && wal.term(index) !== term) {
    const saved = recovered.hardState ?? { term: 0, vote: NONE, commit: 0 };
    // The saved vote belongs to the saved term and does not carry over to a later one.
    hardState = {
      term: Math.max(saved.term, term),
      vote: term > saved.term ? NONE : saved.vote,
      commit: index,
    };
    await append(wal, {
      entries: [],
      hardState,
      snapshotMarker: { index, term, conf: members.conf },
      mustSync: true,
    });
    world.env.log.log('info', 'finished installing a snapshot', { index, term });
  }
  clearIntent(world.disk, config.dataDirectory);
  return hardState;
}

function append(wal: Wal, batch: WalBatch): Promise<void> {
  return completion((done) => wal.append(batch, done));
}

/**
 * Calls `force` at the first of the starts that have `--force-new-cluster`. The flag may be left in a unit
 * file, and must not remove the members that were added since.
 */
export async function forceOnce(
  config: MemberConfig,
  markers: Markers,
  env: Env,
  force: () => Promise<void>,
): Promise<void> {
  if (!config.forceNewCluster) markers.remove(FORCED_MARKER);
  else if (markers.has(FORCED_MARKER)) {
    env.log.log('warn', 'ignoring --force-new-cluster, which has been used on this folder', {
      hint: 'remove the flag; it acts again after a start without it',
    });
  } else {
    await force();
    markers.add(FORCED_MARKER);
  }
}

export async function forceSingleMember(
  wal: Wal,
  { memberId }: MemberIdentity,
  store: Store,
  members: Members,
  hardState: HardState,
  env: Env,
): Promise<HardState> {
  const applied = { index: store.appliedIndex, conf: members.conf ?? EMPTY_CONF };
  const forced = forceNewCluster(wal, memberId, applied, hardState, env.wallMs());
  const { entries, removedCount } = forced;
  env.log.log('warn', 'forcing a new cluster of this member alone', { removed: removedCount });
  await append(wal, { entries, hardState: forced.hardState, mustSync: true });
  return forced.hardState;
}

function mismatch(folder: DataFolder, what: string): DataFolderError {
  return new DataFolderError(
    'inconsistent',
    `log and store do not belong together (${what}); ` +
      `one of ${folder.walDirectory} and ${folder.storeDirectory} was lost or replaced. ` +
      'Keep both, and put the right one back; otherwise replace this member, or restore a backup into a new folder',
  );
}

/** Call it before a log is created. The store comes second, so a first start never leaves it alone. */
export function checkNoStore({ disk }: World, folder: DataFolder): void {
  if (disk.list(folder.storeDirectory).some((name) => name.endsWith('.mdb')))
    throw mismatch(folder, 'there is a store but no log: check --wal-dir');
}

/** Call it before the log is opened, which may repair it. */
export function checkSameOrigin({ disk }: World, folder: DataFolder): void {
  if (haveDifferentTags(disk, folder))
    throw mismatch(folder, 'their files pair-* differ, so the log is that of another store: check --wal-dir');
}

/**
 * Any log that still has its first entries fits a restored store by index and term, and would undo the
 * restore.
 */
export function checkRestored({ disk }: World, { clusterId }: MemberIdentity, folder: DataFolder): void {
  for (const name of disk.list(folder.storeDirectory)) {
    const restoredFor = RESTORE_TAG.exec(name)?.[1];
    if (restoredFor === undefined) continue;
    if (restoredFor !== clusterId.toString(16))
      throw mismatch(folder, 'the store was restored for another cluster than that of the log');
    if (disk.exists(`${folder.walDirectory}/${name}`)) continue;
    throw new DataFolderError(
      'inconsistent',
      `${folder.walDirectory} lacks the file ${name}: it holds the log from before a restore, ` +
        'or the log was moved without that file',
    );
  }
}

/** Whether a restore or a migration has made the folder, and whether its cluster has done anything since. */
export function originOf(
  { disk }: World,
  folder: DataFolder,
  wal: Wal,
  store: Store,
  members: Members,
): FolderMembers['origin'] {
  if (!disk.list(folder.storeDirectory).some((name) => RESTORE_TAG.test(name))) return 'bootstrapped';
  const isUsed = wal.lastIndex() > store.appliedIndex || members.list().some(hasStarted);
  return isUsed ? 'restored-and-used' : 'restored';
}

export function hasLog(disk: Disk, directory: string): boolean {
  return disk.list(directory).some((name) => name.endsWith('.wal'));
}

export function checkLogMatchesStore(wal: Wal, recovered: Recovered, store: Store, folder: DataFolder): void {
  const { appliedIndex } = store;
  const problem = (what: string) => mismatch(folder, what);
  if (recovered.created && appliedIndex > 0) {
    throw problem(`the log is new, the store has applied entry ${appliedIndex}`);
  }
  if (appliedIndex > wal.lastIndex()) {
    throw problem(`the store has applied entry ${appliedIndex}, the log ends at ${wal.lastIndex()}`);
  }
  if (appliedIndex + 1 < wal.firstIndex()) {
    throw problem(`the store has applied entry ${appliedIndex}, the log begins at ${wal.firstIndex()}`);
  }
  const term = wal.term(appliedIndex);
  if (appliedIndex > 0 && term !== undefined && term !== store.appliedTerm) {
    throw problem(
      `entry ${appliedIndex} has term ${term} in the log, the store applied one of term ${store.appliedTerm}`,
    );
  }
}

/**
 * Writes the initial entries if the log is empty.
 * @returns raft's initial hard state; whatever the store has applied counts as committed
 */
export async function bootstrap(
  wal: Wal,
  saved: HardState | null,
  store: Store,
  cluster: PlannedCluster | null,
): Promise<HardState> {
  if (cluster === null || wal.lastIndex() > 0) {
    const known = saved ?? { term: store.appliedTerm, vote: NONE, commit: 0 };
    return { ...known, commit: Math.max(known.commit, store.appliedIndex) };
  }
  // A joining member gets all entries from the leader. It may have voted before receiving any.
  if (cluster.peers !== undefined) return saved ?? { term: 0, vote: NONE, commit: 0 };
  const { entries, hardState } = bootstrapEntries(cluster);
  await append(wal, { entries, hardState, mustSync: true });
  return hardState;
}

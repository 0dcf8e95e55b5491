/**
 * Creates a data folder from a snapshot file saved from Quorate or etcd (3.4 or later), or from the store of
 * another data folder.
 *
 * The cluster gets a new id; keys, revisions, leases, alarms and users come from the snapshot. Clients may
 * have seen later revisions, so the new cluster skips those (`../../server/src/apply/revision-jump.ts`).
 */
import { readFileSync, statSync } from 'node:fs';
import { basename, dirname } from 'node:path';
import {
  GAPS_TABLE,
  gapRow,
  hasStore,
  MAX_REVISION,
  type SnapshotInfo,
  type StoreBuilder,
} from '@quorate/mvcc';
import {
  ALARMS_TABLE,
  Alarms,
  AuthStore,
  addAncestor,
  BOOTSTRAP_TERM,
  encodeAlarmKey,
  followingRow,
  MOVE_TABLE,
  SPOOL_FOLDER,
  STORE_FOLDER,
  STREAM_NAME,
  STREAM_NAME_FILE,
  StateHash,
} from '@quorate/server/internal';
import { type ClusterPlan, planCluster } from './cluster-plan.ts';
import { clusterIdOf } from './copy.ts';
import { copyState } from './copy-state.ts';
import { badSource, OfflineError } from './errors.ts';
import { checkTrailer, digestOf, withEtcdDatabase } from './etcd-format/etcd-database.ts';
import { statOrNull, withMemberStore } from './files.ts';
import { hashKv } from './hash.ts';
import { makeFolder, type NewFolder } from './new-folder.ts';

export interface RestoreOptions extends NewFolder, ClusterPlan {
  /** A snapshot file, etcd's database, or one of our data folders. */
  readonly snapshotPath: string;
  /** Skips the SHA-256 check. Only a snapshot file has that checksum. */
  readonly skipHashCheck: boolean;
  /**
   * Added to the snapshot's revision, as by etcdutl. By default, the new cluster skips ahead at its start.
   */
  readonly bumpRevision?: number | undefined;
  /** As in etcdutl, must be set exactly when `bumpRevision` is positive. */
  readonly markCompacted?: boolean;
  /** The cluster keeps the snapshot's revision, and turns clients away until `migrate cutover` opens it. */
  readonly follow?: boolean;
}

export interface Restored {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly revision: number;
  readonly compactRevision: number;
  /** Whether authentication is enabled in the restored data. */
  readonly authEnabled: boolean;
}

/** @throws OfflineError, after removing whatever was written */
export async function restoreSnapshot(given: RestoreOptions): Promise<Restored> {
  const { snapshotPath, skipHashCheck, follow = false } = given;
  if (follow && (given.bumpRevision || statOrNull(snapshotPath)?.isDirectory()))
    throw new OfflineError('bad-flags', '--follow needs a snapshot file, and no --bump-revision');
  const options = follow ? { ...given, bumpRevision: 0 } : given;
  checkBump(options);
  if (statOrNull(snapshotPath)?.isDirectory() && hasStore(`${snapshotPath}/${STORE_FOLDER}`))
    return restoreStore(options);
  refusePartOfFolder(snapshotPath);
  const digest = digestOf(snapshotPath);
  // A member that was restored without `follow` gets another cluster id, so the others refuse it.
  const start = follow ? 'follow' : `${options.bumpRevision}`;
  const cluster = await planCluster(options, [digest.toString('hex'), start]);
  if (!skipHashCheck) checkTrailer(snapshotPath, digest);
  return withEtcdDatabase(snapshotPath, async (database) => {
    const info = await makeFolder(options, cluster, {
      sizeBytes: statSync(snapshotPath).size,
      fill(builder): SnapshotInfo {
        const revision = database.copyTo(builder);
        if (follow) builder.putMeta(MOVE_TABLE, ...followingRow());
        return {
          // The store already holds the members, so the bootstrap entries count as applied.
          appliedIndex: cluster.members.length,
          appliedTerm: BOOTSTRAP_TERM,
          ...bumped(builder, { revision, compactRevision: database.compactRevision }, options),
        };
      },
    });
    const { clusterId, memberId } = cluster;
    const { revision, compactRevision } = info;
    return { clusterId, memberId, revision, compactRevision, authEnabled: database.authEnabled };
  });
}

/**
 * With etcd, one names the database inside the folder. Ours is no bbolt file, and would be called damaged.
 */
function refusePartOfFolder(path: string): void {
  const store = path.endsWith('.mdb') ? dirname(path) : path;
  if (basename(store) === STORE_FOLDER && statOrNull(store)?.isDirectory() && hasStore(store))
    throw badSource(`${path} is part of a data folder: give ${dirname(store)} instead`);
}

/** The last resort of a lone member whose log is damaged or lost, as `member/snap/db` is for etcd. */
async function restoreStore(options: RestoreOptions): Promise<Restored> {
  const { snapshotPath: source } = options;
  if (!options.skipHashCheck) {
    throw badSource(
      `${source} is a data folder: --skip-hash-check restores its store, without what is only in its log`,
    );
  }
  return withMemberStore(source, async (store) => {
    if (store.appliedIndex === 0) throw badSource(`the store in ${source} is empty`);
    const stateHash = new StateHash();
    stateHash.reload(store);
    // The state hash covers leases and users too, but only samples large values.
    const origin = [store.appliedIndex, `${stateHash.now.hash}`, (await hashKv(store, 0)).hash];
    const ancestor = formerClusterId(source);
    const cluster = await planCluster(options, [...origin, `${ancestor}`, `${options.bumpRevision}`]);
    const { revision, compactRevision } = await makeFolder(options, cluster, {
      sizeBytes: store.sizes().totalBytes,
      async fill(builder): Promise<SnapshotInfo> {
        await copyState(store, builder);
        if (ancestor !== null) addAncestor(builder, ancestor);
        // As from a snapshot file. Without CORRUPT, disputed data would pass for sound.
        for (const alarm of new Alarms(store).list())
          builder.putMeta(ALARMS_TABLE, encodeAlarmKey(alarm), new Uint8Array(0));
        // Indexes continue from the old log, because leases are identified by the index of their grant.
        const appliedIndex = Math.max(store.appliedIndex, cluster.members.length);
        return { appliedIndex, appliedTerm: store.appliedTerm, ...bumped(builder, store, options) };
      },
    });
    const { clusterId, memberId } = cluster;
    return { clusterId, memberId, revision, compactRevision, authEnabled: new AuthStore(store).isEnabled };
  });
}

/** The log has the id. The name of the folder's backup begins with it, and outlasts a lost log. */
function formerClusterId(dataDirectory: string): bigint | null {
  try {
    return clusterIdOf({ dataDirectory, walDirectory: null });
  } catch {
    const path = `${dataDirectory}/${SPOOL_FOLDER}/${STREAM_NAME_FILE}`;
    const stream = statOrNull(path) === null ? '' : readFileSync(path, 'utf8');
    return STREAM_NAME.test(stream) ? BigInt(`0x${stream.split('-')[0]}`) : null;
  }
}

type Bump = Pick<RestoreOptions, 'bumpRevision' | 'markCompacted'>;
type Revisions = Pick<SnapshotInfo, 'revision' | 'compactRevision'>;

/** @throws OfflineError unless both options are set, or neither */
export function checkBump({ bumpRevision = 0, markCompacted = false }: Bump): void {
  if (bumpRevision > 0 !== markCompacted)
    throw new OfflineError('bad-flags', '--mark-compacted required if --revision-bump > 0');
}

/**
 * The revisions that the restored store starts with. By default, it opens a gap after them.
 * @throws OfflineError
 */
export function bumped(
  builder: StoreBuilder,
  source: Revisions,
  { bumpRevision, markCompacted }: Bump,
): Revisions {
  if (bumpRevision === undefined) {
    builder.putMeta(GAPS_TABLE, ...gapRow(source.revision, null));
    return { revision: source.revision, compactRevision: source.compactRevision };
  }
  // The other half is for the writes that follow.
  const maxBump = Math.floor(Math.max(MAX_REVISION - source.revision, 0) / 2);
  if (bumpRevision > maxBump) throw new OfflineError('bad-flags', `--bump-revision is at most ${maxBump}`);
  const revision = source.revision + bumpRevision;
  return { revision, compactRevision: markCompacted ? revision : source.compactRevision };
}

/**
 * Creates a data folder from a snapshot file saved from Quorate or etcd (3.4 or later).
 *
 * The cluster gets a new id; keys, revisions, leases, alarms and users come from the snapshot. Clients that
 * have seen later revisions would silently miss changes. `bumpRevision` with `markCompacted` prevents that by
 * making every old watch fail as compacted.
 */
import { statSync } from 'node:fs';
import { MAX_REVISION, type SnapshotInfo } from '@quorate/mvcc';
import { BOOTSTRAP_TERM } from '../cluster/bootstrap.ts';
import { type ClusterPlan, planCluster } from './cluster-plan.ts';
import { OfflineError } from './errors.ts';
import { checkTrailer, digestOf, withEtcdDatabase } from './etcd-format/etcd-database.ts';
import { makeFolder, type NewFolder } from './new-folder.ts';

export interface RestoreOptions extends NewFolder, ClusterPlan {
  readonly snapshotPath: string;
  /** Skips the SHA-256 check, for a database that was copied out of a data folder and has no trailer. */
  readonly skipHashCheck: boolean;
  /** Added to the snapshot's revision. */
  readonly bumpRevision: number;
  /** As in etcdutl, must be set exactly when `bumpRevision` is positive. */
  readonly markCompacted: boolean;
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
export async function restoreSnapshot(options: RestoreOptions): Promise<Restored> {
  const { snapshotPath, skipHashCheck } = options;
  checkBump(options);
  const digest = digestOf(snapshotPath);
  const cluster = await planCluster(options, [digest.toString('hex'), options.bumpRevision]);
  if (!skipHashCheck) checkTrailer(snapshotPath, digest);
  return withEtcdDatabase(snapshotPath, async (database) => {
    const info = await makeFolder(options, cluster, {
      sizeBytes: statSync(snapshotPath).size,
      fill(builder): SnapshotInfo {
        const revision = database.copyTo(builder);
        return {
          // The store already holds the members, so the bootstrap entries count as applied.
          appliedIndex: cluster.members.length,
          appliedTerm: BOOTSTRAP_TERM,
          ...bumped({ revision, compactRevision: database.compactRevision }, options),
        };
      },
    });
    const { clusterId, memberId } = cluster;
    const { revision, compactRevision } = info;
    return { clusterId, memberId, revision, compactRevision, authEnabled: database.authEnabled };
  });
}

type Bump = Pick<RestoreOptions, 'bumpRevision' | 'markCompacted'>;
type Revisions = Pick<SnapshotInfo, 'revision' | 'compactRevision'>;

/** @throws OfflineError unless both options are set, or neither */
export function checkBump({ bumpRevision, markCompacted }: Bump): void {
  if (bumpRevision > 0 !== markCompacted)
    throw new OfflineError('bad-flags', '--mark-compacted required if --revision-bump > 0');
}

/** The revisions that the restored store starts with. @throws OfflineError */
export function bumped(source: Revisions, { bumpRevision, markCompacted }: Bump): Revisions {
  // The other half is for the writes that follow.
  const maxBump = Math.floor(Math.max(MAX_REVISION - source.revision, 0) / 2);
  if (bumpRevision > maxBump) throw new OfflineError('bad-flags', `--bump-revision is at most ${maxBump}`);
  const revision = source.revision + bumpRevision;
  return { revision, compactRevision: markCompacted ? revision : source.compactRevision };
}

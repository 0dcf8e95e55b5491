/**
 * Chooses the etcd data folder to migrate.
 *
 * A follower may lack acknowledged writes, and its folder does not show that. But each such write is in the
 * logs of a majority. So among the folders of a majority, the one that would win an election has them all:
 * that whose last entry has the highest term, and then the highest index (Raft thesis §3.6.1).
 */

import type { MemberIdentity } from '@quorate/server/internal';
import { formatId } from '@quorate/server/internal';
import { badSource, OfflineError } from './errors.ts';
import { type EtcdDatabase, withEtcdDatabase } from './etcd-format/etcd-database.ts';
import { identityOf, voterSetsOf } from './etcd-format/etcd-members.ts';
import { type EtcdLog, readEtcdLog } from './etcd-format/etcd-wal.ts';
import { lockShared, statOrNull } from './files.ts';

/** The files of a stopped etcd member. */
export interface EtcdFolder {
  /** Holds `member/snap/db` and `member/wal`. */
  readonly directory: string;
  /** Null: inside the data folder. */
  readonly walDirectory: string | null;
}

interface Candidate extends MemberIdentity {
  readonly folder: EtcdFolder;
  readonly lastTerm: number;
  readonly lastIndex: number;
  readonly appliedIndex: number;
  readonly voterSets: readonly ReadonlySet<bigint>[];
}

/** Runs `work` while no etcd can start on the folder. @throws OfflineError */
export async function withEtcdFolder<T>(
  folder: EtcdFolder,
  work: (database: EtcdDatabase, log: EtcdLog) => T | Promise<T>,
): Promise<T> {
  const path = `${folder.directory}/member/snap/db`;
  if (statOrNull(path) === null) {
    throw new OfflineError(
      'not-found',
      `${folder.directory} is no data folder of etcd: it has no member/snap/db`,
    );
  }
  const lock = lockShared(path);
  try {
    return await withEtcdDatabase(path, (database) => work(database, logOf(folder, database.appliedIndex)));
  } finally {
    lock.release();
  }
}

/**
 * The result does not depend on the order of `folders`, since every new member must begin with the same one.
 * @param assumeNewest whether folders of less than a majority will do
 * @throws OfflineError
 */
export async function newestFolder(
  folders: readonly EtcdFolder[],
  assumeNewest: boolean,
): Promise<EtcdFolder> {
  const candidates: Candidate[] = [];
  for (const folder of folders) candidates.push(await inspect(folder));
  const [newest] = candidates.sort(
    (a, b) =>
      b.lastTerm - a.lastTerm ||
      b.lastIndex - a.lastIndex ||
      b.appliedIndex - a.appliedIndex ||
      Number(a.memberId - b.memberId),
  );
  if (newest === undefined) throw new OfflineError('bad-flags', '--etcd-data-dir is required');
  const stranger = candidates.find(({ clusterId }) => clusterId !== newest.clusterId);
  if (stranger !== undefined)
    throw badSource(
      `${newest.folder.directory} and ${stranger.folder.directory} belong to different clusters`,
    );
  if (!assumeNewest) checkMajority(newest, candidates);
  return newest.folder;
}

function checkMajority({ folder, voterSets }: Candidate, candidates: readonly Candidate[]): void {
  for (const voters of voterSets) {
    const missing = [...voters].filter((id) => !candidates.some(({ memberId }) => memberId === id));
    if (2 * missing.length < voters.size) continue;
    const absent = missing.length === 0 ? '' : ` (not given: ${missing.map(formatId).join(', ')})`;
    throw badSource(
      `${folder.directory} may lack acknowledged writes: repeat --etcd-data-dir for the folders of a majority ` +
        `of the ${voters.size} voters${absent}, or accept that loss with --assume-newest`,
    );
  }
}

function inspect(folder: EtcdFolder): Promise<Candidate> {
  return withEtcdFolder(folder, (database, log): Candidate => {
    const { appliedIndex } = database;
    // A log that was just cut has its last entry in the file before.
    const lastTerm = log.lastTerm || (appliedIndex > 0 ? logOf(folder, appliedIndex - 1).lastTerm : 0);
    const voterSets = voterSetsOf(database, log);
    return { folder, ...identityOf(log), lastTerm, lastIndex: log.lastIndex, appliedIndex, voterSets };
  });
}

function logOf({ directory, walDirectory }: EtcdFolder, after: number): EtcdLog {
  return readEtcdLog(walDirectory ?? `${directory}/member/wal`, after);
}

/**
 * Creates the data folder for a restore or migration: a filled store, and a log that starts after it.
 *
 * The log holds only a snapshot marker, so a member that joins later gets a snapshot instead of an incomplete
 * log. Members created from the same source and cluster plan have identical state and form one cluster. A
 * failure removes the partial folder; after a crash, the `restoring` file stops a server from using it.
 */
import { randomBytes } from 'node:crypto';
import { existsSync, lstatSync, mkdirSync, readdirSync, rmdirSync, rmSync } from 'node:fs';
import { dirname } from 'node:path';
import type { SnapshotInfo, StoreBuilder } from '@quorate/mvcc';
import { EMPTY_CONF } from '@quorate/raft';
import type { InitialCluster } from '@quorate/server/internal';
import {
  createEmptyFile,
  type DataFolder,
  DataFolderError,
  dataDirectoryOf,
  FILES_OF_OPENING,
  openDataFolder,
  RESTORE_MARKER,
  unstartedMember,
  writeInitialMembers,
  writeLog,
} from '@quorate/server/internal';
import { nodeDisk } from '@quorate/wal';
import { OfflineError } from './errors.ts';
import { createStore, OFFLINE_ENV } from './files.ts';

/** Formatting a report costs a tenth as much as loading a record. */
const RECORDS_PER_REPORT = 100;

export interface NewFolder {
  readonly dataDirectory: string;
  /** Null: inside the data folder. */
  readonly walDirectory: string | null;
  /** Told again and again how many records the new store has. */
  readonly onProgress?: (records: number) => void;
}

/** How the store gets its contents. */
export interface FolderContents {
  /** Fills the builder, and returns the position in the log and the revisions of that state. */
  fill(builder: StoreBuilder): SnapshotInfo | Promise<SnapshotInfo>;
  /** Applies further entries to the finished store, and returns the position of the last. */
  continue?(storeDirectory: string): Promise<{ readonly index: number; readonly term: number }>;
  /** Replaces the planned cluster id, if that depends on what `fill` finds. */
  clusterId?(): bigint;
  /** Upper bound of what will be stored. */
  readonly sizeBytes: number;
}

/** @throws OfflineError when the folder is not empty; what `contents` throws */
export function makeFolder(
  target: NewFolder,
  cluster: InitialCluster,
  contents: FolderContents,
): Promise<SnapshotInfo> {
  return fillFolder(target, async (folder) => {
    const conf = { ...EMPTY_CONF, voters: cluster.members.map(({ id }) => id) };
    let { clusterId } = cluster;
    const built = await createStore(folder.storeDirectory, contents.sizeBytes, async (builder) => {
      const filled = await contents.fill(reporting(builder, target));
      writeInitialMembers(builder, cluster.members.map(unstartedMember), conf);
      clusterId = contents.clusterId?.() ?? clusterId;
      return filled;
    });
    const last = await contents.continue?.(folder.storeDirectory);
    const info = last === undefined ? built : { ...built, appliedIndex: last.index, appliedTerm: last.term };
    await writeLog(nodeDisk, folder.walDirectory, { ...cluster, clusterId }, conf, info);
    // See `RESTORE_TAG`. Random, because a second restore of the same file is otherwise like the first.
    const tag = `restore-${clusterId.toString(16)}-${randomBytes(8).toString('hex')}`;
    for (const directory of [folder.walDirectory, folder.storeDirectory])
      createEmptyFile(nodeDisk, directory, tag);
    return info;
  });
}

function reporting(builder: StoreBuilder, { onProgress }: NewFolder): StoreBuilder {
  let count = 0;
  let nextReport = 0;
  return {
    putMeta: (table, key, value) => builder.putMeta(table, key, value),
    addRecords(records) {
      builder.addRecords(records);
      count += records.length;
      if (count < nextReport) return;
      nextReport = count + RECORDS_PER_REPORT;
      onProgress?.(count);
    },
    finish: (info, done) => builder.finish(info, done),
    abort: () => builder.abort(),
  };
}

/**
 * Runs `fill` on a new, locked folder that no server starts from until it has succeeded. A failure removes
 * only what this call has made.
 */
export async function fillFolder<T>(target: NewFolder, fill: (folder: DataFolder) => Promise<T>): Promise<T> {
  const { walDirectory } = target;
  const dataDirectory = dataDirectoryOf(target.dataDirectory);
  const unfinished = `${dataDirectory}/${RESTORE_MARKER}`;
  const existed = existsSync(dataDirectory);
  // Before the log's folder, whose path may lead through it.
  if (!existed) nodeDisk.makeDirectory(dataDirectory);
  if (!isEmptyFolder(dataDirectory)) {
    const hint = existsSync(unfinished) ? ': another restore is running, or was interrupted' : '';
    throw new OfflineError('bad-target', `data-dir "${dataDirectory}" not empty or could not be read${hint}`);
  }
  const made: string[] = [];
  let isMarked = false;
  const missingParents = walDirectory === null ? [] : missingParts(dirname(walDirectory));
  let folder: DataFolder | undefined;
  try {
    // First of all, since a server would take a folder with only its `format` for that of a new member.
    const mark = nodeDisk.open(unfinished, 'create');
    isMarked = true;
    mark.sync();
    mark.close();
    nodeDisk.syncDirectory(dataDirectory);
    // A link may lead to `member`, which opening the data folder makes.
    const waitsForLink = missingParents.some((path) =>
      lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink(),
    );
    if (walDirectory !== null && !waitsForLink) made.push(claimWalFolder(walDirectory));
    folder = openDataFolder(
      { directory: dataDirectory, walDirectory, isRestoring: true },
      nodeDisk,
      () => null,
      OFFLINE_ENV.log,
    );
    made.push(folder.storeDirectory);
    if (walDirectory === null) made.push(folder.walDirectory);
    else if (waitsForLink) made.unshift(claimWalFolder(walDirectory));
    const result = await fill(folder);
    nodeDisk.remove(unfinished);
    nodeDisk.syncDirectory(dataDirectory);
    folder.release();
    return result;
  } catch (error) {
    folder?.release();
    // Opening may have failed halfway. But whoever else holds the lock owns those files.
    const isTaken = folder === undefined && error instanceof DataFolderError && error.code === 'locked';
    if (isMarked && !isTaken) made.push(...FILES_OF_OPENING.map((name) => `${dataDirectory}/${name}`));
    for (const path of made) rmSync(path, { recursive: true, force: true });
    for (const path of missingParents) removeEmpty(path);
    if (isMarked) rmSync(unfinished, { force: true });
    if (!existed) removeEmpty(dataDirectory);
    throw error;
  }
}

/** Only making it proves that it is new, whatever links, `..` or another restore do. @returns `path` */
function claimWalFolder(path: string): string {
  nodeDisk.makeDirectory(dirname(path));
  try {
    mkdirSync(path, { mode: 0o700 });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    throw new OfflineError(
      'bad-target',
      `wal-dir "${path}" exists: move it aside, or use a new folder inside it, for the member too`,
    );
  }
  return path;
}

/** The path and its ancestors, as far as they are absent or links to nothing. */
function missingParts(path: string): string[] {
  return existsSync(path) || path === dirname(path) ? [] : [path, ...missingParts(dirname(path))];
}

function removeEmpty(path: string): void {
  try {
    rmdirSync(path);
  } catch {
    // Another process has put a file there, so the folder stays.
  }
}

function isEmptyFolder(path: string): boolean {
  try {
    return readdirSync(path).length === 0;
  } catch {
    // An unreadable folder, or a file, is just as unusable.
    return false;
  }
}

/** Opening, locking and building the files that the offline tools work on. */
import { lstatSync, type Stats, statSync } from 'node:fs';
import {
  buildStore,
  hasStore,
  mapSizeFor,
  openStore,
  type SnapshotInfo,
  type Store,
  type StoreBuilder,
} from '@quorate/mvcc';
import {
  completion,
  type DataFolder,
  DataFolderError,
  dataDirectoryOf,
  type Env,
  nodeEnv,
  openDataFolder,
  STORE_FOLDER,
} from '@quorate/server/internal';
import { DiskError, lockShared as lockFileShared, nodeDisk } from '@quorate/wal';
import { badSource, OfflineError } from './errors.ts';

/** The real clock and timers, with a logger that discards everything. */
export const OFFLINE_ENV: Env = nodeEnv({ log() {} });

/** Returns null if nothing is at `path`. Unlike `existsSync`, it throws when permission is denied. */
export function statOrNull(path: string): Stats | null {
  try {
    return statSync(path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ENOTDIR') return null;
    throw error;
  }
}

/** Opens the store in `directory` for the duration of `work`. */
export async function withStore<T>(
  directory: string,
  work: (store: Store) => Promise<T>,
  quotaBytes = 0,
): Promise<T> {
  const store = openStore({
    storage: { directory },
    monotonicMs: OFFLINE_ENV.monotonicMs,
    afterPoll: OFFLINE_ENV.afterPoll,
    mapSizeBytes: mapSizeFor(quotaBytes),
    // The tools have no log, but whoever runs one must learn that the earlier release no longer opens the
    // folder.
    onConversion: ({ from, to, isComplete }) => {
      if (!isComplete) console.error(`Converting ${directory} from data format ${from} to ${to}.`);
    },
  });
  try {
    return await work(store);
  } finally {
    await store.close();
  }
}

/**
 * Locks a member's data folder and opens its store for the duration of `work`.
 * @throws OfflineError if it is not a data folder, a server is using it, or root would write into another's
 */
export async function withMemberStore<T>(directory: string, work: (store: Store) => Promise<T>): Promise<T> {
  const folder = lockFolder(directory);
  try {
    return await withStore(folder.storeDirectory, (store) => {
      folder.raiseFormat();
      return work(store);
    });
  } finally {
    folder.release();
  }
}

/** Root would leave files that the member cannot open, and write wherever the member's user has put links. */
function checkOwner(path: string): void {
  if (process.geteuid?.() !== 0) return;
  const owner = lstatSync(path).uid || statSync(path).uid;
  if (owner !== 0)
    throw new OfflineError(
      'bad-source',
      `${path} is not root's: run this as its owner, with sudo -u '#${owner}'`,
    );
}

/** Creates a store in `directory`. @param sizeBytes upper bound on what `fill` adds */
export async function createStore(
  directory: string,
  sizeBytes: number,
  fill: (builder: StoreBuilder) => SnapshotInfo | Promise<SnapshotInfo>,
): Promise<SnapshotInfo> {
  const { afterPoll } = OFFLINE_ENV;
  const builder = buildStore({
    storage: { directory },
    afterPoll,
    mapSizeBytes: mapSizeFor(sizeBytes),
    memoryBytes: process.availableMemory(),
  });
  try {
    const info = await fill(builder);
    await completion((done) => builder.finish(info, done));
    return info;
  } catch (error) {
    builder.abort();
    throw error;
  }
}

/**
 * @param options.keepFormat for a caller that only copies files, as root may
 * @throws OfflineError as `withMemberStore` does
 */
export function lockFolder(path: string, { keepFormat = false } = {}): DataFolder {
  const directory = dataDirectoryOf(path);
  const store = `${directory}/${STORE_FOLDER}`;
  if (!statOrNull(store)?.isDirectory() || !hasStore(store))
    throw new OfflineError('not-found', `${directory} is not the data folder of a member`);
  if (!keepFormat) checkOwner(store);
  try {
    return openDataFolder(
      { directory, walDirectory: null, keepFormat },
      nodeDisk,
      () => null,
      OFFLINE_ENV.log,
    );
  } catch (error) {
    if (!(error instanceof DataFolderError)) throw error;
    const code = error.code === 'locked' ? 'in-use' : 'bad-source';
    throw new OfflineError(code, error.message, { cause: error });
  }
}

/**
 * Takes bbolt's read lock, which other readers share and a running etcd excludes.
 * @throws OfflineError if a server is using the file, DiskError if it cannot be opened
 */
export function lockShared(path: string): { release(): void } {
  try {
    return lockFileShared(path);
  } catch (cause) {
    const code = cause instanceof DiskError ? cause.code : '';
    if (code === 'LOCKED') {
      throw new OfflineError('in-use', `an etcd server uses ${path}: stop it first`, { cause });
    }
    if (code === 'NO_FLOCK_COMMAND' || code === 'LOCK_FAILED') {
      throw badSource(`cannot lock ${path}: the command flock is needed`, { cause });
    }
    throw cause;
  }
}

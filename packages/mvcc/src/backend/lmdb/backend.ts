/**
 * The LMDB backend. The folder holds `store-000001.mdb` and its lock file.
 *
 * Each generation is written to a `.tmp` file, synced and renamed to the next number; the old one is removed
 * only after the folder is synced. At startup the highest number wins and the other files are removed.
 *
 * Correctness depends on three settings: no `useWritemap` (a full disk would raise SIGBUS), no overlapping
 * sync (a commit is durable when it returns), and a map size reserved up front.
 */

import { renameSync } from 'node:fs';
import { basename, join } from 'node:path';
import type { Callback } from '../../callbacks.ts';
import {
  type AdoptStep,
  type Backend,
  type BackendCopy,
  BackendError,
  type BackendReader,
  type BackendWriter,
  type StagingDatabase,
} from '../backend.ts';
import { checkLmdbFile } from './check-file.ts';
import { copyFile } from './copy.ts';
import { commitError, fileError } from './errors.ts';
import {
  discardFiles,
  fileName,
  holdFile,
  makeDirectory,
  newestOf,
  pathExists,
  removeFile,
  removeFiles,
  stagingPath,
  storeFiles,
  syncPath,
} from './folder.ts';
import { type FileOptions, type LmdbFile, openFile } from './open.ts';
import { PageLoader } from './page-loader.ts';
import { LmdbReader } from './reader.ts';
import { createStaging } from './staging.ts';
import { discardUncommittedPages, type Scan } from './uncommitted-pages.ts';
import { FileMap } from './unsafe/file-map.ts';
import { lmdbWriter } from './writer.ts';

export interface LmdbOptions extends FileOptions {
  readonly directory: string;
  /** See `StoreOptions`. */
  readonly memoryBytes?: number | undefined;
}

/**
 * Opens the folder at startup and removes crash leftovers, so it must not be in use.
 * @throws BackendError with code UNSUPPORTED on Windows
 */
export function lmdbBackend(options: LmdbOptions, onScan?: (scan: Scan) => void): Backend {
  // A new generation replaces a file that readers still have open, which Windows does not allow.
  if (process.platform === 'win32')
    throw new BackendError('UNSUPPORTED', 'the store does not run on Windows: use WSL or a container');
  try {
    return new LmdbBackend(options, recoverFolder(options.directory, onScan));
  } catch (error) {
    throw fileError(error, options.directory);
  }
}

/** @returns the generation to open */
function recoverFolder(directory: string, onScan?: (scan: Scan) => void): number {
  makeDirectory(directory);
  const names = storeFiles(directory);
  const newest = newestOf(names);
  const path = join(directory, `${fileName(newest)}.mdb`);
  // An empty store would take the link's place.
  if (names.includes(basename(path)) && !pathExists(path))
    throw new BackendError('DANGLING', `${path} is a link to nothing: is its disk mounted?`);
  // The last run may have ended between renaming that file and syncing the folder.
  if (names.some((name) => !name.startsWith(fileName(newest)))) syncPath(directory);
  // An operator may have put an older file beside a damaged one.
  if (names.filter((name) => name.endsWith('.mdb')).length > 1) checkLmdbFile(path, { mayBeEmpty: false });
  for (const name of names) {
    if (!name.startsWith(`${fileName(newest)}.mdb`)) removeFile(join(directory, name));
  }
  discardUncommittedPages(path, onScan);
  return newest;
}

/** Opens the newest generation in a folder that is already in use. Removes nothing. */
export function reopenLmdbBackend(options: LmdbOptions): Backend {
  return new LmdbBackend(options, newestOf(storeFiles(options.directory)));
}

/** Removes the staging database of a terminated worker. */
export function removeStaging(directory: string, name: string): void {
  const path = stagingPath(directory, name);
  const release = holdFile(path);
  discardFiles(path);
  release();
}

class LmdbBackend implements Backend {
  readonly #options: LmdbOptions;
  readonly #generation: number;

  constructor(options: LmdbOptions, generation: number) {
    this.#options = options;
    this.#generation = generation;
  }

  get #path(): string {
    return join(this.#options.directory, `${fileName(this.#generation)}.mdb`);
  }

  openReader(): BackendReader {
    const { mapSizeBytes, memoryBytes = mapSizeBytes } = this.#options;
    const [opened, loader] = this.#open(this.#path);
    // A file that exceeds the memory needs the loader.
    const map = FileMap.of(opened, Math.min(mapSizeBytes, memoryBytes));
    return new LmdbReader(opened, loader, holdFile(this.#path), map);
  }

  openWriter(path = this.#path): BackendWriter {
    const [opened, loader] = this.#open(path);
    return lmdbWriter(opened, this.#options.directory, loader);
  }

  #open(path: string): [LmdbFile, PageLoader | null] {
    const { memoryBytes } = this.#options;
    if (!pathExists(path)) this.#create(path);
    const opened = openFile(path, this.#options);
    try {
      return [opened, memoryBytes === undefined ? null : new PageLoader(path, memoryBytes)];
    } catch (error) {
      void opened.root.close();
      throw fileError(error, path);
    }
  }

  /** LMDB would write the first pages in place, and a power loss leave what passes for a damaged store. */
  #create(path: string): void {
    const { directory } = this.#options;
    const fresh = stagingPath(directory, 'first');
    try {
      // Nothing is pending, so it closes at once.
      void openFile(fresh, this.#options, true).root.close();
      syncPath(fresh);
      renameSync(fresh, path);
      syncPath(directory);
    } catch (error) {
      throw fileError(error, directory);
    } finally {
      discardFiles(fresh);
    }
  }

  copyCompact(onCaughtUp: () => void, done: Callback<BackendCopy>): () => void {
    const next = this.#generation + 1;
    const path = join(this.#options.directory, `${fileName(next)}.tmp`);
    removeFiles(path);
    let to: LmdbFile | undefined;
    let from: [LmdbFile, PageLoader | null];
    try {
      to = openFile(path, this.#options, true);
      from = this.#open(this.#path);
    } catch (error) {
      void to?.root.close();
      discardFiles(path);
      throw error;
    }
    // A failed copy is freed at once: if it has filled the disk, the next flush needs the room.
    const copy: BackendCopy = {
      openWriter: () => this.openWriter(path),
      adopt: (visit) => this.#adopt(path, visit),
      discard: () => discardFiles(path),
    };
    return copyFile(...from, to, onCaughtUp, (error) => {
      if (error === null) done(null, copy);
      else {
        const failure = commitError(error, this.#options.directory);
        discardFiles(path);
        done(failure, null);
      }
    });
  }

  createStaging(name: string): StagingDatabase {
    return createStaging(stagingPath(this.#options.directory, name), this.#options);
  }

  adoptStaging(name: string, visit: (step: AdoptStep) => void): Backend {
    return this.#adopt(stagingPath(this.#options.directory, name), visit);
  }

  /** Renames the file at `path` to the next generation and removes the current one. */
  #adopt(path: string, visit: (step: AdoptStep) => void): Backend {
    const next = new LmdbBackend(this.#options, this.#generation + 1);
    try {
      syncPath(path);
      visit('beforeRename');
      renameSync(path, next.#path);
      visit('beforeDirectorySync');
      syncPath(this.#options.directory);
      visit('afterDirectorySync');
      removeFiles(path);
      // Readers that have the old file open keep it until they close it.
      removeFiles(this.#path);
    } catch (error) {
      throw fileError(error, this.#options.directory);
    }
    return next;
  }
}

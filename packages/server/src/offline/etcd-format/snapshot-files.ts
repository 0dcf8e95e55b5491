/**
 * Creates temporary snapshot files in the data folder, one per reader. Those that a crash left behind are
 * deleted at start-up. Nothing else is, because an operator may keep backups in the same folder.
 */
import { mkdirSync, readdirSync, rmSync } from 'node:fs';
import { type FileHandle, open, rm, unlink } from 'node:fs/promises';
import { join } from 'node:path';
import type { Store } from '@quorate/mvcc';
import { type SchedulerEnv, SnapshotFileWriter } from './snapshot-writer.ts';

const FILE_NAME = /^outgoing-\d+\.tmp$/;

export interface SnapshotFile {
  readonly sizeBytes: number;
  /**
   * The next bytes, at most `maxBytes` and in a buffer of their own; empty at the end. One call at a time.
   */
  next(maxBytes: number, done: (error: Error | null, bytes: Uint8Array) => void): void;
}

export interface SnapshotJob {
  /** Cancels the work, releases the store's snapshot and deletes the file. Idempotent. */
  close(): void;
}

export class SnapshotFiles {
  readonly folder: string;
  readonly #env: SchedulerEnv;
  readonly #unfinishedPaths = new Set<string>();
  #fileCount = 0;

  constructor(folder: string, env: SchedulerEnv) {
    this.folder = folder;
    this.#env = env;
    for (const name of leftoversIn(folder)) rmSync(join(folder, name), { force: true });
  }

  /** How many files are still being written, and so have yet to take all their space. */
  get unfinishedCount(): number {
    return this.#unfinishedPaths.size;
  }

  /**
   * Writes the store's current state to a file.
   * @param done called when the file is complete and open for reading; never after `close`
   */
  create(store: Store, done: (error: Error | null, file: SnapshotFile | null) => void): SnapshotJob {
    const path = join(this.folder, `outgoing-${++this.#fileCount}.tmp`);
    this.#unfinishedPaths.add(path);
    let closed = false;
    let release = (): void => {};
    const finish: typeof done = (error, file) => {
      this.#unfinishedPaths.delete(path);
      if (closed) release();
      else done(error, file);
    };
    const reopen = async (sizeBytes: number): Promise<SnapshotFile> => {
      const handle = await open(path, 'r');
      // A read-only file has nothing to lose if closing fails.
      release = () => void handle.close().catch(() => {});
      // The bytes stay readable through the handle, and the space is freed when it closes.
      await unlink(path);
      return readerOf(handle, sizeBytes, () => closed);
    };
    store.openSnapshot((error, snapshot) => {
      let expectedBytes: number;
      try {
        if (snapshot === null || closed) throw error ?? new Error('the snapshot was cancelled');
        expectedBytes = store.sizes().inUseBytes;
        mkdirSync(this.folder, { recursive: true, mode: 0o700 });
      } catch (failure) {
        snapshot?.close();
        finish(failure as Error, null);
        return;
      }
      const options = {
        snapshot,
        path,
        expectedBytes,
        appliedIndex: () => store.appliedIndex,
        env: this.#env,
      };
      const writer = new SnapshotFileWriter(options, (failure, sizeBytes) => {
        snapshot.close();
        if (failure !== null) finish(failure, null);
        else
          reopen(sizeBytes).then(
            (file) => finish(null, file),
            (cause) => finish(cause, null),
          );
      });
      release = () => {
        snapshot.close();
        void writer.cancel().then(() => rm(path, { force: true }));
      };
    });
    return {
      close: () => {
        if (closed) return;
        closed = true;
        this.#unfinishedPaths.delete(path);
        release();
      },
    };
  }
}

function leftoversIn(path: string): string[] {
  try {
    return readdirSync(path).filter((name) => FILE_NAME.test(name));
  } catch {
    // The folder is made on first use, which also reports what is wrong with it.
    return [];
  }
}

function readerOf(handle: FileHandle, sizeBytes: number, isClosed: () => boolean): SnapshotFile {
  let offset = 0;
  return {
    sizeBytes,
    async next(maxBytes, done) {
      const bytes = Buffer.allocUnsafeSlow(Math.min(maxBytes, sizeBytes - offset));
      const error = await handle.read(bytes, 0, bytes.length, offset).then(
        ({ bytesRead }) => (bytesRead < bytes.length ? new Error('the snapshot file was cut short') : null),
        (failure: Error) => failure,
      );
      offset += bytes.length;
      if (!isClosed()) done(error, bytes);
    },
  };
}

/**
 * The real disk. It preallocates by writing zeros, because Node has no fallocate, and because overwriting
 * initialised blocks needs no journal commit.
 */
import {
  closeSync,
  constants,
  fdatasyncSync,
  fstatSync,
  fsyncSync,
  ftruncateSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  renameSync,
  statSync,
  unlinkSync,
  writeSync,
} from 'node:fs';
import { dirname } from 'node:path';
import { type Disk, DiskError, type DiskFile } from '../disk.ts';
import { lockFile } from './lock.ts';

export const ZEROS = Buffer.alloc(256 * 1024);

function attempt<T>(operation: string, path: string, run: () => T): T {
  try {
    return run();
  } catch (cause) {
    throw diskError(operation, path, cause);
  }
}

export function diskError(operation: string, path: string, cause: unknown): DiskError {
  if (cause instanceof DiskError) return cause;
  return new DiskError({ code: (cause as NodeJS.ErrnoException).code ?? 'UNKNOWN', operation, path, cause });
}

export class NodeFile implements DiskFile {
  readonly path: string;
  readonly descriptor: number;
  #open = true;

  constructor(path: string, descriptor: number) {
    this.path = path;
    this.descriptor = descriptor;
  }

  write(data: Uint8Array, offset: number): void {
    attempt('write', this.path, () => this.#writeAll(data, offset));
  }

  /** Retries short writes, since only the next attempt reports the cause, such as ENOSPC. */
  #writeAll(data: Uint8Array, offset: number): void {
    let written = 0;
    while (written < data.length) {
      const count = writeSync(this.descriptor, data, written, data.length - written, offset + written);
      if (count === 0) throw new DiskError({ code: 'SHORT_WRITE', operation: 'write', path: this.path });
      written += count;
    }
  }

  read(offset: number, length: number, scratch?: Uint8Array): Uint8Array {
    return attempt('read', this.path, () => {
      const bytes = scratch ?? Buffer.allocUnsafeSlow(length);
      let count = 0;
      while (count < length) {
        const read = readSync(this.descriptor, bytes, count, length - count, offset + count);
        if (read === 0) break;
        count += read;
      }
      return bytes.subarray(0, count);
    });
  }

  size(): number {
    return attempt('stat', this.path, () => fstatSync(this.descriptor).size);
  }

  truncate(length: number): void {
    attempt('truncate', this.path, () => ftruncateSync(this.descriptor, length));
  }

  preallocate(length: number): void {
    attempt('preallocate', this.path, () => {
      for (let at = this.size(); at < length; at += ZEROS.length) {
        this.#writeAll(ZEROS.subarray(0, Math.min(ZEROS.length, length - at)), at);
      }
    });
  }

  sync(): void {
    attempt('sync', this.path, () => fdatasyncSync(this.descriptor));
  }

  close(): void {
    if (!this.#open) return;
    this.#open = false;
    attempt('close', this.path, () => closeSync(this.descriptor));
  }
}

const FLAGS = {
  create: constants.O_RDWR | constants.O_CREAT | constants.O_EXCL,
  write: constants.O_RDWR,
  read: constants.O_RDONLY,
} as const;

export const nodeDisk: Disk = {
  open(path, mode) {
    return attempt('open', path, () => new NodeFile(path, openSync(path, FLAGS[mode], 0o600)));
  },

  makeDirectory(path) {
    attempt('make directory', path, () => {
      const missing: string[] = [];
      let existing = path;
      for (; !exists(existing); existing = dirname(existing)) missing.push(existing);
      // A new folder is durable only once its parent is synced. An earlier process may have died between the
      // two steps, which leaves an empty folder, so sync that one's parent first.
      if (unlessDenied(() => readdirSync(existing))?.length === 0) syncParent(existing);
      for (const folder of missing.reverse()) {
        makeFolder(folder);
        syncParent(folder);
      }
    });
  },

  list(path) {
    return attempt('list', path, () => (exists(path) ? readdirSync(path).sort() : []));
  },

  exists(path) {
    return attempt('stat', path, () => exists(path));
  },

  rename(from, to) {
    attempt('rename', from, () => renameSync(from, to));
  },

  remove(path) {
    // Not `rmSync`, which reports EIO and EROFS without their codes.
    attempt('remove', path, () => unlinkSync(path));
  },

  syncDirectory(path) {
    attempt('sync directory', path, () => syncFolder(path));
  },

  lock(path) {
    return lockFile(path);
  },
};

/** Not `existsSync`, which answers no after an error: a new log would then replace the one that is there. */
function exists(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false }) !== undefined;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOTDIR') return false;
    throw error;
  }
}

/** Not with `recursive`, which reports a read-only file system as ENOENT. */
function makeFolder(path: string): void {
  try {
    mkdirSync(path, { mode: 0o700 });
  } catch (error) {
    // Another process may have made it meanwhile. For a link to nothing, `statSync` throws ENOENT.
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST' || !statSync(path).isDirectory()) throw error;
  }
}

/** A parent that we may not read cannot be synced. The next best thing is the folder itself. */
function syncParent(path: string): void {
  if (unlessDenied(() => syncFolder(dirname(path))) === null) syncFolder(path);
}

function unlessDenied<T>(run: () => T): T | null {
  try {
    return run();
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EACCES') throw error;
    return null;
  }
}

function syncFolder(path: string): void {
  // Windows cannot open a folder for syncing, and orders its metadata by itself.
  if (process.platform === 'win32') return;
  const descriptor = openSync(path, constants.O_RDONLY);
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}

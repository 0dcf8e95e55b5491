/** Backups in a directory. All I/O is asynchronous, because it may be a slow network mount. */
import { mkdir, open, opendir, readdir, readFile, rename, rm, stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { STREAM_NAME } from '../catalog.ts';
import {
  type BackupStorage,
  isInRange,
  type NameRange,
  type StoredFile,
  TEMPORARY_SUFFIX,
} from '../storage.ts';

const NAMES_PER_READ = 1024;

export class DirectoryStorage implements BackupStorage {
  readonly #root: string;

  constructor(root: string) {
    this.#root = resolve(root);
  }

  async put(path: string, bytes: Uint8Array): Promise<void> {
    const target = join(this.#root, path);
    const created = await mkdir(dirname(target), { recursive: true, mode: 0o700 });
    const temporary = target + TEMPORARY_SUFFIX;
    await naming(temporary, writeSynced(temporary, bytes));
    await rename(temporary, target);
    for (let entry = target; entry.startsWith(created ?? target); entry = dirname(entry)) {
      await naming(dirname(entry), syncDirectory(dirname(entry)));
    }
  }

  get(path: string): Promise<Buffer | null> {
    const file = join(this.#root, path);
    return naming(file, readFile(file)).catch(nullIfMissing);
  }

  async list(stream?: string, range?: NameRange): Promise<StoredFile[]> {
    const folder = join(this.#root, stream ?? '');
    const names = await naming(folder, readNames(folder, range));
    if (stream === undefined) {
      const streams = names.filter((name) => STREAM_NAME.test(name));
      return (await Promise.all(streams.map((name) => this.list(name)))).flat();
    }
    const files: StoredFile[] = [];
    for (const name of names) {
      const path = `${stream}/${name}`;
      // A file deleted since then stays listed: leaving it out could show a hole that never existed.
      const found = await stat(join(this.#root, path)).catch(nullIfMissing);
      files.push({ path, bytes: found?.size ?? 0 });
    }
    return files;
  }

  remove(path: string): Promise<void> {
    return rm(join(this.#root, path), { force: true });
  }

  /** The inode number. The device's is left out, since it changes when a volume is attached again. */
  async fileId(path: string): Promise<string> {
    return String((await stat(join(this.#root, path), { bigint: true })).ino);
  }
}

/**
 * Unlike `readdir`, `opendir` neither blocks for nor holds the names that are not wanted. But after an EINTR,
 * which a network mount may give, it silently drops those of the current read.
 */
async function readNames(path: string, range: NameRange | undefined): Promise<string[]> {
  if (range === undefined) return (await readdir(path).catch(nullIfMissing)) ?? [];
  const directory = await opendir(path, { bufferSize: NAMES_PER_READ }).catch(nullIfMissing);
  const names: string[] = [];
  for await (const { name } of directory ?? []) if (isInRange(name, range)) names.push(name);
  return names;
}

/** `writeFile` would take a turn of the busy event loop for every 512 KiB. */
async function writeSynced(path: string, bytes: Uint8Array): Promise<void> {
  await using file = await open(path, 'w', 0o600);
  for (let at = 0; at < bytes.length;) at += (await file.write(bytes, at)).bytesWritten;
  await file.datasync();
}

async function syncDirectory(path: string): Promise<void> {
  if (process.platform === 'win32') return;
  await using directory = await open(path, 'r');
  await directory.sync();
}

/** Node's errors about an open file do not say which it is. */
function naming<T>(path: string, work: Promise<T>): Promise<T> {
  return work.catch((error: NodeJS.ErrnoException) => {
    if (error.path === undefined) Object.assign(error, { path, message: `${error.message} '${path}'` });
    throw error;
  });
}

function nullIfMissing(error: NodeJS.ErrnoException): null {
  if (error.code === 'ENOENT') return null;
  throw error;
}

/** Opens a file with all tables, ready to be read and written as bytes. */
import { statSync } from 'node:fs';
import { dirname } from 'node:path';
import { open, type RootDatabase } from 'lmdb';
import { TABLE_NAMES } from '../../format/tables.ts';
import { type Tables, writeBytes } from './access.ts';
import { checkLmdbFile } from './check-file.ts';
import { explainShortWrite, openError } from './errors.ts';
import { discardFiles, pathExists, syncPath } from './folder.ts';
import { type FreeListOptions, shortFreeList } from './free-list.ts';
import { reserveLockFile } from './lock-file.ts';
import { PAGE_BYTES } from './pages.ts';
import { unregister } from './registry.ts';
import { checkShared } from './sharing.ts';

/** Scans return views into the buffers that lmdb-js reuses: copying would cost more than the scan. */
const KEY_VIEWS = {
  writeKey: writeBytes,
  readKey(target: Uint8Array, start: number, end: number): Uint8Array {
    return new Uint8Array(target.buffer, target.byteOffset + start, end - start);
  },
};
const VALUE_VIEWS = {
  encode: (value: Uint8Array): Uint8Array => value,
  decode: (bytes: Uint8Array, size: number): Uint8Array =>
    new Uint8Array(bytes.buffer, bytes.byteOffset, size),
};

export interface LmdbFile {
  readonly path: string;
  readonly root: RootDatabase<Uint8Array, Uint8Array>;
  readonly tables: Tables;
  readonly hasShortFreeList: boolean;
}

export interface FileOptions extends FreeListOptions {
  readonly mapSizeBytes: number;
}

export function openFile(path: string, options: FileOptions, noSync = false): LmdbFile {
  const { mapSizeBytes } = options;
  let root: LmdbFile['root'] | undefined;
  const exists = pathExists(path);
  try {
    if (exists) checkLmdbFile(path);
    reserveLockFile(`${path}-lock`);
    const shortList = shortFreeList(path, exists ? statSync(path).size : 0, options);
    const settings = {
      path,
      noSubdir: true,
      pageSize: PAGE_BYTES,
      permissionsMode: 0o600,
      mapSize: mapSizeBytes,
      maxDbs: TABLE_NAMES.length + 1,
      overlappingSync: false,
      noSync,
      ...shortList,
      keyEncoding: 'binary',
      encoding: 'binary',
    } as Parameters<typeof open>[0];
    const openRoot = () => open<Uint8Array, Uint8Array>(settings) as LmdbFile['root'];
    root = openRoot();
    checkShared(path, root, openRoot);
    const tables: Tables = {};
    for (const name of TABLE_NAMES) {
      tables[name] = root.openDB({ name, keyEncoder: KEY_VIEWS, encoder: VALUE_VIEWS } as never);
    }
    if (!exists) syncPath(dirname(path));
    return {
      path,
      root,
      tables,
      hasShortFreeList: shortList !== null,
    };
  } catch (error) {
    void root?.close();
    const failure = explainShortWrite(openError(error, path, mapSizeBytes), dirname(path));
    // Half of a new file is of no use, and takes the last of the room.
    if (!exists && failure.code === 'ENOSPC') discardFiles(path);
    throw failure;
  } finally {
    unregister(path);
  }
}

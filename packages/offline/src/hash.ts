/** Computes HashKV offline, for a snapshot file, an etcd database file or one of our data folders. */
import { statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Store } from '@quorate/mvcc';
import { withEtcdDatabase } from './etcd-format/etcd-database.ts';
import { createStore, statOrNull, withMemberStore, withStore } from './files.ts';
import { withScratchFolder } from './scratch.ts';

export interface FileHash {
  readonly hash: number;
  readonly hashRevision: number;
  readonly compactRevision: number;
}

/**
 * @param revision 0: the newest
 * @throws OfflineError; CompactedError, FutureRevisionError
 */
export async function hashFile(path: string, revision: number): Promise<FileHash> {
  if (statOrNull(path)?.isDirectory()) return withMemberStore(path, (store) => hashKv(store, revision));
  // Which records are hashed depends on compaction, so build a temporary store and let it decide.
  return withScratchFolder(join(tmpdir(), 'quorate-hash-'), async (directory) => {
    await withEtcdDatabase(path, (database) =>
      createStore(directory, statSync(path).size, (builder) => ({
        appliedIndex: 1,
        appliedTerm: 1,
        revision: database.copyTo(builder),
        compactRevision: database.compactRevision,
      })),
    );
    return withStore(directory, (store) => hashKv(store, revision), statSync(path).size);
  });
}

export function hashKv(store: Store, revision: number): Promise<FileHash> {
  return new Promise((resolve, reject) => {
    store.hashKv(revision, (error, result) => (error === null ? resolve(result!) : reject(error)));
  });
}

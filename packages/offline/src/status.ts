/** Summarises a snapshot file with the same numbers as `etcdutl snapshot status`. */
import { checkFile } from '@quorate/bbolt';
import { BufferedCrc, KeySet } from '@quorate/mvcc';
import { WireReader } from '@quorate/proto';
import { Bucket, decodeRevisionKey, MetaKey, recordOfRow } from '@quorate/server/internal';
import { badSource } from './errors.ts';
import { withEtcdDatabase } from './etcd-format/etcd-database.ts';

export interface SnapshotStatus {
  /** CRC-32C over the names of the buckets and all keys and values, in order. */
  readonly hash: number;
  readonly revision: number;
  /** Keys that are not deleted. */
  readonly totalKey: number;
  readonly totalSize: number;
  /** Storage version; empty before 3.6. */
  readonly version: string;
}

/**
 * Verifies every page.
 * @throws OfflineError naming the first damaged one
 */
export function snapshotStatus(path: string): Promise<SnapshotStatus> {
  return withEtcdDatabase(path, (database) => {
    const { file } = database;
    checkFile(file);
    const hash = new BufferedCrc('');
    const alive = new KeySet();
    let revision = 0;
    for (const name of file.bucketNames()) {
      hash.update(name);
      const isKeys = Buffer.from(name).toString() === Bucket.key;
      file.bucket(name)!.scan((row) => {
        hash.update(row.key);
        hash.update(row.value);
        if (!isKeys) return;
        const found = decodeRevisionKey(row.key);
        if (found === null) throw badSource(`${path} is damaged: a key is no revision`);
        revision = found.main;
        const { record } = recordOfRow(row);
        const key = record === null ? row.value : keyOf(record.encoded);
        if (found.tombstone) alive.delete(key);
        else alive.add(key);
      });
    }
    return {
      hash: hash.digest(),
      revision,
      totalKey: alive.size,
      totalSize: file.usedBytes,
      version: Buffer.from(database.meta(MetaKey.storageVersion) ?? []).toString(),
    };
  });
}

/** The key in `KeyValue` bytes. */
function keyOf(encoded: Uint8Array): Uint8Array {
  const reader = new WireReader(encoded);
  reader.tag('KeyValue');
  return reader.bytes();
}

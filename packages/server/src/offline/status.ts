/** Summarises a snapshot file with the same numbers as `etcdutl snapshot status`. */
import { crc32c } from '@node-rs/crc32';
import { checkFile } from '@quorate/bbolt';
import { KeySet } from '@quorate/mvcc';
import { WireReader } from '@quorate/proto';
import { badSource } from './errors.ts';
import { withEtcdDatabase } from './etcd-format/etcd-database.ts';
import { recordOfRow } from './etcd-format/records.ts';
import { Bucket, decodeRevisionKey, MetaKey } from './etcd-format/schema.ts';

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

const BUFFER_BYTES = 64 * 1024;

/**
 * Verifies every page.
 * @throws OfflineError naming the first damaged one
 */
export function snapshotStatus(path: string): Promise<SnapshotStatus> {
  return withEtcdDatabase(path, (database) => {
    const { file } = database;
    checkFile(file);
    const hash = new RunningHash();
    const alive = new KeySet();
    let revision = 0;
    for (const name of file.bucketNames()) {
      hash.add(name);
      const isKeys = Buffer.from(name).toString() === Bucket.key;
      file.bucket(name)!.scan((row) => {
        hash.add(row.key);
        hash.add(row.value);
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
      hash: hash.value(),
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

/** A CRC-32C that buffers small inputs, because the native calls dominate the cost. */
class RunningHash {
  readonly #buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES);
  #used = 0;
  #crc = 0;

  add(bytes: Uint8Array): void {
    if (this.#used + bytes.length > BUFFER_BYTES) this.#flush();
    if (bytes.length > BUFFER_BYTES) {
      this.#crc = crc32c(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), this.#crc);
      return;
    }
    this.#buffer.set(bytes, this.#used);
    this.#used += bytes.length;
  }

  value(): number {
    this.#flush();
    return this.#crc >>> 0;
  }

  #flush(): void {
    if (this.#used > 0) this.#crc = crc32c(this.#buffer.subarray(0, this.#used), this.#crc);
    this.#used = 0;
  }
}

/**
 * Reads a bbolt database in etcd's schema (3.4 or later): a snapshot file, or the `db` of a data folder.
 *
 * A snapshot file ends with the SHA-256 of the preceding bytes. Page sizes are multiples of 512, so the file
 * size shows whether this trailer is present (sem-192).
 */
import { isUtf8 } from 'node:buffer';
import { createHash } from 'node:crypto';
import { BoltError, BoltFile, type BoltFileHandle, openFile } from '@quorate/bbolt';
import { GAPS_TABLE, type StoreBuilder } from '@quorate/mvcc';
import { DecodeError, type MoveRow, Role, User, WireError } from '@quorate/proto';
import {
  ALARMS_TABLE,
  ANCESTORS_TABLE,
  alarmFromRow,
  Bucket,
  copyCertificates,
  copyLimits,
  decodeCounter,
  decodeRevisionKey,
  isMemoryRefusal,
  LEASES_TABLE,
  leaseFromRow,
  MetaKey,
  type Row,
  recordOfRow,
  VERBATIM_TABLES,
} from '@quorate/server/internal';
import { badSource, OfflineError } from '../errors.ts';
import { statOrNull } from '../files.ts';

const TRAILER_BYTES = 32;
const ID_BYTES = 8;
const SECTOR_BYTES = 512;
const READ_BYTES = 256 * 1024;
/** Pages are read once and in order. A larger cache would only keep them until a full collection. */
const CACHE_BYTES = 64 * 1024;

export class EtcdDatabase {
  readonly path: string;
  readonly file: BoltFile;
  readonly #source: BoltFileHandle;

  /** @throws OfflineError */
  static open(path: string): EtcdDatabase {
    const source = openWithoutTrailer(path);
    try {
      return new EtcdDatabase(path, source);
    } catch (error) {
      source.close();
      throw toOfflineError(path, error);
    }
  }

  private constructor(path: string, source: BoltFileHandle) {
    this.path = path;
    this.#source = source;
    this.file = new BoltFile(source, { cacheBytes: CACHE_BYTES });
    if (this.file.bucket(Bucket.key) === null)
      throw badSource(`${path} is no snapshot: it has no bucket "key"`);
  }

  close(): void {
    this.#source.close();
  }

  /** One value of the `meta` bucket. */
  meta(name: string): Uint8Array | null {
    return this.file.bucket(Bucket.meta)?.get(Buffer.from(name)) ?? null;
  }

  /** Index of the last applied entry. Its term is recorded only since etcd 3.5, and reads as 0 before. */
  get appliedIndex(): number {
    return this.#counter(MetaKey.consistentIndex);
  }

  get appliedTerm(): number {
    return this.#counter(MetaKey.term);
  }

  #counter(name: string): number {
    const bytes = this.meta(name);
    if (bytes === null) return 0;
    const counter = decodeCounter(bytes);
    if (counter === null) throw badSource(`${this.path} is damaged: its ${name} is no number`);
    return counter;
  }

  /** The compact revision, even if that compaction was only scheduled; -1 if there is none. */
  get compactRevision(): number {
    let compacted = -1;
    for (const name of [MetaKey.finishedCompact, MetaKey.scheduledCompact]) {
      const bytes = this.meta(name);
      if (bytes === null) continue;
      const revision = decodeRevisionKey(bytes);
      if (revision === null) throw badSource(`${this.path} is damaged: its ${name} is no revision`);
      if (revision.main > 0) compacted = Math.max(compacted, revision.main);
    }
    return compacted;
  }

  get authEnabled(): boolean {
    return this.file.bucket(Bucket.auth)?.get(Buffer.from('authEnabled'))?.[0] === 1;
  }

  /**
   * Copies everything except the membership into `builder`.
   * @returns the latest revision
   * @throws OfflineError, and errors of the builder
   */
  copyTo(builder: StoreBuilder): number {
    const table = (bucket: string, name: string, translate: (row: Row) => Row | null): void => {
      for (const row of this.file.bucket(bucket)?.entries() ?? []) {
        const translated = translate(row);
        if (translated === null)
          throw badSource(`${this.path} is damaged: a row of "${bucket}" cannot be read`);
        builder.putMeta(name, translated.key, translated.value);
      }
    };
    table(Bucket.lease, LEASES_TABLE, leaseFromRow);
    table(Bucket.alarm, ALARMS_TABLE, alarmFromRow);
    table(ANCESTORS_TABLE, ANCESTORS_TABLE, (row) => (row.key.length === ID_BYTES ? row : null));
    for (const { key, value } of this.file.bucket(Bucket.revisionGaps)?.entries() ?? []) {
      // An open gap is left out, since etcd may have used its revisions meanwhile.
      if (value.length > 0) builder.putMeta(GAPS_TABLE, key, value);
    }
    for (const row of this.authRows()) builder.putMeta(row.table, row.key, row.value);
    let newest = 1;
    this.file.bucket(Bucket.key)!.scan((row) => {
      const { main, record } = recordOfRow(row);
      newest = Math.max(newest, main);
      if (record !== null) builder.addRecords([record]);
    });
    const revision = Math.max(newest, this.compactRevision);
    copyLimits(this.file, builder, revision);
    copyCertificates(this.file, builder);
    return revision;
  }

  /** Users, roles and their settings, which our tables hold as etcd does. @throws OfflineError */
  authRows(): MoveRow[] {
    this.#checkNames(Bucket.authRoles, 'role');
    this.#checkNames(Bucket.authUsers, 'user');
    // A user or role that cannot be decoded would keep the new member from starting.
    for (const { value } of this.file.bucket(Bucket.authUsers)?.entries() ?? []) User.decode(value);
    for (const { value } of this.file.bucket(Bucket.authRoles)?.entries() ?? []) Role.decode(value);
    return VERBATIM_TABLES.flatMap((table) =>
      Array.from(this.file.bucket(table)?.entries() ?? [], ({ key, value }) => ({
        table,
        key: Uint8Array.from(key),
        value: Uint8Array.from(value),
      })),
    );
  }

  /** Older versions of etcd take any bytes as a name. Here it is text, so such a row could not be deleted. */
  #checkNames(bucket: string, kind: string): void {
    for (const { key } of this.file.bucket(bucket)?.entries() ?? []) {
      if (isUtf8(key)) continue;
      const name = JSON.stringify(Buffer.from(key).toString());
      throw badSource(`the name of ${kind} ${name} is not UTF-8; replace that ${kind} in etcd first`);
    }
  }
}

/** The SHA-256 of the database, which is what its trailer should hold. @throws OfflineError */
export function digestOf(path: string): Buffer {
  const source = openWithoutTrailer(path);
  try {
    const { size } = source;
    const read = source.createBorrower();
    const hash = createHash('sha256');
    for (let at = 0; at < size; at += READ_BYTES) hash.update(read(at, Math.min(READ_BYTES, size - at)));
    return hash.digest();
  } finally {
    source.close();
  }
}

/** @throws OfflineError when the trailer is missing or is not `found` (texts as etcdutl's) */
export function checkTrailer(path: string, found: Buffer): void {
  const source = openFile(path);
  try {
    const { size } = source;
    if (!hasTrailer(size)) throw badSource('snapshot missing hash but --skip-hash-check=false');
    const expected = source.read(size - TRAILER_BYTES, TRAILER_BYTES);
    if (!found.equals(expected)) {
      throw badSource(`expected sha256 [${expected.join(' ')}], got [${[...found].join(' ')}]`);
    }
  } finally {
    source.close();
  }
}

/** Opens the database for the duration of `work`. Any corruption is reported as an `OfflineError`. */
export async function withEtcdDatabase<T>(
  path: string,
  work: (database: EtcdDatabase) => T | Promise<T>,
): Promise<T> {
  const database = EtcdDatabase.open(path);
  try {
    return await work(database);
  } catch (error) {
    throw toOfflineError(path, error);
  } finally {
    database.close();
  }
}

/** The users and roles in a snapshot file, with their password hashes. @throws OfflineError */
export function readAuthRows(path: string): Promise<MoveRow[]> {
  return withEtcdDatabase(path, (database) => database.authRows());
}

function toOfflineError(path: string, error: unknown): unknown {
  // This RangeError says nothing about the file, which may be somebody's only backup.
  if (isMemoryRefusal(error)) return error;
  const name = error instanceof Error ? error.name : '';
  const damage = [BoltError, RangeError, DecodeError, WireError].some((kind) => error instanceof kind);
  if (damage || name === 'InvalidRecordError')
    return badSource(`${path} is damaged: ${(error as Error).message}`, {
      cause: error,
    });
  return error;
}

function openWithoutTrailer(path: string): BoltFileHandle {
  const size = sizeOf(path);
  return openFile(path, size - (hasTrailer(size) ? TRAILER_BYTES : 0));
}

function hasTrailer(size: number): boolean {
  return size % SECTOR_BYTES === TRAILER_BYTES;
}

function sizeOf(path: string): number {
  const found = statOrNull(path);
  if (found === null) throw new OfflineError('not-found', `there is no file ${path}`);
  if (!found.isFile()) throw badSource(`${path} is no file`);
  return found.size;
}

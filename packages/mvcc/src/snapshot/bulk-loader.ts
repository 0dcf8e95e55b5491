/**
 * Bulk loads a staging database from records in revision order, deriving chains, heads and indexes as normal
 * writes would. Records are untrusted: any that would break an invariant is rejected.
 *
 * A record without its predecessor (an orphan) is valid only at or below the compact revision, which `finish`
 * checks. Records that compaction should have removed are accepted, and removed when the store is opened.
 */

import type { StagingDatabase } from '../backend/backend.ts';
import type { Done } from '../callbacks.ts';
import type { HeadEntry } from '../format/head-entry.ts';
import { KeyValueParts } from '../format/key-value.ts';
import { RecordFields } from '../format/log-record.ts';
import { MAX_REVISION } from '../format/revision.ts';
import { MetaLogs } from '../memtable/meta-log.ts';
import type { Heads } from '../read/heads.ts';
import { linkRecord } from '../records/link-record.ts';
import { Records } from '../records/records.ts';
import { FORMAT, INITIAL_REMOVAL, writeApplied, writeRemoval, writeSequence } from '../rows/state.ts';
import type { SnapshotInfo, SnapshotRecord } from '../snapshot-types.ts';
import { appendRecords, applyMeta } from '../writer/batches.ts';
import { IndexLoader, type LoadOptions } from '../writer/index-loader.ts';
import { readUntrustedKeyValue } from './untrusted-record.ts';

/** Record bytes per transaction, and the size of the record cache. */
const LOG_BYTES = 4 << 20;
/** A scan must be able to name the next one, in 32 bits. */
const MAX_SUB = 2 ** 32 - 2;
const NEVER = Number.MAX_SAFE_INTEGER;

/** Imported data that no valid store could contain. */
export class InvalidRecordError extends Error {
  override readonly name = 'InvalidRecordError';
  readonly code = 'INVALID_RECORD';
}

export class BulkLoader {
  readonly #database: StagingDatabase;
  readonly #index: IndexLoader;
  readonly #heads: Heads;
  readonly #records: Records;
  readonly #parts = new KeyValueParts();
  #packed = new ArrayBuffer(0);
  #meta = new MetaLogs();
  #metaBytes = 0;
  #main = 0;
  #sub = 0;
  /** Highest revision of a record whose predecessor is missing. */
  #lastOrphan = 0;
  /** Lowest revision of a record that supersedes one from an earlier revision. */
  #firstSuperseding = NEVER;
  /** Lowest revision that changes one key twice. */
  #firstRepeated = NEVER;
  #firstTombstone = NEVER;

  constructor(database: StagingDatabase, options: LoadOptions) {
    this.#database = database;
    this.#index = new IndexLoader(database.reader, database.writer, options);
    this.#heads = this.#index.heads;
    this.#records = new Records(database.reader, 0);
  }

  /** @throws InvalidRecordError */
  putMeta(table: string, key: Uint8Array, value: Uint8Array): void {
    // The name becomes a zero-terminated prefix of a size-limited table key.
    if (!/^[^\0\u0100-\uffff]{1,64}$/.test(table))
      throw new InvalidRecordError('a meta table has an impossible name');
    this.#meta.append(table, key, value);
    this.#metaBytes += table.length + key.length + value.length + 64;
    if (this.#metaBytes >= LOG_BYTES) this.#flushMeta();
  }

  /** @throws InvalidRecordError */
  add(record: SnapshotRecord): void {
    const { main, sub, tombstone } = record;
    const parts = this.#parts;
    check(main > 0 && main <= MAX_REVISION && Number.isInteger(main), record, 'its revision is out of range');
    check(sub >= 0 && sub <= MAX_SUB && Number.isInteger(sub), record, 'its sub revision is out of range');
    const ordered = main > this.#main || (main === this.#main && sub > this.#sub);
    if (!ordered) refuse(record, `it comes after ${this.#main}.${this.#sub}`);
    const wrong = readUntrustedKeyValue(record.encoded, parts);
    check(wrong === null, record, wrong!);
    const key = record.encoded.subarray(parts.keyStart, parts.keyEnd);
    const entry = this.#index.touch(key);
    const before = this.#heads.active.head(entry);
    if (tombstone) this.#checkTombstone(record, before);
    else this.#checkPut(record, before);
    const fields = new RecordFields();
    fields.load(main, sub, tombstone, parts);
    fields.key = key;
    if (record.annotation) fields.annotation = record.annotation;
    fields.value = record.encoded.subarray(parts.valueStart, parts.valueEnd);
    if (before !== null) {
      linkRecord(fields, before, this.#records);
      if (before.main < main) this.#firstSuperseding = Math.min(this.#firstSuperseding, main);
      else this.#firstRepeated = Math.min(this.#firstRepeated, main);
    }
    if (tombstone) this.#firstTombstone = Math.min(this.#firstTombstone, main);
    this.#records.active.append(fields);
    this.#heads.active.set(entry, fields.asHeadAfter(before));
    this.#main = main;
    this.#sub = sub;
    if (this.#records.active.bytes >= LOG_BYTES) this.#flushRecords();
    if (this.#index.needsFlush) this.#index.flush(main);
  }

  #checkTombstone(record: SnapshotRecord, before: HeadEntry | null): void {
    const { createRevision, version, lease, valueStart, valueEnd, modRevision } = this.#parts;
    const bare = createRevision === 0 && version === 0 && lease === 0n && valueEnd === valueStart;
    check(bare, record, 'a tombstone has a key and its revision alone');
    check(modRevision === 0 || modRevision === record.main, record, 'it speaks of another revision');
    if (before === null) this.#lastOrphan = record.main;
    else check(!before.tombstone, record, 'it deletes a key that is deleted already');
  }

  #checkPut(record: SnapshotRecord, before: HeadEntry | null): void {
    const { createRevision, modRevision, version } = this.#parts;
    check(modRevision === record.main, record, 'it speaks of another revision');
    if (before !== null && !before.tombstone) {
      const follows = createRevision === before.createRevision && version === before.version + 1;
      if (!follows) refuse(record, `it does not follow version ${before.version} of its key`);
      return;
    }
    const first = version === 1 && createRevision === record.main;
    const orphan = before === null && version > 1 && createRevision > 0 && createRevision <= record.main;
    check(first || orphan, record, 'its version and its create revision do not belong together');
    if (orphan) this.#lastOrphan = record.main;
  }

  #flushMeta(): void {
    const rows = this.#meta.pack();
    if (rows.length === 0) return;
    this.#meta = new MetaLogs();
    this.#metaBytes = 0;
    this.#database.writer.write((transaction) => applyMeta(transaction, rows));
  }

  #flushRecords(): void {
    if (this.#records.active.count === 0) return;
    const packed = this.#records.seal().pack((bytes) => {
      if (bytes > this.#packed.byteLength) this.#packed = new ArrayBuffer(2 * bytes);
      return this.#packed;
    });
    this.#database.writer.write((transaction) => appendRecords(transaction, packed));
    this.#database.reader.refresh();
    this.#records.flushedMain = this.#main;
    this.#records.dropSealed(LOG_BYTES);
  }

  /** Writes the remaining data and calls `done` when it is durable. */
  finish(info: SnapshotInfo, done: Done): void {
    this.#checkInfo(info);
    this.#flushMeta();
    this.#flushRecords();
    this.#index.flush(info.revision);
    const { appliedIndex: index, appliedTerm: term, revision, compactRevision } = info;
    this.#database.writer.write((transaction) => {
      writeSequence(transaction, 1);
      writeApplied(transaction, { format: FORMAT, index, term, revision, compactRevision });
      writeRemoval(transaction, { ...INITIAL_REMOVAL, finished: this.#removedUpTo(compactRevision) });
    });
    this.#database.seal(done);
  }

  #checkInfo(info: SnapshotInfo): void {
    for (const number of [info.appliedIndex, info.appliedTerm, info.revision, info.compactRevision]) {
      if (!Number.isSafeInteger(number) || number < -1)
        throw new InvalidRecordError('a number of the snapshot is out of range');
    }
    const { revision, compactRevision } = info;
    if (revision < 1 || revision > MAX_REVISION)
      throw new InvalidRecordError(`revision ${revision} is out of range`);
    if (this.#main > revision) {
      throw new InvalidRecordError(`record ${this.#main}.${this.#sub} lies beyond revision ${revision}`);
    }
    if (compactRevision > revision) {
      throw new InvalidRecordError(`compact revision ${compactRevision} lies beyond revision ${revision}`);
    }
    if (this.#lastOrphan > Math.max(0, compactRevision)) {
      throw new InvalidRecordError(
        `a record of revision ${this.#lastOrphan} lacks the one before it, which compaction up to ${compactRevision} cannot have removed`,
      );
    }
  }

  /** The revision up to which nothing remains to be removed: normally the compact revision. */
  #removedUpTo(compactRevision: number): number {
    let upTo = compactRevision;
    if (this.#firstSuperseding <= compactRevision) upTo = Math.min(upTo, this.#firstSuperseding - 1);
    if (this.#firstRepeated < compactRevision) upTo = Math.min(upTo, this.#firstRepeated - 1);
    if (this.#firstTombstone < compactRevision) upTo = Math.min(upTo, this.#firstTombstone - 1);
    return upTo;
  }

  /** Removes the staging database. */
  abort(): void {
    this.#database.discard();
  }
}

function check(holds: boolean, record: SnapshotRecord, why: string): void {
  if (!holds) refuse(record, why);
}

function refuse(record: SnapshotRecord, why: string): never {
  throw new InvalidRecordError(`record ${record.main}.${record.sub} is refused: ${why}`);
}

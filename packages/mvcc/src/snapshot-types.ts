/**
 * A snapshot is the logical state after one log entry: every record that survives compaction, plus the meta
 * tables. Heads and indexes are rebuilt on import. An open snapshot delays physical removal, but not writes
 * or compaction. See also `Store.takePauseMs`.
 *
 *   StoreSnapshot   reads a snapshot record by record
 *   StoreBuilder    builds a new store from records
 *   SnapshotSource  encodes a snapshot as checksummed chunks, on the sending member
 *   SnapshotSink    builds a store from those chunks, on the receiving member
 */
import type { Callback, Done } from './callbacks.ts';

/** One record of the log: a put or a tombstone. */
export interface SnapshotRecord {
  readonly main: number;
  readonly sub: number;
  readonly tombstone: boolean;
  /** `mvccpb.KeyValue` bytes as they go on the wire; for a tombstone key and mod revision alone. */
  readonly encoded: Uint8Array;
  /** See `WriteTransaction.annotation`. Absent if it is empty. */
  readonly annotation?: Uint8Array | undefined;
}

export interface MetaRow {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

/** Identifies the state in a snapshot. */
export interface SnapshotInfo {
  /** The last log entry included. It is durable in the sender's store. */
  readonly appliedIndex: number;
  readonly appliedTerm: number;
  readonly revision: number;
  /** -1 when never compacted. */
  readonly compactRevision: number;
}

export interface StoreSnapshot extends SnapshotInfo {
  /** The rows of a meta table as of `appliedIndex`, in key order. */
  metaRows(table: string): Iterable<MetaRow>;
  /** Names of the non-empty meta tables. */
  readonly metaTables: readonly string[];
  /** The next records in revision order, up to about `maxBytes` or 2 ms; empty at the end. Safe to keep. */
  readRecords(maxBytes: number): readonly SnapshotRecord[];
  /**
   * Like `readRecords`, without copies: a record's bytes are valid only during its visit. It returns after
   * one time slice, even if that held only compacted records.
   * @returns whether it has reached the end
   */
  visitRecords(maxBytes: number, visit: (record: SnapshotRecord) => void): boolean;
  /** Goes back to the first record. The same records follow again. */
  rewind(): void;
  /** Promises that a slow reader will not keep it open after a compaction. A defragmentation then waits. */
  markBrief(): void;
  /** Lets physical removal continue. Idempotent. */
  close(): void;
}

/** Builds a store in a folder that has none. It is valid only after `finish`; `abort` removes it. */
export interface StoreBuilder {
  putMeta(table: string, key: Uint8Array, value: Uint8Array): void;
  /** Copies records in revision order. An invalid one aborts the builder and throws `InvalidRecordError`. */
  addRecords(records: readonly SnapshotRecord[]): void;
  /** Builds the indexes, syncs and closes. Calls `done` asynchronously. */
  finish(info: SnapshotInfo, done: Done): void;
  abort(): void;
}

/** An open snapshot as a pull stream of individually checksummed chunks. */
export interface SnapshotSource {
  readonly info: SnapshotInfo;
  /** The next chunk (about 256 KiB, more for a large record), or null at the end. One call at a time. */
  next(done: Callback<Uint8Array>): void;
  /** May be called before the end. Idempotent. */
  close(): void;
}

/** Builds a store from the chunks of a `SnapshotSource`, next to the one in use. */
export interface SnapshotSink {
  /** Calls `done` when ready for the next chunk. An error (corrupt chunk, full disk) aborts the sink. */
  write(chunk: Uint8Array, done: Done): void;
  /** Verifies that the snapshot is complete and syncs it. The sink can then go to `Store.install`. */
  finish(done: Callback<SnapshotInfo>): void;
  /** Removes the files. A pending `write` or `finish` is never answered. Closing the store does the same. */
  abort(): void;
}

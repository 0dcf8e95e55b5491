/**
 * The ordered byte store underneath the MVCC tables.
 *
 * The reader runs on the main thread and sees snapshots of committed data; the writer has its own thread.
 * `lmdb/` is the production backend, `memory.ts` serves tests and the simulator.
 */

import type { ByteRange } from '../bytes.ts';
import type { Callback, Done, RowVisitor } from '../callbacks.ts';

/** A table is an ordered map. Keys have 1 to 1,978 bytes and compare as unsigned bytes. */
export type TableName = string;

export type ScanRange = ByteRange & { readonly reverse?: boolean };

/** The bytes of one record of `log`: `[start, end)` of `bytes`. Valid until the next read; see `retain`. */
export interface RecordFrame {
  readonly bytes: Uint8Array;
  readonly start: number;
  readonly end: number;
  /** If not null, it can give `bytes` away, which is then cheaper than a copy. */
  readonly owner: { share(bytes: Uint8Array): void } | null;
}

/** A record as it is stored, with its checksums. */
export interface StoredFrame extends RecordFrame {
  /** A view of all of `bytes`. */
  readonly view: DataView;
}

/** Returns false to stop. The frame is only valid during the call. */
export type RecordVisitor<Frame = RecordFrame> = (main: number, sub: number, frame: Frame) => boolean;

/** The records of `log` where they lie in the file. Their bytes must never be written to. */
export interface MappedLog {
  /** @throws BackendError if a page is damaged */
  find(main: number, sub: number): StoredFrame | null;
  /** Visits the records from a revision on. `visit` may read, but not refresh the reader. */
  scan(main: number, sub: number, visit: RecordVisitor<StoredFrame>): void;
}

export interface BackendReader {
  /** The returned bytes are only valid until the next call on this reader. */
  get(table: TableName, key: Uint8Array): Uint8Array | undefined;
  /** Visits the range in order until `visit` returns false. Its arguments are only valid during the call. */
  scan(table: TableName, range: ScanRange, visit: RowVisitor): void;
  /**
   * A faster way to `log`, if there is one now. It is valid until the turn ends or the reader is refreshed.
   */
  mappedLog?(): MappedLog | null;
  /** How many rows were written to the table. A scan of a damaged file may find fewer. */
  rowCount(table: TableName): number;
  /** Moves to a snapshot that holds everything committed before this call. */
  refresh(): void;
  /** Commits since the last `refresh` may be left out. */
  stats(): BackendStats;
  close(): void;
  /** Set by its owner, to hear of every `corruption`, whoever catches the error. */
  onCorruption?: ((error: BackendError) => void) | undefined;
}

export interface BackendStats {
  /** Size of the file. */
  readonly fileBytes: number;
  /** Bytes of pages in use; the rest of the file is free for reuse. */
  readonly usedBytes: number;
  /** See `Store`. */
  readonly hasShortFreeList?: boolean;
}

/** A write transaction. It sees its own changes. */
export interface BackendTransaction {
  get(table: TableName, key: Uint8Array): Uint8Array | undefined;
  scan: BackendReader['scan'];
  put(table: TableName, key: Uint8Array, value: Uint8Array): void;
  /** Put where `key` is known to be greater than every key of the table. */
  append(table: TableName, key: Uint8Array, value: Uint8Array): void;
  /** @returns whether the key existed */
  remove(table: TableName, key: Uint8Array): boolean;
  /** Rewrites adjacent rows, given in order with their present values, so that they take fewer pages. */
  repack(table: TableName, rows: RowList): void;
}

/** Rows by position. */
export interface RowList {
  readonly count: number;
  /** Valid until the next call. */
  key(row: number): Uint8Array;
  value(row: number): Uint8Array;
  /** Length of key and value together. */
  bytes(row: number): number;
}

export interface BackendWriter {
  /**
   * Runs `work` as one transaction, which is durable on return. Rolls back and throws on failure. It may also
   * roll back and run `work` again, so `work` must undo what an earlier run has changed elsewhere.
   */
  write(work: (transaction: BackendTransaction) => void): void;
  close(): void;
}

/** A database. Defragmenting or installing a snapshot creates a new generation that replaces it. */
export interface Backend {
  openReader(): BackendReader;
  /** At most one at a time. */
  openWriter(): BackendWriter;
  /**
   * Copies the database into a new generation without free pages. Writes may continue meanwhile on this
   * thread, but may only append to `log`.
   * @param onCaughtUp the copy has all writes before this call, and none after it
   * @returns a function that cancels an unfinished copy: `done` gets code CANCELLED and the files are removed
   */
  copyCompact(onCaughtUp: () => void, done: Callback<BackendCopy>): () => void;
  /**
   * Creates an empty database for bulk loading. Unless adopted, it is removed at the next start.
   * @param name unique, letters and digits only
   */
  createStaging(name: string): StagingDatabase;
  /**
   * Replaces this database with a sealed staging one, like `BackendCopy.adopt`. The old writer stays open.
   */
  adoptStaging(name: string, visit: (step: AdoptStep) => void): Backend;
}

/** The steps of adopting a new generation, reported for failpoints. */
export type AdoptStep = 'beforeRename' | 'beforeDirectorySync' | 'afterDirectorySync';

/** A database being bulk loaded. Nothing in it is durable before `seal`. */
export interface StagingDatabase {
  readonly reader: BackendReader;
  readonly writer: BackendWriter;
  /** Closes reader and writer and syncs the file. */
  seal(done: Done): void;
  /** Closes and removes the database. Allowed until it is adopted. */
  discard(): void;
}

export interface BackendCopy {
  /** The copy's own writer, to bring the copy up to date. */
  openWriter(): BackendWriter;
  /** Atomically and durably makes the copy the current database. Its writer must be closed first. */
  adopt(visit: (step: AdoptStep) => void): Backend;
  /** Removes the copy. */
  discard(): void;
}

export class BackendError extends Error {
  override readonly name = 'BackendError';
  /** ENOSPC, EIO, MAP_FULL, CORRUPTED, ... */
  readonly code: string;
  /** The file or folder, if known. The message names it too. */
  readonly path: string | undefined;
  constructor(code: string, message: string, options?: { cause?: unknown; path?: string | undefined }) {
    super(message, options);
    this.code = code;
    this.path = options?.path;
  }
}

/** The code for a file whose writer may no longer see its readers. The store must stop. */
export const NOT_SHARED = 'NOT_SHARED';

/** The error for a file whose contents cannot be right. */
export function damageError(what: string): BackendError {
  return new BackendError('CORRUPTED', `the store's file is damaged: ${what}`);
}

/** Reports that what `reader` has given cannot be right. @returns the error to throw */
export function corruption(reader: Pick<BackendReader, 'onCorruption'>, what: string): BackendError {
  const error = damageError(what);
  reader.onCorruption?.(error);
  return error;
}

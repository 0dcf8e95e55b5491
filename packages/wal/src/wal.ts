/**
 * The public interface of the write-ahead log.
 *
 * The host appends batches and is called back when each is durable. Batches appended during one sync share
 * the next write and sync (group commit). Writing normally runs in libuv's thread pool; with the `disk`
 * option it runs deterministically on the caller's thread, for simulation.
 *
 * - Callbacks run in append order, never inside `append`, and only once the batch is durable.
 * - A batch is atomic, and survives a crash only if all earlier ones do.
 * - A failed write or sync is final. Every pending callback gets the error, and so does every later append.
 * - Damage other than a torn last write is rejected on opening, never skipped.
 *
 * Read next: `open.ts`, `log.ts`, `writer/segment-writer.ts`, `../FORMAT.md`.
 */
import type { Entry, HardState, SnapshotMeta } from '@quorate/raft';
import type { Disk } from './disk.ts';
import type { WalFailedError } from './errors.ts';
import type { Failpoint } from './failpoints.ts';

export interface WalOptions {
  /** A folder used only for the log. It is created with mode 0700 and locked while open. */
  readonly directory: string;
  /** Identifies the owner, in at most 64 KiB. Reopening with different bytes throws `WalMetadataError`. */
  readonly metadata: Uint8Array;
  /** Can accept an existing log whose metadata differs, for hosts that take their identity from the log. */
  readonly acceptMetadata?: (found: Uint8Array) => boolean;
  /** Fail with `WalMissingError` instead of creating a log where there is none. Default false. */
  readonly mustExist?: boolean;
  /** Size of a segment file, a multiple of 4096. A larger batch gets a larger file. Default 8 MiB. */
  readonly segmentBytes?: number;
  /**
   * Size of new segments while large batches would fill ordinary ones within a few writes. A multiple of
   * 4096. Default: `segmentBytes` if that is given, otherwise 32 MiB.
   */
  readonly largeSegmentBytes?: number;
  /** Released or prepared segment files kept for reuse. Default 2. */
  readonly spareSegments?: number;
  /** Called once, before the callbacks are failed, when the log can no longer write. The host must stop. */
  readonly onFatal?: (error: WalFailedError) => void;
  /** Skips every sync, so a power cut loses acknowledged entries. For tests and disposable clusters only. */
  readonly unsafeNoSync?: boolean;
  /** Writes to this disk on the caller's thread, when `schedule` runs its callback or `pump()` is called. */
  readonly disk?: Disk;
  /** With `disk`: schedules a flush. Default `queueMicrotask`; a simulator passes its own event queue. */
  readonly schedule?: (flush: () => void) => void;
  /** The hook for `WAL_FAILPOINTS`. */
  readonly failpoint?: Failpoint;
}

/** One step of persistence, in raft's terms the durable part of one `Ready`. */
export interface WalBatch {
  /**
   * Contiguous, ascending. The first may replace entries already in the log (`index <= lastIndex`) but must
   * not leave a gap. Nothing in a batch may be changed until `done` is called.
   */
  readonly entries: readonly Entry[];
  readonly hardState: HardState | null;
  /**
   * Records that the state machine has a durable snapshot. It takes effect before the batch's entries. Later
   * entries are kept if the log has, or has released, a matching entry; otherwise the log restarts after it.
   */
  readonly snapshotMarker?: SnapshotMeta | null;
  /**
   * May be false only for a hard state with unchanged term and vote. That is written with the next synced
   * batch or on `close`, and `done` does not mean that it is durable. After a restart, the host must
   * therefore raise the recovered `commit` to its applied index.
   */
  readonly mustSync: boolean;
  /**
   * Set this if the caller has nothing else to do. If recent syncs were fast, a small batch is then written
   * and synced inside `append`, which saves two thread wake-ups. Default false.
   */
  readonly mayBlock?: boolean;
}

/** Called with null when the batch is durable, or with the log's failure. */
export type WalDone = (error: WalFailedError | null) => void;

/** What was found at open. Entries are read with `Wal.entries`. */
export interface Recovered {
  readonly metadata: Uint8Array;
  /** Null: nothing was ever saved. */
  readonly hardState: HardState | null;
  /** Newest snapshot marker. Its entries may or may not still be in the log. */
  readonly snapshot: SnapshotMeta | null;
  /** The log was created by this call. */
  readonly created: boolean;
  /** Set if a torn last write was cleared. It had not been acknowledged. */
  readonly repaired: WalRepair | null;
  /**
   * Set if the newest segment was shorter than `segmentBytes`. Unless that option was raised, the file was
   * cut short from outside, and acknowledged entries may be lost.
   */
  readonly extended: WalExtension | null;
}

export interface WalExtension {
  readonly file: string;
  /** Where the file ended, in bytes. */
  readonly offset: number;
  /** Bytes that were missing after `offset`. */
  readonly bytes: number;
}

export interface WalRepair {
  readonly file: string;
  /** Where the unfinished write began, in bytes. */
  readonly offset: number;
  /** Bytes that were cleared after `offset`. */
  readonly bytes: number;
  readonly reason: string;
}

export interface OpenedWal {
  readonly wal: Wal;
  readonly recovered: Recovered;
}

export interface Wal {
  /**
   * Appends a batch and calls `done` asynchronously.
   * @throws RangeError for an invalid batch (a gap, an entry over `MAX_ENTRY_BYTES`); nothing changes
   */
  append(batch: WalBatch, done: WalDone): void;
  /** Calls `done` asynchronously, once all batches so far are durable or have failed. Also while closing. */
  whenDurable(done: WalDone): void;
  /**
   * Whether this entry is durable and no pending or failed batch replaces it. A later batch may bring the
   * same entry back, but a crash can come between the two.
   */
  isDurable(index: number, term: number): boolean;
  /** Bytes appended but not yet durable, for backpressure. */
  readonly pendingBytes: number;
  /** Bytes of frames that became durable since the log was opened. */
  readonly writtenBytes: number;

  // Reads see only durable entries. The host keeps newer ones itself.

  /** First index `entries` can return: one past the last released or snapshotted entry. */
  firstIndex(): number;
  /** Last durable index; `firstIndex() - 1` when the log holds no entry. */
  lastIndex(): number;
  /** The term at `index`, from memory. Undefined outside `[firstIndex() - 1, lastIndex()]`. */
  term(index: number): number | undefined;
  /**
   * Reads entries in `[low, high)` synchronously: up to `maxBytes`, but at least one. The data is safe to
   * keep.
   * @throws RangeError outside `[firstIndex(), lastIndex() + 1]`
   * @throws WalCorruptionError if a frame fails its checksum
   */
  entries(low: number, high: number, maxBytes: number): Entry[];

  /**
   * Recycles or removes the segments whose entries are all at or below `index`, except the newest. The state
   * machine must hold those entries durably.
   */
  release(index: number): void;
  /** Names, sizes and index ranges of the files, oldest first. */
  segments(): readonly SegmentInfo[];
  /** With `disk`: writes the queued batches now. */
  pump(): void;
  /** Set once writing is no longer possible. */
  readonly failure: WalFailedError | null;
  /** Writes pending batches, closes the files and unlocks. Idempotent, and resolves even after a failure. */
  close(): Promise<void>;
}

export interface SegmentInfo {
  readonly file: string;
  /** Bytes written, header included. */
  readonly usedBytes: number;
  /** Highest entry index ever written to this file; 0 when none. */
  readonly maxIndex: number;
}

/** Largest entry `append` takes: 256 MiB less room for headers. */
export const MAX_ENTRY_BYTES = 256 * 1024 * 1024 - 4096;

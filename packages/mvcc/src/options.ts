/** The dependencies and limits of a store. */

import type { Scheduler } from '@quorate/runtime';
import type { Backend } from './backend/backend.ts';
import type { Done } from './callbacks.ts';
import type { MvccFailpoint } from './failpoints.ts';

/** Reported when a conversion begins, and again when it is complete. */
export interface Conversion {
  readonly from: number;
  readonly to: number;
  /** The size of the data. */
  readonly bytes: number;
  readonly isComplete: boolean;
}

export interface StoreOptions {
  /** A folder for LMDB's files (made when missing, mode 0700), or a backend such as `memoryBackend()`. */
  readonly storage: { readonly directory: string } | { readonly backend: Backend };
  /** Monotonic milliseconds. */
  readonly monotonicMs: () => number;
  /** Runs `callback` in a later event loop turn, after pending I/O. Used to yield during long work. */
  readonly afterPoll: (callback: () => void) => void;
  /** Runs long reads and snapshots. Without it, they take a full slice in every turn. */
  readonly scheduler?: Scheduler | undefined;
  /** One-shot timer. Without it, an idle store does not flush until the next entry arrives. */
  readonly setTimer?: (delayMs: number, callback: () => void) => { cancel(): void };
  /** Runs the writer on this thread, for deterministic tests. Default false; always true without LMDB. */
  readonly inThread?: boolean;
  /**
   * Leaves the CPU to the caller's start-up: background work begins with `prepare`, with a request for it, or
   * when the memtable reaches `memtableBytes` or `flushAfterMs`. Default false.
   */
  readonly quietStart?: boolean;
  /**
   * Supplies a meta row that changes with every entry, such as a running hash. It is requested once per flush
   * and written atomically with the flushed state. Return null for no row.
   */
  readonly flushRow?: () => {
    readonly table: string;
    readonly key: Uint8Array;
    readonly value: Uint8Array;
  } | null;
  /**
   * Opening a store checks every meta row. This gets those of one table on the way, which saves a large table
   * its `scanMeta`. The bytes are valid only during the call, and count only if the store then opens.
   */
  readonly preload?: { readonly table: string; visit(key: Uint8Array, value: Uint8Array): void };
  /**
   * The write-ahead rule, for a host that applies entries before its log has them on disk. A flush up to that
   * entry waits for `done`, which may be called at once. An error fails the store. Default: no wait.
   */
  readonly whenLogged?: (index: number, term: number, done: Done) => void;
  /** Reports the duration of each writer job, including queueing, for metrics. */
  readonly onCommit?: (elapsedMs: number) => void;
  /** Reports each committed transaction, for metrics. */
  readonly onWrite?: (counts: WriteCounts) => void;
  /** Reports the removal of compacted records, for metrics. Slices that run back to back count as one. */
  readonly onCompaction?: (progress: CompactionProgress) => void;
  /** Called before opening reads the whole file, as it does once after a failure of the disk. */
  readonly onScan?: (scan: { readonly reason: string; readonly fileBytes: number }) => void;
  /** Called before and after opening converts a store of an older format, which copies all of it. */
  readonly onConversion?: ((conversion: Conversion) => void) | undefined;
  /** See `MVCC_FAILPOINTS`. */
  readonly failpoint?: (name: MvccFailpoint) => void;
  /** Address space reserved for the file, and so its maximum size. Default: `mapSizeFor(0)`. */
  readonly mapSizeBytes?: number;
  /** Memory for the file's pages. Of a larger file, only the needed ones are read. Default: unlimited. */
  readonly memoryBytes?: number | undefined;
  readonly limits?: Partial<StoreLimits>;
}

/** The measurements behind the defaults are in docs/decisions/0014-index-as-lsm-trees.md. */
export interface StoreLimits {
  /** Maximum size of the active memtable while the sealed one is being flushed. */
  readonly memtableBytes: number;
  /** The active memtable is flushed when it reaches this size. */
  readonly flushBytes: number;
  /** It is also flushed after this many log entries, which a restart would have to apply again. */
  readonly flushEntries: number;
  /** It is also flushed when its oldest record reaches this age. */
  readonly flushAfterMs: number;
  /**
   * Dirty heads that trigger a head flush, or a third of those cached. At twice that, writes are rejected.
   */
  readonly headEntries: number;
  /** Records since the last head flush that trigger one. Bounds the replay at startup. */
  readonly headLagRecords: number;
  /** The same in bytes of keys and values. */
  readonly headLagBytes: number;
  /** Heads that a flush encodes in one turn. */
  readonly headPartEntries: number;
  /** A store with up to this many keys keeps all written heads in memory, at about 100 bytes each. */
  readonly headCacheEntries: number;
  /** Size of the cache of index blocks. */
  readonly headCacheBytes: number;
  /** Keys per transaction when runs of the index are merged. */
  readonly mergeSliceKeys: number;
  /** Size of the cache of recently flushed records. */
  readonly recordCacheBytes: number;
  /** Size of the range cache (docs/decisions/0007-range-cache.md); 0 disables it. */
  readonly rangeCacheBytes: number;
  /** Maximum keys per range cache entry. Where long reads meet no writes, it is eight times that. */
  readonly encodedRangeKeys: number;
  /** How long a read may run before it yields. */
  readonly sliceMs: number;
  /** How long a read may go on after a compaction has passed it. Removal waits for it meanwhile. */
  readonly overtakenReadMs: number;
  /** Records scanned, deleted or moved per slice of physical removal. Large ones count several times. */
  readonly removeSliceRecords: number;
  /** Records scanned per removal pass (`compaction/removal.ts`), at most 2^20. */
  readonly removePassRecords: number;
  /** Bytes of records that removal rewrites at a time to close holes (`compaction/repacker.ts`). */
  readonly repackBytes: number;
  /**
   * How much of its list of free pages LMDB searches, at about two entries for each hole; 0 for its default
   * of 50,000. A commit takes time with the square of it. But holes beyond it may stay unused, so a store
   * with a short list needs a defragmentation now and then (docs/decisions/0018-free-list.md).
   */
  readonly freeListEntries: number;
  /** A file that has this size when it is opened, defragmented or installed gets that default. */
  readonly freeListBelowBytes: number;
  /** So does one whose disk then lacks room for this many copies of it, plus `freeListDiskBytes`. */
  readonly freeListDiskCopies: number;
  readonly freeListDiskBytes: number;
  /** Maximum keys per block of the index. */
  readonly blockKeys: number;
  /**
   * How long `WriteTransaction.run` may change keys in one turn. Longer work starts again, in slices of a
   * twentieth of this. Work that has changed nothing gets such slices at once. Default: no limit.
   */
  readonly maxTransactionMs: number;
  /** Keys in one step of a delete. */
  readonly deleteStepKeys: number;
}

export interface WriteCounts {
  readonly puts: number;
  /** Of the keys and values that were put. */
  readonly putBytes: number;
  /** Puts of keys that did not exist. */
  readonly createdKeys: number;
  readonly deletedKeys: number;
}

export interface CompactionProgress {
  /** Records that this slice removed. */
  readonly records: number;
  readonly sliceMs: number;
  /** Duration of the whole removal if this slice ended it, otherwise null. */
  readonly totalMs: number | null;
}

export const DEFAULT_LIMITS: StoreLimits = {
  memtableBytes: 8 << 20,
  flushBytes: 2 << 20,
  flushEntries: 2_000,
  flushAfterMs: 1_000,
  headEntries: 16_000,
  headLagRecords: 48_000,
  headLagBytes: 64 << 20,
  headPartEntries: 2_000,
  headCacheEntries: 115_000,
  headCacheBytes: 4 << 20,
  mergeSliceKeys: 32_000,
  recordCacheBytes: 1 << 20,
  rangeCacheBytes: 32 << 20,
  encodedRangeKeys: 64,
  sliceMs: 2,
  overtakenReadMs: 10_000,
  removeSliceRecords: 2_000,
  // The marks of such a pass take about 13 MB, or twice that if every record is a tombstone.
  removePassRecords: 1 << 20,
  repackBytes: 512 << 10,
  freeListEntries: 0,
  freeListBelowBytes: Number.POSITIVE_INFINITY,
  freeListDiskCopies: 0,
  freeListDiskBytes: 0,
  blockKeys: 512,
  maxTransactionMs: Number.POSITIVE_INFINITY,
  deleteStepKeys: 256,
};

/** Address space to reserve for a quota (0 or less: no quota). Unused address space is free, but finite. */
export function mapSizeFor(quotaBytes: number): number {
  return Math.min(Math.max(64 * 2 ** 30, 4 * quotaBytes), 8 * 2 ** 40);
}

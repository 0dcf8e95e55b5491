/**
 * The store as its users see it: revisions, records, events, reads and the write transaction.
 *
 * A store holds every version of every key since the last compaction. Each modifying entry takes the next
 * *main* revision; its changes are numbered by *sub* revision from 0. A store without writes is at revision
 * 1.
 *
 * Keys and values are arbitrary bytes. Revisions and versions are safe integers; leases are signed 64-bit and
 * therefore `bigint`. Nothing here knows of gRPC, Raft or etcd's requests.
 */

import type { Callback, Done, RowVisitor } from './callbacks.ts';
import type { RevisionGaps } from './revision-gaps.ts';
import type { SnapshotSink, SnapshotSource, StoreSnapshot } from './snapshot-types.ts';
import type { Steps } from './steps.ts';

export interface HashResult {
  readonly hash: number;
  readonly hashRevision: number;
  readonly compactRevision: number;
}

/** One version of a key. For a tombstone only `key` and `modRevision` are meaningful and encoded. */
export interface KeyRecord {
  readonly key: Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly sub: number;
  /** Number of puts since creation, 1 for the first; 0 for a tombstone. */
  readonly version: number;
  readonly lease: bigint;
  readonly tombstone: boolean;
  /** The value: a view into `encoded`. */
  readonly value: Uint8Array;
  /**
   * The immutable `mvccpb.KeyValue` bytes, ready to send and safe to keep.
   *
   * Records from `get`, `getAt` and `deleteRange` load `encoded`, `key` and `value` lazily. The first
   * access must happen in the event loop turn that returned the record.
   */
  readonly encoded: Uint8Array;
  /** Like `value`, without loading a lazy record. The bytes are valid until the next call on the store. */
  peekValue?(): Uint8Array;
  /** A copy without the value, which it does not load. */
  loadWithoutValue?(): KeyRecord;
  /**
   * Frees the bytes of a large record now instead of at a garbage collection. Nothing may use it afterwards,
   * so this is not for the record of an event, which all watches share.
   */
  release?(): void;
}

/**
 * One change, shared by every watcher that wants it.
 *
 * Those of a commit copy their bytes out of the memtable at the first use of `record` or `encoded`. Unless
 * that happens in the turn of the commit, or its batch has `lastingBytes`, the event must not be used later.
 */
export interface StoreEvent {
  readonly type: 'put' | 'delete';
  /** The same as `record.key`, without building the record. */
  readonly key: Uint8Array;
  readonly record: KeyRecord;
  /** `mvccpb.Event` bytes without prev_kv, encoded once. */
  readonly encoded: Uint8Array;
  /** Lends the bytes of `encoded` without copying them. They are valid during the call. */
  peek(visit: (bytes: Uint8Array, start: number, end: number) => void): void;
  /** The same for the bytes of `key`. */
  peekKey(visit: (bytes: Uint8Array, start: number, end: number) => void): void;
}

/** Everything that one main revision changed, in order of sub revision. Never empty. */
export interface EventBatch {
  readonly revision: number;
  readonly events: readonly StoreEvent[];
  /** Set if the events of a commit are valid in later turns as they are: the size of their `encoded`. */
  readonly lastingBytes?: number;
}

/** What one `readEvents` leaves for the next. Begin with no events. */
export interface UnfinishedRevision {
  events: StoreEvent[];
}

/** The keys `[key, end)`. A null `end` selects only `key`; a single zero byte means no upper bound. */
export interface KeyRange {
  readonly key: Uint8Array;
  readonly end: Uint8Array | null;
}

export interface RangeOptions extends PageOptions {
  /** Return only the count. */
  readonly countOnly?: boolean;
  /**
   * Only the records that pass are returned, and count towards the limit. This function and `rankBy` must not
   * call the store or keep the record. They are cheap unless they use its `key`, `value` or `encoded`.
   */
  readonly filter?: ((record: KeyRecord) => boolean) | undefined;
  /**
   * Makes the limit keep the records of the lowest finite rank, instead of the first. Ties go to the smaller
   * key. `position` is the number of keys before this one in the range. Values rank as unsigned bytes.
   * `highest-key` visits only the end of the range, at the current revision and without a filter.
   */
  readonly rankBy?: Rank | 'highest-key' | 'lowest-value' | 'highest-value' | undefined;
}

export type Rank = (record: KeyRecord, position: number) => number;

export interface RangeResult {
  /** In key order. */
  readonly records: readonly KeyRecord[];
  /** Number of keys in the range, regardless of limit and filter. */
  readonly count: number;
  /** Store revision when the read began, for the response header. */
  readonly revision: number;
  /** If `filter` or `rankBy` chose among several keys: the size of the records that were read meanwhile. */
  readonly scannedBytes?: number;
}

/** Whoever waits for a read. */
export interface Cancellable {
  readonly cancelled: boolean;
  /** Long reads take turns by this. Those without one count as those of a single user. */
  readonly user?: string | undefined;
}

/** A range to read, in key order. */
export interface PageOptions extends KeyRange {
  /** 0 or less: now. */
  readonly revision: number;
  /** 0 or less: no limit. */
  readonly limit: number;
  /** Values are left out of the records (their `encoded` has no value); other fields stay. */
  readonly keysOnly?: boolean;
  /**
   * A read of several keys fails with `ReadTooLargeError` once its result takes more memory than this.
   * Default: no limit.
   */
  readonly maxBytes?: number | undefined;
  /**
   * Gets a guess at the final size, when the result of a read of several keys reaches 16 KiB. That happens
   * again if the read outgrows the guess, or starts again. If it throws, the read fails with that error.
   */
  readonly onLarge?: ((expectedBytes: number) => void) | undefined;
  /**
   * Calls `onLarge` no sooner than at the end of the first slice, and not for a read that is done by then.
   */
  readonly defersOnLarge?: boolean | undefined;
}

/** The records of a range in wire format. */
export interface RangePage {
  /** Read-only bytes that together encode the `kvs` field of an `etcdserverpb.RangeResponse`. */
  readonly chunks: readonly Uint8Array[];
  /**
   * Lets later pages overwrite the chunks, which nothing may use afterwards. If it is not called, they are
   * garbage-collected. A page that is all from the cache has none.
   */
  readonly release?: (() => void) | undefined;
  /** Length of all chunks. */
  readonly bytes: number;
  /** How many records they hold. */
  readonly records: number;
  /** The key of the last record if the limit has left out others, or else null. */
  readonly lastKey: Uint8Array | null;
  /** Keys in the range at that revision, whatever the limit. */
  readonly count: number;
  /** Store revision when the read began: what goes in the reply header. */
  readonly revision: number;
}

export interface HistoryOptions {
  readonly key: Uint8Array;
  /** Later records are left out. 0 or less: now. */
  readonly revision: number;
  /** The result ends with the revision that reaches either limit. Both are at least 1. */
  readonly limit: number;
  readonly maxBytes: number;
  readonly keysOnly: boolean;
}

export interface KeyVersion {
  readonly record: KeyRecord;
  /** See `WriteTransaction.annotation`. */
  readonly annotation: Uint8Array;
}

export interface KeyHistory {
  /** The newest comes first. */
  readonly versions: readonly KeyVersion[];
  /** Whether a limit has left out older ones. */
  readonly more: boolean;
  /** Those of the store when the read began. */
  readonly revision: number;
  readonly compactRevision: number;
}

export interface RevisionAnnotation {
  readonly revision: number;
  readonly annotation: Uint8Array;
}

/** Where the parts of a record lie in `bytes`. The value's bytes are unchecked, and must not be read. */
export interface RecordView {
  readonly bytes: Uint8Array;
  readonly keyStart: number;
  readonly keyEnd: number;
  readonly valueStart: number;
  readonly valueEnd: number;
  readonly annotationStart: number;
  readonly annotationEnd: number;
  /** False for an older version and for a deletion. */
  readonly isCurrent: boolean;
}

export interface HistoryFold<T> {
  /** Gets the records in key order, each key's newest first. It must not keep the view or call the store. */
  add(record: RecordView): void;
  /** @param revision that of the store when the read began. Later records were left out. */
  result(revision: number): T;
}

/** The result has grown beyond `PageOptions.maxBytes`. */
export class ReadTooLargeError extends Error {
  override readonly name = 'ReadTooLargeError';
  readonly code = 'READ_TOO_LARGE';
  /** Its size when the read was given up. */
  readonly bytes: number;

  constructor(bytes: number, maxBytes: number) {
    super(`the range needs more than ${maxBytes} bytes of memory`);
    this.bytes = bytes;
  }
}

/** The revision has been compacted. */
export class CompactedError extends Error {
  override readonly name = 'CompactedError';
  readonly code = 'COMPACTED';
}
export class FutureRevisionError extends Error {
  override readonly name = 'FutureRevisionError';
  readonly code = 'FUTURE_REVISION';
}
/** The disk is not keeping up, or a long transaction waits for it. Retry later. */
export class StoreBusyError extends Error {
  override readonly name = 'StoreBusyError';
  readonly code = 'STORE_BUSY';
}
/** See `WriteTransaction.run`. */
export class TransactionSuspendedError extends Error {
  override readonly name = 'TransactionSuspendedError';
  readonly code = 'TRANSACTION_SUSPENDED';
}
/** A snapshot was installed during the read. Retry. */
export class StoreReplacedError extends Error {
  override readonly name = 'StoreReplacedError';
  readonly code = 'STORE_REPLACED';
}

/** The caller of a long read has gone. */
export class ReadCancelledError extends Error {
  override readonly name = 'ReadCancelledError';
  readonly code = 'READ_CANCELLED';
}
/** The store was closed before the operation finished. */
export class StoreClosedError extends Error {
  override readonly name = 'StoreClosedError';
  readonly code = 'STORE_CLOSED';
}

/** Is told how a transaction changes the sizes of some keys. It must not call the store. */
export interface KeyMeter {
  /** Only for these keys does the store look up the size of the former value. */
  covers(key: Uint8Array): boolean;
  /** Gets the lengths of the value before and after a change. Null means that there is no such key. */
  change(key: Uint8Array, before: number | null, after: number | null): void;
}

export interface MeasuredKeys {
  readonly keys: number;
  /** The total length of those keys and their values. */
  readonly bytes: number;
  /** The first key that was left out, or null if the range has no more. */
  readonly next: Uint8Array | null;
}

/**
 * The changes of one log entry. Transactions are in memory, atomic and run one at a time. The
 * first change takes the next main revision, and later ones share it.
 */
export interface WriteTransaction {
  /** The main revision of this transaction's writes. */
  readonly revision: number;
  /**
   * Is stored with each later change, up to 65,535 bytes. It is no part of events or of HashKV, and is empty
   * at first.
   */
  annotation: Uint8Array;
  /** Number of key changes so far (puts, tombstones). */
  readonly changeCount: number;
  /** The leases that have lost a key so far, up to the first 50,000. One may be named several times. */
  readonly detachedLeases: readonly bigint[];
  /** Whether `run` has suspended this transaction, and expects the same steps again. */
  readonly isResumed: boolean;
  meter: KeyMeter | null;
  /**
   * Runs work that yields, and returns its result. The work may be given up at any yield, so it must change
   * nothing outside the transaction before its last one.
   * @throws TransactionSuspendedError if its time is up (`StoreLimits.maxTransactionMs`). Reads see none of
   *   it. Do not abort, but `begin` the same entry in a later turn. If that transaction `isResumed`, run the
   *   same `steps` on. If not, start from the beginning.
   */
  run<Result>(steps: Steps<Result>): Result;
  /** @param lease 0 for none */
  put(key: Uint8Array, value: Uint8Array, lease: bigint): void;
  /**
   * Deletes in key order.
   * @param deleted receives the records that were deleted
   * @returns how many keys were deleted
   */
  deleteRange(range: KeyRange, deleted?: KeyRecord[]): number;
  /**
   * Like `deleteRange`, for `run`.
   * @param visit gets each deleted record, and must not use the transaction
   */
  deleteRangeInSteps(range: KeyRange, visit?: (deleted: KeyRecord) => void): Steps<number>;
  /**
   * Deletes the keys that are attached to each lease, in key order.
   * @param begin is called before each lease, and returns false to leave that and the rest
   */
  deleteLeasedInSteps(leases: readonly bigint[], begin?: (lease: bigint) => boolean): Steps<void>;
  /** Sees the transaction's own writes. Throws `CompactedError` or `FutureRevisionError`. */
  range(options: RangeOptions): RangeResult;
  /** The number of keys in `[low, high)`, with the transaction's own writes. It reads no record. */
  count(low: Uint8Array, high: Uint8Array): number;
  /** Like `range`, for `run`. */
  rangeInSteps(options: RangeOptions): Steps<RangeResult>;
  /** Measures the first `maxKeys` keys of `[low, high)`, without reading large values. */
  measureInSteps(low: Uint8Array, high: Uint8Array | null, maxKeys: number): Steps<MeasuredKeys>;
  get(key: Uint8Array): KeyRecord | null;
  /** Writes to a meta table (leases, members, alarms, ...), which is flushed atomically with the keys. */
  putMeta(table: string, key: Uint8Array, value: Uint8Array): void;
  removeMeta(table: string, key: Uint8Array): void;
  /** Makes revisions below `revision` unreadable on commit. Physical removal follows in the background. */
  compact(revision: number): void;
  /**
   * Raises the store's revision without a write, which leaves a gap. It must be the transaction's only
   * change.
   */
  skipTo(revision: number): void;
  /**
   * @param fold called with the changes before any flush can start, to update `StoreOptions.flushRow`.
   *   The commit holds even if it throws.
   * @returns the changes, or null if no key changed
   */
  commit(fold?: (batch: EventBatch | null) => void): EventBatch | null;
  abort(): void;
}

export interface Store {
  /** Newest main revision; 1 for a store without writes. */
  readonly revision: number;
  /** Lowest readable revision; -1 if the store was never compacted. */
  readonly compactRevision: number;
  /** The revisions that were skipped. Reading one fails with `CompactedError`. */
  readonly gaps: RevisionGaps;
  /** Last log entry that was applied (visible), and its term. */
  readonly appliedIndex: number;
  readonly appliedTerm: number;
  /** Last log entry whose effects are durable in the store. The WAL may be released up to it. */
  readonly durableIndex: number;

  /**
   * Begins or resumes the transaction of log entry `index`. Every entry needs one, even if it changes
   * nothing. End it in the same turn: while it is open, reads see its changes and nothing is flushed.
   * @throws StoreClosedError once `close` has been called
   * @throws StoreBusyError when the memtables are full, or a long transaction waits for their flush
   */
  begin(index: number, term: number): WriteTransaction;
  /**
   * How long the writer should pause now, so that it does not outpace a snapshot which holds up a compaction.
   * Usually 0, and at most 100. The pause counts as taken.
   */
  takePauseMs(): number;

  /**
   * Reads a range at a fixed revision. Small ranges complete synchronously; large ones yield every 2 ms.
   * Fails with `FutureRevisionError` or `CompactedError`, the latter also if it outlasts a compaction by
   * `overtakenReadMs`. A read of the current revision is first started again, twice at most.
   * @param options its bytes must not change until `done` is called, here and in the other reads that yield
   * @param caller once it is cancelled, a read that has yielded fails with `ReadCancelledError`
   */
  range(options: RangeOptions, done: Callback<RangeResult>, caller?: Cancellable): void;
  /** Like `range`, but returns response bytes. Much cheaper if the records need no inspection. */
  rangePage(options: PageOptions, done: Callback<RangePage>, caller?: Cancellable): void;
  /**
   * The current keys one level below `parent`, whose last byte is the delimiter: for `a/`, the key `a/b/`,
   * but not `a/b` or `a/b/c/`. Deeper keys cost next to nothing. Yields and fails like a `range` that
   * names its revision, or with `RangeError` if `parent` is empty or ends in 0xff.
   */
  children(
    parent: Uint8Array,
    done: Callback<readonly KeyRecord[]>,
    caller?: Cancellable,
    onLarge?: PageOptions['onLarge'],
  ): void;
  /** The records of a key that the compaction has left, deletions too. Yields and fails like `range`. */
  history(options: HistoryOptions, done: Callback<KeyHistory>, caller?: Cancellable): void;
  /**
   * Shows a fold all such records of the keys in `range`. Yields and fails like `range`.
   * @param begin is called again if the read has to start again
   */
  foldHistory<T>(range: KeyRange, begin: () => HistoryFold<T>, done: Callback<T>, caller?: Cancellable): void;
  /** The first readable revision from `revision` on that has changed a key, or null if there is none. */
  annotationFrom(revision: number): RevisionAnnotation | null;
  /** `range` without yielding, for the applier and tests. */
  rangeSync(options: RangeOptions): RangeResult;
  /** The total length of the current keys in `range`. Visits them in the index, without yielding. */
  keyBytes(range: KeyRange): number;
  /** No `keyCount` of the current keys are longer than this in total. Visits none; may be `Infinity`. */
  keyBytesBound(keyCount: number): number;
  /** Newest record of one key, null when it does not exist. */
  get(key: Uint8Array): KeyRecord | null;
  /** The record of `key` at `revision`, if any. Throws `CompactedError` or `FutureRevisionError`. */
  getAt(key: Uint8Array, revision: number): KeyRecord | null;
  /**
   * `getAt(record.key, record.modRevision - 1)` for a record of this store, at a cost that does not grow with
   * the key's later changes.
   */
  getBefore(record: KeyRecord): KeyRecord | null;

  /**
   * Reads whole revisions starting at `from`: at least one if available, up to about `maxBytes` or 2 ms.
   * @param maxBytes at least 1
   * @param unfinished lets it stop within a revision too, whose first events wait there for the next read.
   *   There may then be no batch.
   * @returns the batches and the revision to resume from, which is `revision + 1` at the end
   * @throws CompactedError when `from` is below the compact revision
   */
  readEvents(
    from: number,
    maxBytes: number,
    unfinished?: UnfinishedRevision,
  ): { batches: readonly EventBatch[]; next: number };
  /**
   * All events of these keys from revision `from` on, found through the index instead of by a scan.
   * @param maxCost the most work to do, in records that `readEvents` would read in the same time
   * @returns null if that is not enough, or if the disk is slow
   * @throws CompactedError unless `from` is above the compact revision
   */
  readEventsOf(ranges: Iterable<KeyRange>, from: number, maxCost: number): readonly EventBatch[] | null;

  /** Reads a committed row of a meta table. */
  getMeta(table: string, key: Uint8Array): Uint8Array | null;
  /** Visits a meta table in key order without yielding, so it should be small or read at startup. */
  scanMeta(table: string, visit: RowVisitor): void;
  /**
   * Keys attached to `lease`, in key order.
   * @param low skips the keys below this one without reading them
   * @param limit the most keys to read, at least 1
   */
  leaseKeys(lease: bigint, low?: Uint8Array, limit?: number): readonly Uint8Array[];

  /** etcd's HashKV at `revision` (0: current; negative: an empty history). Yields and fails like `range`. */
  hashKv(revision: number, done: Callback<HashResult>, caller?: Cancellable): void;
  /** A hash of all stored data, including old versions. Every change alters it; a restart does not. */
  hash(done: (error: Error | null, hash: number) => void, caller?: Cancellable): void;
  /**
   * Checks about `maxBytes` of the file against their checksums, in the background, going on where the last
   * call ended. Damage stops the store, as it does in a read. One call may run at a time.
   * @param done is told whether this has completed a pass over the whole file
   */
  scrub(maxBytes: number, done: Callback<boolean>): void;

  /** Database sizes. Read the result in the same turn, since it is computed lazily. */
  sizes(): { totalBytes: number; inUseBytes: number };
  /** Whether the current file was opened with `StoreLimits.freeListEntries`. */
  readonly hasShortFreeList: boolean;
  /**
   * Closes the file between two flushes and opens it again, which chooses its free list anew. Reads and
   * writes go on. A failure stops the store.
   */
  reopen(): void;
  /**
   * Starts the writer thread now instead of lazily, when file descriptors might have run out. Ends a
   * `quietStart`.
   */
  prepare(): void;
  memoryUsage(): StoreMemory;
  /** Drops caches and spare buffers, for when the store is idle. Reads give the same results afterwards. */
  releaseMemory(): void;
  /** Runs once physical removal of every compaction up to `revision` is durable. */
  whenCompacted(revision: number, done: Done): void;
  /**
   * Rewrites the file without free pages while reads and writes go on. It first waits for the removal of
   * compacted records, unless that is held up by an open snapshot which is not marked as brief.
   * @param beforeCopy called after that wait. If it returns an error, the call fails with it.
   */
  defragment(done: Done, beforeCopy?: () => Error | null): void;
  /**
   * Flushes, then opens a snapshot of the current state. Calls `done` asynchronously.
   * @param caller if it is cancelled before the snapshot is open, the call fails with `ReadCancelledError`
   */
  openSnapshot(done: Callback<StoreSnapshot>, caller?: Cancellable): void;
  /** Like `openSnapshot`, as chunks to send to another member. */
  openSnapshotSource(done: Callback<SnapshotSource>): void;
  /**
   * Starts receiving another member's snapshot, and aborts any earlier sink.
   * @throws StoreClosedError
   */
  receiveSnapshot(): SnapshotSink;
  /**
   * Atomically replaces the contents with a finished snapshot that has a higher applied index. No transaction
   * may be open. Reads in progress finish on the old state or fail with `StoreReplacedError`.
   * @param done called when the new state is durable and visible
   */
  install(sink: SnapshotSink, done: Done): void;
  /** Makes everything applied so far durable. */
  flush(done: Done): void;
  /**
   * Flushes and closes. A transaction that outlasts the caller's turn is aborted. Until the end, the writer's
   * thread keeps the process alive.
   */
  close(): Promise<void>;
  /**
   * Ends running reads, and flushes nothing more: `close` then rejects. Call it when an unforeseen error,
   * such as a failed allocation, may have left a change half done. Aborting the transaction cannot undo that.
   */
  fail(error: Error): void;
  /** Subscribes to unrecoverable failures (a failed commit or sync), after which the member must stop. */
  onFatal(listener: (error: Error) => void): void;
}

/** What a store holds in memory, apart from the mapped database. */
export interface StoreMemory {
  /** Unflushed and recently flushed records. */
  readonly recordBytes: number;
  /** Unflushed and cached heads, and the filters and fences of the index. */
  readonly headBytes: number;
  readonly rangeCacheBytes: number;
}

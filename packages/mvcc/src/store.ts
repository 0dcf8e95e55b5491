/**
 * Wires the store together. Read next: `write-transaction.ts` (writes), `read/range-read.ts` (reads),
 * `flush/flusher.ts` and `writer/store-writer.ts` (persistence), `compaction/removal.ts`.
 */

import { allowedMs, WorkQueue } from '@quorate/runtime';
import { assert } from './assert.ts';
import type { Backend, BackendReader } from './backend/backend.ts';
import { type LmdbOptions, lmdbBackend, reopenLmdbBackend } from './backend/lmdb/backend.ts';
import { freeDiskBytes } from './backend/lmdb/folder.ts';
import { lockStoreFolder } from './backend/lmdb/folder-lock.ts';
import type { Callback, Done, RowVisitor } from './callbacks.ts';
import { Flusher } from './flush/flusher.ts';
import { DEFAULT_LIMITS, mapSizeFor, type StoreLimits, type StoreOptions } from './options.ts';
import { annotationFrom } from './read/annotations.ts';
import { ChildrenRead } from './read/children-read.ts';
import { readEvents } from './read/events.ts';
import { HistoryHash } from './read/hash.ts';
import { HistoryFoldRead } from './read/history-fold.ts';
import type { HistoryPin, HistoryRead } from './read/history-pins.ts';
import { KeyHistoryRead } from './read/key-history.ts';
import { PageRead } from './read/page-read.ts';
import { readEventsOf } from './read/range-events.ts';
import { beginRange, readAtOnce } from './read/range-read.ts';
import { OVERDUE_MS, upperBound } from './read/range-scan.ts';
import { Slicer } from './read/sliced.ts';
import { TableHash } from './read/table-hash.ts';
import { ReadView } from './read/view.ts';
import { checkFormat, checkSmallTables, replayLogTail } from './recovery.ts';
import type { RevisionGaps } from './revision-gaps.ts';
import { metaTable } from './rows/key-codec.ts';
import { Scrub } from './scrub.ts';
import { type OpenSnapshot, SnapshotReader } from './snapshot/open-snapshot.ts';
import { inlineReceiver, StoreSink, threadedReceiver } from './snapshot/sink.ts';
import { chunkSource } from './snapshot/source.ts';
import type { SnapshotSink, SnapshotSource } from './snapshot-types.ts';
import { TransactionSlot } from './transaction/transaction-slot.ts';
import type { StoreTransaction } from './transaction/write-transaction.ts';
import {
  type Cancellable,
  CompactedError,
  type EventBatch,
  type HashResult,
  type HistoryFold,
  type HistoryOptions,
  type KeyHistory,
  type KeyRange,
  type KeyRecord,
  type PageOptions,
  type RangeOptions,
  type RangePage,
  type RangeResult,
  ReadCancelledError,
  type RevisionAnnotation,
  type Store,
  StoreBusyError,
  StoreClosedError,
  type StoreMemory,
  StoreReplacedError,
  type UnfinishedRevision,
  type WriteTransaction,
} from './types.ts';
import { upgradeFormat } from './upgrade.ts';
import { lazyWriter } from './writer/lazy-writer.ts';
import { checkWriterScript, inlineWriter, threadedWriter, type WriterPort } from './writer/port.ts';

/** Under constant compactions a very long read fails in the end, which is better than no answer. */
const MAX_READ_ATTEMPTS = 3;
/** A scrub gives way after so many bytes, which take less than the shortest slice in the background. */
const SCRUB_SLICE_BYTES = 128 << 10;

/**
 * Opens a store synchronously. The caller then applies the log entries after `appliedIndex`.
 * @throws BackendError when the files cannot be opened or are damaged, or with code LOCKED when another store
 *   has the folder open
 */
export function openStore(options: StoreOptions): MvccStore {
  return new MvccStore(options);
}

export class MvccStore implements Store {
  readonly #options: StoreOptions;
  /** The configured limits, with defaults filled in. */
  readonly limits: StoreLimits;
  readonly #port: WriterPort;
  readonly #unlock: () => void;
  readonly #slicer: Slicer;
  readonly #snapshots: WorkQueue;
  readonly #scrubs: WorkQueue;
  /** These two are recreated when a snapshot is installed. */
  #view: ReadView;
  #flusher: Flusher;
  readonly #fatalListeners: ((error: Error) => void)[] = [];
  #fatalError: Error | null = null;
  readonly #slot: TransactionSlot;
  #closing: Promise<void> | null = null;
  #closed = false;
  #sink: StoreSink | null = null;
  #sinks = 0;
  /** The unfinished pass, if any. */
  #scrub: Scrub | null = null;
  #installing = false;
  readonly #afterInstall: Done[] = [];

  constructor(options: StoreOptions) {
    this.#options = options;
    this.limits = { ...DEFAULT_LIMITS, ...options.limits };
    const { storage, monotonicMs, afterPoll, scheduler } = options;
    const { sliceMs } = this.limits;
    this.#slicer = new Slicer({ monotonicMs, afterPoll, scheduler, sliceMs });
    this.#snapshots = new WorkQueue(options, 'snapshots');
    this.#scrubs = new WorkQueue(options, 'checks');
    this.#slot = new TransactionSlot({
      limits: this.limits,
      monotonicMs,
      flush: (done) => this.flushHeads(done),
      onCommit: (transaction) => this.#onCommit(transaction),
      onFree: () => this.#flusher.afterTransaction(),
    });
    // The thread starts late, and the first flush must not be what finds its script missing.
    if ('directory' in storage && options.inThread !== true) checkWriterScript();
    this.#unlock = 'directory' in storage ? lockStoreFolder(storage.directory) : () => {};
    try {
      const { backend, reader } = this.#openBackend();
      this.#port = this.#startWriter(backend);
      this.#view = new ReadView(reader, this.limits);
      this.#flusher = this.#recover(this.#view);
    } catch (error) {
      this.#unlock();
      throw error;
    }
    if (!options.quietStart) this.#flusher.advance();
  }

  /** Opens the database at start-up, in the present format. */
  #openBackend(): { backend: Backend; reader: BackendReader } {
    const { storage, onScan, onConversion, memoryBytes } = this.#options;
    let backend =
      'backend' in storage ? storage.backend : lmdbBackend(this.#lmdbOptions(storage.directory), onScan);
    let reader = backend.openReader();
    try {
      const converted = upgradeFormat(backend, reader, {
        blockKeys: this.limits.blockKeys,
        memoryBytes,
        onConversion,
        freeDiskBytes: () => ('directory' in storage ? freeDiskBytes(storage.directory) : null),
      });
      if (converted !== null) {
        const former = reader;
        backend = converted;
        reader = backend.openReader();
        former.close();
      }
      checkFormat(reader);
      checkSmallTables(reader, this.#options.preload);
    } catch (error) {
      reader.close();
      throw error;
    }
    return { backend, reader };
  }

  #lmdbOptions(directory: string): LmdbOptions {
    const { mapSizeBytes = mapSizeFor(0), memoryBytes } = this.#options;
    return { ...this.limits, directory, mapSizeBytes, memoryBytes };
  }

  /** Opens the current generation of the database. */
  #reopenBackend(): Backend {
    const { storage } = this.#options;
    if ('backend' in storage) return storage.backend;
    return reopenLmdbBackend(this.#lmdbOptions(storage.directory));
  }

  /** Rebuilds the unflushed heads of a newly opened database and creates its flusher. */
  #recover(view: ReadView): Flusher {
    const replayed = replayLogTail(view);
    // In a later turn, since listeners close the store that the failing read is still in.
    view.reader.onCorruption = (error) => this.#options.afterPoll(() => this.#flusher.fail(error));
    return new Flusher({
      ...this.#options,
      view,
      port: this.#port,
      limits: this.limits,
      replayed,
      isInTransaction: () => this.#slot.isOpen,
      fatal: (error) => this.#fatal(error),
      reopen: () => this.#reopenBackend().openReader(),
    });
  }

  #startWriter(backend: Backend): WriterPort {
    const { storage, inThread, failpoint, afterPoll, monotonicMs } = this.#options;
    const { blockKeys } = this.limits;
    if ('directory' in storage && inThread !== true) {
      const data = { ...this.#lmdbOptions(storage.directory), blockKeys };
      return lazyWriter(() => threadedWriter(data, failpoint, (error) => this.#flusher.fail(error)));
    }
    return inlineWriter({ backend, blockKeys, monotonicMs, failpoint: failpoint ?? (() => {}) }, afterPoll);
  }

  #fatal(error: Error): void {
    this.#fatalError = error;
    for (const listener of this.#fatalListeners) listener(error);
  }

  fail(error: Error): void {
    this.#closed = true;
    this.#flusher.fail(error);
  }

  onFatal(listener: (error: Error) => void): void {
    this.#fatalListeners.push(listener);
    if (this.#fatalError !== null) listener(this.#fatalError);
  }

  get revision(): number {
    return this.#view.revision;
  }

  get compactRevision(): number {
    return this.#view.compactRevision;
  }

  get gaps(): RevisionGaps {
    return this.#view.gaps;
  }

  get appliedIndex(): number {
    return this.#flusher.appliedIndex;
  }

  get appliedTerm(): number {
    return this.#flusher.appliedTerm;
  }

  get durableIndex(): number {
    return this.#flusher.durableIndex;
  }

  begin(index: number, term: number): WriteTransaction {
    assert(index > this.appliedIndex, 'entries are applied in order and once', index, this.appliedIndex);
    if (this.#closing !== null) throw this.#fatalError ?? new StoreClosedError('the store is closed');
    if (this.#installing)
      throw new StoreBusyError("another member's state is about to take the place of this one");
    this.#flusher.admit();
    return this.#slot.begin(this.#view, index, term);
  }

  #onCommit(committed: StoreTransaction): void {
    const { index, term, changeCount, putBytes } = committed;
    this.#flusher.applied(index, term, changeCount, putBytes);
    // Last, because the listener may close the store.
    this.#options.onWrite?.(committed);
  }

  takePauseMs(): number {
    return this.#flusher.takePauseMs();
  }

  range(options: RangeOptions, done: Callback<RangeResult>, caller?: Cancellable): void {
    if (options.end === null) this.#oneKey(options, done);
    else this.#scan(options, () => beginRange(this.#view, options, this.#view.pages), done, caller);
  }

  #oneKey(options: RangeOptions, done: Callback<RangeResult>): void {
    let result: RangeResult;
    try {
      this.#checkOpen();
      result = this.rangeSync(options);
    } catch (error) {
      done(error as Error, null);
      return;
    }
    done(null, result);
  }

  rangePage(options: PageOptions, done: Callback<RangePage>, caller?: Cancellable): void {
    this.#scan(options, () => new PageRead(this.#view, options), done, caller);
  }

  children(
    parent: Uint8Array,
    done: Callback<readonly KeyRecord[]>,
    caller?: Cancellable,
    onLarge?: PageOptions['onLarge'],
  ): void {
    this.#scan(
      { revision: this.revision },
      () => new ChildrenRead(this.#view, parent, onLarge),
      done,
      caller,
    );
  }

  history(options: HistoryOptions, done: Callback<KeyHistory>, caller?: Cancellable): void {
    this.#scan({ revision: 0 }, () => new KeyHistoryRead(this.#view, options), done, caller);
  }

  foldHistory<T>(
    range: KeyRange,
    begin: () => HistoryFold<T>,
    done: Callback<T>,
    caller?: Cancellable,
  ): void {
    this.#scan({ revision: 0 }, () => new HistoryFoldRead(this.#view, range, begin()), done, caller);
  }

  annotationFrom(revision: number): RevisionAnnotation | null {
    this.#checkOpen();
    return annotationFrom(this.#view, revision);
  }

  /** A read that has held up a compaction for too long starts again, if its revision allows. */
  #scan<T>(
    { revision }: Pick<PageOptions, 'revision'>,
    begin: () => HistoryRead<T>,
    done: Callback<T>,
    caller?: Cancellable,
    attempt = 1,
  ): void {
    const isLast = attempt === MAX_READ_ATTEMPTS;
    const view = this.#view;
    let unfinished = null as HistoryRead<T> | null;
    let pin: HistoryPin | null = null;
    const check = (): void => {
      this.#checkValid(view, caller);
      if (pin !== null) this.#checkPin(pin);
    };
    const onEnd: Callback<T> = (error, result) => {
      unfinished = null;
      if (pin !== null) this.#unpin(view, pin);
      if (!isLast && error instanceof CompactedError && (revision <= 0 || revision >= view.compactRevision))
        this.#scan({ revision }, begin, done, caller, attempt + 1);
      else done(error, result);
    };
    this.#slicer.run(() => (unfinished = begin()), check, onEnd, caller?.user);
    if (unfinished !== null) pin = view.pins.pin(unfinished.oldestRevision);
  }

  #checkPin(pin: HistoryPin): void {
    if (pin.revision >= this.compactRevision) return;
    const nowMs = this.#options.monotonicMs();
    pin.overtakenMs ??= nowMs;
    if (nowMs - pin.overtakenMs >= this.limits.overtakenReadMs)
      throw new CompactedError('a compaction passed the read');
  }

  #unpin(view: ReadView, pin: HistoryPin): void {
    view.pins.release(pin);
    if (pin.revision < view.compactRevision) this.#options.afterPoll(() => this.#flusher.advance());
  }

  /** `rangePage` without yielding, for tests. */
  rangePageSync(options: PageOptions): RangePage {
    return new PageRead(this.#view, options).step(() => 0, 1)!;
  }

  rangeSync(options: RangeOptions): RangeResult {
    return readAtOnce(this.#view, options, this.#view.pages);
  }

  keyBytes(range: KeyRange): number {
    return this.#view.heads.keyBytes(range.key, upperBound(range));
  }

  keyBytesBound(keyCount: number): number {
    return this.#view.heads.keyBytesBound(keyCount);
  }

  /** Throws once the store is closed or replaced, or the caller has gone. */
  #checkValid(view: ReadView, caller?: Cancellable): void {
    this.#checkOpen();
    if (caller?.cancelled) throw new ReadCancelledError('nobody waits for the read');
    if (this.#view !== view) throw new StoreReplacedError('the state was replaced by that of another member');
  }

  #checkOpen(): void {
    if (this.#closed) throw new StoreClosedError('the store is closed');
  }

  get(key: Uint8Array): KeyRecord | null {
    return this.#view.get(key);
  }

  getAt(key: Uint8Array, revision: number): KeyRecord | null {
    this.#view.checkReadable(revision);
    return this.#view.get(key, revision);
  }

  getBefore({ modRevision, sub }: KeyRecord): KeyRecord | null {
    this.#checkOpen();
    this.#view.checkReadable(modRevision - 1);
    return this.#view.versionBefore(modRevision, sub);
  }

  readEvents(
    from: number,
    maxBytes: number,
    unfinished?: UnfinishedRevision,
  ): { batches: readonly EventBatch[]; next: number } {
    this.#checkOpen();
    const { monotonicMs } = this.#options;
    const deadlineMs = monotonicMs() + allowedMs(this.#options, this.limits.sliceMs);
    return readEvents(this.#view, from, maxBytes, () => monotonicMs() >= deadlineMs, unfinished);
  }

  readEventsOf(ranges: Iterable<KeyRange>, from: number, maxCost: number): readonly EventBatch[] | null {
    this.#checkOpen();
    const overdueMs = this.#options.monotonicMs() + OVERDUE_MS;
    return readEventsOf(this.#view, ranges, from, maxCost, () => this.#options.monotonicMs() >= overdueMs);
  }

  getMeta(table: string, key: Uint8Array): Uint8Array | null {
    return this.#view.meta.get(table, key);
  }

  scanMeta(table: string, visit: RowVisitor): void {
    this.#view.meta.scan(table, visit);
  }

  leaseKeys(lease: bigint, low?: Uint8Array, limit?: number): readonly Uint8Array[] {
    return this.#view.heads.leaseKeys(lease, low, limit);
  }

  hashKv(revision: number, done: Callback<HashResult>, caller?: Cancellable): void {
    this.#scan(
      { revision },
      () => new HistoryHash(this.#view, revision, this.#flusher.removalFinished),
      done,
      caller,
    );
  }

  hash(done: (error: Error | null, hash: number) => void, caller?: Cancellable): void {
    this.flush((error) => {
      const row = this.#options.flushRow?.() ?? null;
      const rowKey = row === null ? null : metaTable(row.table).tableKey(row.key);
      const view = this.#view;
      if (error !== null) done(error, 0);
      else
        this.#slicer.run(
          () => new TableHash(view, rowKey),
          () => this.#checkValid(view, caller),
          (failure, hash) => done(failure, hash ?? 0),
        );
    });
  }

  scrub(maxBytes: number, done: Callback<boolean>): void {
    this.#scrubs.add(() => {
      let isComplete: boolean;
      try {
        this.#checkOpen();
        this.#scrub ??= new Scrub(this.#view.reader);
        isComplete = this.#scrub.step(this.#view.reader, Math.min(maxBytes, SCRUB_SLICE_BYTES));
      } catch (error) {
        done(error as Error, null);
        return;
      }
      if (isComplete) this.#scrub = null;
      if (isComplete || maxBytes <= SCRUB_SLICE_BYTES) done(null, isComplete);
      else this.scrub(maxBytes - SCRUB_SLICE_BYTES, done);
    });
  }

  /** The range cache's number of entries and size in bytes. */
  get rangeCache(): { readonly count: number; readonly bytes: number } {
    return this.#view.rangeCache;
  }

  sizes(): { totalBytes: number; inUseBytes: number } {
    const stats = this.#view.reader.stats();
    const waiting = this.#flusher.unflushedBytes;
    return {
      totalBytes: stats.fileBytes + waiting,
      // Lazy, because every write checks `totalBytes` and this costs more.
      get inUseBytes() {
        return stats.usedBytes + waiting;
      },
    };
  }

  get hasShortFreeList(): boolean {
    return this.#view.reader.stats().hasShortFreeList === true;
  }

  reopen(): void {
    this.#flusher.reopen();
  }

  prepare(): void {
    if (this.#closed) return;
    this.#port.prepare();
    this.#flusher.advance();
  }

  memoryUsage(): StoreMemory {
    return {
      headBytes: this.#view.heads.bytes,
      recordBytes: this.#view.records.bytes,
      rangeCacheBytes: this.#view.rangeCache.bytes,
    };
  }

  releaseMemory(): void {
    this.#view.records.dropFlushed();
    this.#view.rangeCache.clear();
    this.#flusher.releaseHeads();
    this.#port.releaseMemory();
  }

  whenCompacted(revision: number, done: Done): void {
    this.#flusher.whenCompacted(revision, done);
  }

  defragment(done: Done, beforeCopy = (): Error | null => null): void {
    this.#flusher.defragment(done, beforeCopy);
  }

  flush(done: Done): void {
    this.#flusher.flush(done);
  }

  /** Flushes heads as well as records, so that the next start has nothing to replay. */
  flushHeads(done: Done): void {
    this.#flusher.flushHeads(done);
  }

  openSnapshotSource(done: Callback<SnapshotSource>): void {
    this.openSnapshot((error, snapshot) => {
      done(error, snapshot === null ? null : chunkSource(snapshot, this.#snapshots));
    });
  }

  openSnapshot(done: Callback<OpenSnapshot>, caller?: Cancellable): void {
    const { afterPoll, monotonicMs } = this.#options;
    const view = this.#view;
    const sliceMs = (): number => allowedMs(this.#options, this.limits.sliceMs);
    const check = (): void => this.#checkValid(view);
    this.#flusher.openPin((error, pin) => {
      if (error !== null || pin === null) {
        afterPoll(() => done(error, null));
        return;
      }
      // The first slice runs in this turn, while the tables on disk still match the pin.
      const begin = (): SnapshotReader => new SnapshotReader({ view, pin, monotonicMs, sliceMs, check });
      const checkOpening = (): void => this.#checkValid(view, caller);
      this.#slicer.run(begin, checkOpening, (failure, snapshot) => {
        if (failure !== null) pin.release();
        afterPoll(() => done(failure, snapshot));
      });
    });
  }

  receiveSnapshot(): SnapshotSink {
    this.#checkOpen();
    this.#sink?.abort();
    const { storage, inThread, afterPoll, failpoint } = this.#options;
    const { blockKeys } = this.limits;
    const name = `receive${++this.#sinks}`;
    const port =
      'directory' in storage && inThread !== true
        ? threadedReceiver({ ...this.#lmdbOptions(storage.directory), blockKeys, name })
        : inlineReceiver(this.#reopenBackend(), name, blockKeys, afterPoll);
    this.#sink = new StoreSink(name, port, () => failpoint?.('mvccAfterReceive'));
    return this.#sink;
  }

  install(sink: SnapshotSink, done: Done): void {
    const refusal = this.#refusalOf(sink);
    if (refusal !== null) {
      this.#options.afterPoll(() => done(new Error(refusal)));
      return;
    }
    const own = this.#sink!;
    // The writer owns the files from here on.
    own.installed();
    this.#sink = null;
    this.#installing = true;
    this.#slot.discard();
    this.#flusher.stop();
    this.#afterInstall.push(done);
    this.#port.submit({ kind: 'install', name: own.name }, (error) => {
      const failure = this.#fatalError ?? error ?? this.#swap();
      // The outcome on disk is unknown. The next start finds either the old state or the new one.
      if (failure !== null) this.#flusher.fail(failure);
      for (const callback of this.#afterInstall.splice(0)) callback(failure);
    });
  }

  /** Returns the reason that the snapshot cannot be installed, if any. */
  #refusalOf(sink: SnapshotSink): string | null {
    assert(!this.#slot.isOpen, 'no state is installed while a transaction is open');
    const received = sink === this.#sink ? this.#sink.received : null;
    if (received === null) return 'the snapshot did not come whole, or another one was asked for since';
    if (this.#closed) return 'the store is closed';
    if (this.#installing) return 'another snapshot is being installed';
    if (received.appliedIndex <= this.appliedIndex) return 'the snapshot is not newer than the store';
    const goesBack = received.revision < this.revision || received.compactRevision < this.compactRevision;
    return goesBack ? 'the snapshot has a later entry but an earlier revision' : null;
  }

  /** Switches reads to the new files while the writer is paused. @returns why it cannot, or null */
  #swap(): Error | null {
    const previous = this.#flusher;
    let view: ReadView;
    try {
      this.#options.failpoint?.('mvccBeforeInstallSwap');
      view = new ReadView(this.#reopenBackend().openReader(), this.limits);
      this.#flusher = this.#recover(view);
    } catch (error) {
      return error as Error;
    }
    this.#view.reader.close();
    this.#view = view;
    this.#port.submit({ kind: 'resume' }, () => {});
    this.#installing = false;
    previous.handOver(this.#flusher);
    this.#flusher.advance();
    return null;
  }

  close(): Promise<void> {
    this.#closing ??= this.#close().finally(this.#unlock);
    return this.#closing;
  }

  async #close(): Promise<void> {
    // The caller may be a listener in the middle of a commit.
    if (this.#slot.isOpen) await Promise.resolve();
    // After `fail`, a transaction may be half committed, and could not be aborted.
    if (!this.#closed) this.#slot.discard();
    this.#sink?.abort();
    if (this.#installing && this.#fatalError === null) {
      // First, since the installer's callback may throw.
      await new Promise((resolve) => this.#afterInstall.unshift(resolve));
    }
    const error = await new Promise<Error | null>((resolve) => this.#flusher.close(resolve));
    this.#closed = true;
    this.#view.reader.close();
    await this.#port.terminate();
    // A failed store does not wait for the writer's answer.
    for (const callback of this.#afterInstall.splice(0)) callback(error);
    if (error !== null) throw error;
  }
}

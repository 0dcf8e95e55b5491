/**
 * Decides when data is flushed and when it can be dropped from memory.
 *
 *   commit ─┬─> records and meta ──seal──> one log job ──> durable: the WAL may be released
 *           └─> heads ──freeze──> (once their records are durable) heads job ──> merge job, ...
 *   compact ──> (once it is durable and heads are flushed) remove job, remove job, ...
 *
 * Records are flushed often and heads rarely. Sealed data is dropped only after the reader has been refreshed
 * to a snapshot that contains it; otherwise reads would briefly miss an acknowledged write.
 */

import { type BackendReader, NOT_SHARED } from '../backend/backend.ts';
import type { Callback, Done } from '../callbacks.ts';
import type { StoreLimits, StoreOptions } from '../options.ts';
import type { ReadView } from '../read/view.ts';
import { type AppliedState, FORMAT, readApplied } from '../rows/state.ts';
import type { SnapshotPin } from '../snapshot/open-snapshot.ts';
import { WriteStall } from '../snapshot/write-stall.ts';
import { StoreBusyError, StoreClosedError, StoreReplacedError } from '../types.ts';
import type { WriterJob, WriterResult } from '../writer/jobs.ts';
import type { WriterPort } from '../writer/port.ts';
import { MOVE_FAILED } from '../writer/store-writer.ts';
import { takeWhere } from './context.ts';
import { HeadFlush } from './head-flush.ts';
import { RemovalSchedule } from './removal-schedule.ts';

export interface FlushOptions extends StoreOptions {
  readonly view: ReadView;
  readonly port: WriterPort;
  readonly limits: StoreLimits;
  /** Records that startup found beyond the head watermark. */
  readonly replayed: number;
  /** Whether the memtables may hold changes that are not committed. */
  readonly isInTransaction: () => boolean;
  readonly fatal: (error: Error) => void;
  /** Opens a reader on the current generation of the file. */
  readonly reopen: () => BackendReader;
}

interface WaitingDefragment {
  readonly compactRevision: number;
  readonly done: Done;
  readonly beforeCopy: () => Error | null;
}

export class Flusher {
  readonly #options: FlushOptions;
  appliedIndex: number;
  appliedTerm: number;
  #durable: AppliedState;
  #sealedState: AppliedState | null = null;
  #oldestMs = 0;
  #dirty = false;
  /** Started by the first entry after a seal, so that an idle store still flushes. */
  #ageTimer: { cancel(): void } | null = null;
  readonly #heads: HeadFlush;
  readonly #removal: RemovalSchedule;
  /** Open snapshots. Removal must not pass their compact revisions. */
  readonly #pins = new Set<SnapshotPin>();
  /** Those still copying the meta tables, which must not be flushed to meanwhile. */
  readonly #copyingPins = new Set<SnapshotPin>();
  readonly #stall: WriteStall;
  #flushAll = false;
  readonly #waitingDefragments: WaitingDefragment[] = [];
  /** Those who wait for the running one. Null if none runs. */
  #runningDefragments: WaitingDefragment[] | null = null;
  readonly #waitingFlush: { index: number; done: Done }[] = [];
  readonly #waitHeads: (() => void)[] = [];
  readonly #waitingPins: { compactRevision: number; done: Callback<SnapshotPin> }[] = [];
  /** Holds the caller of `close` while the writer closes. */
  readonly #waitingClose: Done[] = [];
  #failed: Error | null = null;
  /** See `StoreOptions.quietStart`. */
  #hasAdvanced = false;
  /** `advance` was called during a transaction. */
  #isAdvanceOwed = false;
  #closing = false;
  /** Set while a snapshot replaces this state. No new work starts. */
  #replaced = false;

  constructor(options: FlushOptions) {
    this.#options = options;
    this.#durable = readApplied(options.view.reader);
    this.appliedIndex = this.#durable.index;
    this.appliedTerm = this.#durable.term;
    const context = {
      ...options,
      submit: this.#submit.bind(this),
      advance: () => this.advance(),
    };
    this.#heads = new HeadFlush(context, options.replayed);
    this.#removal = new RemovalSchedule(context);
    this.#stall = new WriteStall(options.monotonicMs);
  }

  get durableIndex(): number {
    return this.#durable.index;
  }

  /** Bytes in memory that will be added to the file. */
  get unflushedBytes(): number {
    const { records, meta } = this.#options.view;
    return records.active.bytes + (records.sealed?.bytes ?? 0) + meta.bytes;
  }

  get removalFinished(): number {
    return this.#removal.finished;
  }

  /** Throws `StoreBusyError` if there is no room for another entry. */
  admit(): void {
    if (this.#failed !== null) throw this.#failed;
    const { view, limits } = this.#options;
    const full = view.records.active.bytes + view.meta.bytes >= limits.memtableBytes;
    if (full && this.#sealedState !== null) throw new StoreBusyError('both memtables are full');
    if (this.#heads.isFull) throw new StoreBusyError('both layers of heads are full');
  }

  get #defragmentRunning(): boolean {
    return this.#runningDefragments !== null;
  }

  takePauseMs(): number {
    return this.#stall.takePauseMs();
  }

  /** An entry was applied and is visible. */
  applied(index: number, term: number, records: number, bytes: number): void {
    this.appliedIndex = index;
    this.appliedTerm = term;
    this.#heads.addLag(records, bytes);
    this.#removal.addWritten(records);
    if (this.#pins.size > 0 && this.#snapshotDelaysRemoval) this.#stall.addWritten(bytes);
    if (!this.#dirty) {
      this.#dirty = true;
      this.#oldestMs = this.#options.monotonicMs();
      this.#watchAge();
    }
    this.#options.failpoint?.('mvccAfterCommit');
    const isDue = this.#hasAdvanced
      ? this.#isLogDue() || this.#heads.isDue || this.#flushAll
      : this.unflushedBytes >= this.#options.limits.memtableBytes;
    // Without a timer, only the next entry can notice that the memtable is old.
    if (isDue || this.#ageTimer === null) this.advance();
  }

  #watchAge(): void {
    if (this.#ageTimer !== null) return;
    const { setTimer, limits, monotonicMs } = this.#options;
    const delayMs = this.#oldestMs + limits.flushAfterMs - monotonicMs();
    this.#ageTimer =
      setTimer?.(Math.max(1, delayMs), () => {
        this.#ageTimer = null;
        if (!this.#dirty) return;
        this.advance();
        // The memtable may have been sealed and written to again since the timer was set.
        if (this.#dirty && !this.#closing && !this.#replaced && this.#failed === null) this.#watchAge();
      }) ?? null;
  }

  #stopTimers(): void {
    this.#ageTimer?.cancel();
    this.#ageTimer = null;
    this.#removal.stop();
  }

  afterTransaction(): void {
    if (this.#isAdvanceOwed) this.advance();
  }

  /** Starts whatever is due. */
  advance(): void {
    this.#isAdvanceOwed = this.#options.isInTransaction();
    if (this.#isAdvanceOwed || this.#failed !== null || this.#closing || this.#replaced) return;
    this.#hasAdvanced = true;
    try {
      this.#startDue();
    } catch (error) {
      // A flush may be half begun. The caller may be a timer, or a read that would only pass the error on.
      this.fail(error as Error);
    }
  }

  #startDue(): void {
    const compactRevision = this.#keptRevision;
    const removalNeedsHeads = compactRevision > Math.max(this.#removal.finished, this.#heads.watermark);
    this.#heads.advance(this.#flushAll || removalNeedsHeads, compactRevision);
    this.#advanceLog();
    if (this.#waitingDefragments.length > 0 && !this.#defragmentRunning) this.#startDefragment();
    // The copy would not know of that removal, and open snapshots and hashes rely on what has been removed.
    if (compactRevision > this.#removal.finished && !this.#defragmentRunning) {
      this.#advanceRemoval(compactRevision);
    }
    if (this.#waitingPins.length > 0) this.#answerPins();
  }

  /** The durable compact revision, as far as unfinished reads let it take effect. */
  get #keptRevision(): number {
    return this.#options.view.pins.keptRevision(this.#durable.compactRevision);
  }

  /** Takes the waiters whose compaction has been removed, or all of them while removal is held up. */
  #takeReady<T extends { compactRevision: number }>(waiting: T[], isHeldUp: boolean): T[] {
    return takeWhere(waiting, ({ compactRevision }) => isHeldUp || compactRevision <= this.#removal.finished);
  }

  #advanceLog(): void {
    if (this.#sealedState !== null || !this.#dirty || this.#copyingPins.size > 0) return;
    const { monotonicMs, limits } = this.#options;
    if (this.#isLogDue() || monotonicMs() - this.#oldestMs >= limits.flushAfterMs) this.#sealLog();
  }

  /** Whether the active memtable should be flushed, whatever its age. */
  #isLogDue(): boolean {
    const { view, limits } = this.#options;
    return (
      this.#waitingFlush.length > 0 ||
      view.records.active.bytes + view.meta.bytes >= limits.flushBytes ||
      this.appliedIndex - this.durableIndex >= limits.flushEntries ||
      this.#heads.awaitsRecords ||
      this.#durable.compactRevision < view.compactRevision
    );
  }

  #sealLog(): void {
    const { view, port, failpoint } = this.#options;
    const state: AppliedState = {
      format: FORMAT,
      index: this.appliedIndex,
      term: this.appliedTerm,
      revision: view.revision,
      compactRevision: view.compactRevision,
    };
    const segment = view.records.seal();
    const row = this.#options.flushRow?.() ?? null;
    if (row !== null) view.meta.apply(row.table, row.key, row.value);
    const changes = view.meta.seal();
    this.#sealedState = state;
    this.#dirty = false;
    failpoint?.('mvccAfterSeal');
    this.#whenLogged(state, () => {
      const records = segment.pack((bytes) => port.buffer(bytes));
      this.#submit({ kind: 'log', records, meta: changes, state }, () => this.#onLogFlushed(state));
    });
  }

  #whenLogged({ index, term }: AppliedState, then: () => void): void {
    const { whenLogged } = this.#options;
    if (whenLogged === undefined) then();
    else {
      whenLogged(index, term, (error) => {
        if (this.#failed !== null || this.#replaced) return;
        if (error !== null) this.fail(error);
        else then();
      });
    }
  }

  #onLogFlushed(state: AppliedState): void {
    const { view, limits, failpoint } = this.#options;
    view.reader.refresh();
    failpoint?.('mvccBeforeDropSealed');
    view.records.flushedMain = state.revision;
    view.records.dropSealed(limits.recordCacheBytes);
    view.meta.dropSealed();
    this.#durable = state;
    this.#sealedState = null;
    // One at a time: if a callback throws, `fail` must still find the others, such as that of `close`.
    for (;;) {
      const at = this.#waitingFlush.findIndex(({ index }) => index <= state.index);
      if (at < 0) break;
      this.#waitingFlush.splice(at, 1)[0]!.done(null);
    }
    this.advance();
  }

  /** The compact revision of the oldest open snapshot. */
  get #snapshotCompactRevision(): number {
    const [oldest] = this.#pins;
    return oldest?.info.compactRevision ?? Number.MAX_SAFE_INTEGER;
  }

  get #snapshotDelaysRemoval(): boolean {
    return this.#snapshotCompactRevision < this.#durable.compactRevision;
  }

  #advanceRemoval(compactRevision: number): void {
    const { watermark, isComplete } = this.#heads;
    const covered = isComplete ? compactRevision : watermark;
    this.#removal.advance(Math.min(compactRevision, covered), this.#snapshotCompactRevision, {
      appliedIndex: () => this.appliedIndex,
      isAwaited: () => this.#waitingPins.length > 0 || this.#waitingDefragments.length > 0,
    });
  }

  /** Flushes the heads and then drops them from memory. */
  releaseHeads(): void {
    this.#heads.release();
    this.advance();
  }

  whenCompacted(revision: number, done: Done): void {
    if (this.#failed !== null) done(this.#failed);
    else if (revision <= this.#removal.finished) done(null);
    else if (this.#closing) done(closed());
    else {
      this.#removal.waiting.push({ revision, done });
      this.advance();
    }
  }

  flush(done: Done): void {
    if (this.#failed !== null) done(this.#failed);
    else if (this.#durable.index >= this.appliedIndex) done(null);
    else if (this.#closing) done(closed());
    else {
      this.#waitingFlush.push({ index: this.appliedIndex, done });
      this.advance();
    }
  }

  /**
   * Flushes, then pins the durable state for a snapshot. Pending removal finishes first, so that the snapshot
   * has little to filter out, unless removal is held up.
   */
  openPin(done: Callback<SnapshotPin>): void {
    this.flush((error) => {
      const unavailable = error ?? this.#unavailable();
      if (unavailable !== null) done(unavailable, null);
      else {
        this.#waitingPins.push({ compactRevision: this.#durable.compactRevision, done });
        this.advance();
      }
    });
  }

  #answerPins(): void {
    const isHeldUp =
      this.#pins.size > 0 || this.#defragmentRunning || this.#keptRevision < this.#durable.compactRevision;
    for (const { done } of this.#takeReady(this.#waitingPins, isHeldUp))
      this.flush((error) => this.#takePin(error, done));
  }

  /** The reason that snapshots can no longer be opened, if any. */
  #unavailable(): Error | null {
    if (this.#failed !== null) return this.#failed;
    if (this.#closing) return closed();
    return this.#replaced ? replaced() : null;
  }

  #takePin(error: Error | null, done: Callback<SnapshotPin>): void {
    const unavailable = error ?? this.#unavailable();
    if (unavailable !== null) {
      done(unavailable, null);
      return;
    }
    // A flush in progress could change the meta tables while they are being copied.
    if (this.#sealedState !== null) {
      this.#waitingFlush.push({ index: this.#sealedState.index, done: (late) => this.#takePin(late, done) });
      return;
    }
    const { index, term, revision, compactRevision } = this.#durable;
    const pin: SnapshotPin = {
      info: { appliedIndex: index, appliedTerm: term, revision, compactRevision },
      removalFinished: this.#removal.finished,
      isBrief: false,
      onRead: (bytes) => this.#stall.addRead(bytes),
      rowsCopied: () => {
        if (this.#copyingPins.delete(pin)) this.advance();
      },
      release: () => {
        pin.rowsCopied();
        if (!this.#pins.delete(pin)) return;
        if (!this.#snapshotDelaysRemoval) this.#stall.reset();
        this.advance();
      },
    };
    this.#pins.add(pin);
    this.#copyingPins.add(pin);
    done(null, pin);
  }

  /** Stops background work, because a snapshot is about to be installed. */
  stop(): void {
    this.#replaced = true;
    this.#stopTimers();
  }

  /**
   * Answers waiters or moves them to `next`. The installed state is durable and newer than any they await.
   */
  handOver(next: Flusher): void {
    for (const { done } of this.#waitingFlush.splice(0)) done(null);
    for (const { revision, done } of this.#removal.waiting.splice(0)) next.whenCompacted(revision, done);
    for (const { done, beforeCopy } of this.#waitingDefragments.splice(0)) next.defragment(done, beforeCopy);
    for (const { done } of this.#waitingPins.splice(0)) done(replaced(), null);
    for (const again of this.#waitHeads.splice(0)) again();
  }

  /** Pending removal finishes first, so that the space of a compaction just before is given back. */
  defragment(done: Done, beforeCopy: () => Error | null): void {
    if (this.#failed !== null) done(this.#failed);
    else if (this.#closing) done(closed());
    else {
      this.#waitingDefragments.push({
        compactRevision: this.#options.view.compactRevision,
        done,
        beforeCopy,
      });
      this.advance();
    }
  }

  #startDefragment(): void {
    const { compactRevision } = this.#options.view;
    const isHeldUp = [...this.#pins].some(
      (pin) => !pin.isBrief && pin.info.compactRevision < compactRevision,
    );
    const waiting = this.#takeReady(this.#waitingDefragments, isHeldUp).filter(({ done, beforeCopy }) => {
      const refusal = beforeCopy();
      if (refusal !== null) this.#options.afterPoll(() => done(refusal));
      return refusal === null;
    });
    if (waiting.length === 0) return;
    this.#runningDefragments = waiting;
    const end = (error: Error | null): void => {
      this.#runningDefragments = null;
      for (const { done } of waiting.splice(0)) done(error);
      this.advance();
    };
    this.#options.port.submit({ kind: 'defragment' }, (error) => {
      // Unless the writer has switched files, a failure leaves the old file as it was, and in use.
      const code = (error as { code?: string } | null)?.code;
      if (code === MOVE_FAILED || code === NOT_SHARED || code === 'CORRUPTED') this.fail(error!);
      if (this.#failed !== null) end(this.#failed);
      else if (code === 'CANCELLED') {
        // An installed snapshot is newly built and needs no defragmentation.
        end(this.#replaced ? null : closed());
      } else if (error !== null) end(error);
      else end(this.#openReader());
    });
  }

  /** See `Store.reopen`. */
  reopen(): void {
    // A defragmentation ends with a newly opened file too.
    if (this.#unavailable() !== null || this.#defragmentRunning) return;
    this.#options.port.submit({ kind: 'release' }, (error) => {
      if (error !== null) this.fail(error);
      if (this.#failed !== null) return;
      // LMDB keeps a file's settings until its last handle is closed.
      this.#options.view.reader.close();
      this.#openReader();
    });
  }

  /** A failure is fatal, since the writer has left the old file. @returns that failure, or null */
  #openReader(): Error | null {
    const { view, reopen, port } = this.#options;
    try {
      view.useReader(reopen());
    } catch (error) {
      this.fail(error as Error);
      return error as Error;
    }
    port.submit({ kind: 'resume' }, () => {});
    return null;
  }

  /** Flushes and closes the writer after its queued jobs. Remaining waiters get `StoreClosedError`. */
  close(done: Done): void {
    // First, because the flush may have to wait for a defragmentation.
    for (const waiter of this.#waitingDefragments.splice(0)) waiter.done(closed());
    if (this.#defragmentRunning) this.#options.port.submit({ kind: 'cancel-copy' }, () => {});
    this.flush((error) => {
      this.#closing = true;
      this.#stopTimers();
      this.#rejectWaiters(closed());
      if (error !== null) done(error);
      else {
        this.#waitingClose.push(done);
        this.#options.port.submit({ kind: 'close' }, (failure) => this.#waitingClose.pop()?.(failure));
      }
    });
  }

  /** Flushes heads as well as records, so that a restart has nothing to replay. */
  flushHeads(done: Done): void {
    this.#flushAll = true;
    this.flush((error) => {
      const wait = (): void => {
        if (this.#failed !== null || error !== null) done(error ?? this.#failed);
        else if (this.#replaced) done(null);
        else if (this.#closing) done(closed());
        else if (this.#heads.isComplete) {
          this.#flushAll = false;
          done(null);
        } else this.#waitHeads.push(wait);
      };
      this.advance();
      wait();
    });
  }

  #submit(job: WriterJob, done: (result: WriterResult) => void): void {
    const startedMs = this.#options.monotonicMs();
    this.#options.port.submit(job, (error, result) => {
      if (this.#failed !== null || this.#replaced) return;
      try {
        if (error !== null) throw error;
        this.#options.onCommit?.(this.#options.monotonicMs() - startedMs);
        done(result!);
        for (const again of this.#waitHeads.splice(0)) again();
      } catch (failure) {
        // Nothing catches what a thread's reply throws, so it would end a program that embeds the store.
        this.fail(failure as Error);
      }
    });
  }

  /** Nothing is retried: after a failed commit or sync the state of the file is unknown. */
  fail(error: Error): void {
    if (this.#failed !== null) return;
    this.#failed = error;
    this.#stopTimers();
    this.#options.fatal(error);
    for (const { done } of this.#waitingFlush.splice(0)) done(error);
    // The writer is about to be terminated, and may never answer.
    for (const { done } of this.#runningDefragments?.splice(0) ?? []) done(error);
    this.#waitingClose.pop()?.(error);
    this.#rejectWaiters(error);
  }

  #rejectWaiters(error: Error): void {
    for (const { done } of this.#removal.waiting.splice(0)) done(error);
    for (const { done } of this.#waitingDefragments.splice(0)) done(error);
    for (const { done } of this.#waitingPins.splice(0)) done(error, null);
    for (const again of this.#waitHeads.splice(0)) again();
  }
}

function closed(): StoreClosedError {
  return new StoreClosedError('the store is closed');
}

function replaced(): StoreReplacedError {
  return new StoreReplacedError('the state was replaced by that of another member');
}

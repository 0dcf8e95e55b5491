/**
 * The caller's side of the log: validates appends, runs callbacks in order and serves reads.
 *
 * It keeps two views. `#appended` includes batches in flight and is used to validate new ones. `#index`
 * covers only durable frames and is used for reads.
 */
import type { Entry, HardState, SnapshotMeta } from '@quorate/raft';
import { assert } from './assert.ts';
import type { Disk } from './disk.ts';
import { WalFailedError } from './errors.ts';
import { FRAME_HEADER_BYTES } from './format/frame.ts';
import { encodeMarker } from './format/frame-body.ts';
import type { LogIndex } from './segments/log-index.ts';
import { SegmentReader } from './segments/segment-reader.ts';
import { type TermIndex, type TermRun, termRuns } from './segments/term-index.ts';
import type { SegmentInfo, Wal, WalBatch, WalDone } from './wal.ts';
import { checkBatch } from './writer/batch-check.ts';
import { type Batch, batchBytes } from './writer/group-commit.ts';
import type { WrittenFrame } from './writer/segment-writer.ts';
import type { WriteQueue, WriteQueueEvents } from './writer/write-queue.ts';

interface InFlightBatch {
  readonly bytes: number;
  readonly runs: readonly TermRun[];
  readonly entryCount: number;
  readonly restartAt: { readonly index: number; readonly term: number } | null;
  /** Includes the callbacks of later batches that needed no write. */
  readonly callbacks: WalDone[];
}

export interface LogOptions {
  readonly disk: Disk;
  readonly directory: string;
  readonly index: LogIndex;
  readonly hardState: HardState | null;
  readonly lock: { release(): void };
  readonly onFatal: (error: WalFailedError) => void;
}

export class WriteAheadLog implements Wal {
  readonly #index: LogIndex;
  readonly #appended: TermIndex;
  readonly #reader: SegmentReader;
  readonly #lock: { release(): void };
  readonly #onFatal: (error: WalFailedError) => void;
  #queue: WriteQueue | null = null;
  #inFlight: InFlightBatch[] = [];
  #pendingBytes = 0;
  #writtenBytes = 0;
  #hardState: HardState | null;
  /** A hard state that needed no sync. It is written with the next batch. */
  #deferred: HardState | null = null;
  #newestSegment: number;
  #failure: WalFailedError | null = null;
  #closed: Promise<void> | null = null;

  constructor(options: LogOptions) {
    this.#index = options.index;
    this.#appended = options.index.terms.copy();
    this.#reader = new SegmentReader(options.disk, options.directory, options.index);
    this.#lock = options.lock;
    this.#onFatal = options.onFatal;
    this.#hardState = options.hardState;
    this.#newestSegment = options.index.newestSegment;
  }

  /** The listener that `open.ts` gives to the write queue. */
  readonly events: WriteQueueEvents = {
    written: (frames) => this.#onWritten(frames),
    failed: (cause) => this.#fail(cause),
  };

  /** Called once, before the first append. */
  attach(queue: WriteQueue): void {
    this.#queue = queue;
  }

  append(batch: WalBatch, done: WalDone): void {
    if (this.#failure !== null || this.#closed !== null) {
      const failure = this.#failure ?? new WalFailedError('the log is closed', undefined);
      queueMicrotask(() => done(failure));
      return;
    }
    checkBatch(batch);
    const restart = this.#check(batch);
    const marker = batch.snapshotMarker ?? null;
    // Encode before changing any state, because an invalid id throws.
    const encodedMarker = marker === null ? null : encodeMarker(marker);
    if (!batch.mustSync) {
      this.#defer(batch, done);
      return;
    }
    const runs = termRuns(batch.entries);
    if (restart && marker !== null) this.#appended.reset(marker.index, marker.term);
    if (runs.length > 0) this.#appended.append(runs, batch.entries.length);
    const hardState = batch.hardState ?? this.#deferred;
    this.#deferred = null;
    this.#hardState = hardState ?? this.#hardState;
    this.#submit(
      {
        entries: batch.entries,
        hardState,
        marker: encodedMarker,
        restart,
        lastIndex: this.#appended.lastIndex,
        lastTerm: this.#appended.lastTerm,
      },
      {
        runs,
        entryCount: batch.entries.length,
        restartAt: restart && marker !== null ? { index: marker.index, term: marker.term } : null,
        callbacks: [done],
      },
      batch.mayBlock ?? false,
    );
  }

  whenDurable(done: WalDone): void {
    const failure = this.#failure;
    const last = this.#inFlight.at(-1);
    if (last !== undefined && failure === null) last.callbacks.push(done);
    else queueMicrotask(() => done(failure));
  }

  isDurable(index: number, term: number): boolean {
    const replacesIt = ({ runs, restartAt }: InFlightBatch) =>
      restartAt !== null || runs.some(({ firstIndex }) => firstIndex <= index);
    return this.term(index) === term && !this.#inFlight.some(replacesIt);
  }

  get pendingBytes(): number {
    return this.#pendingBytes;
  }

  get writtenBytes(): number {
    return this.#writtenBytes;
  }

  firstIndex(): number {
    return this.#index.terms.firstIndex;
  }

  lastIndex(): number {
    return this.#index.terms.lastIndex;
  }

  term(index: number): number | undefined {
    return this.#index.terms.term(index);
  }

  entries(low: number, high: number, maxBytes: number): Entry[] {
    if (low < this.firstIndex() || high > this.lastIndex() + 1 || low > high) {
      throw new RangeError(
        `entries [${low}, ${high}) are not in the durable log [${this.firstIndex()}, ${this.lastIndex() + 1})`,
      );
    }
    return this.#reader.read(low, high, maxBytes);
  }

  release(index: number): void {
    if (this.#failure !== null || this.#closed !== null) return;
    const below = this.#index.releasableBelow(index);
    if (below <= this.#index.oldestSegment) return;
    this.#reader.dropBelow(below);
    this.#index.dropBelow(below);
    this.#appended.trim(Math.min(this.#index.terms.firstIndex - 1, this.#appended.lastIndex));
    this.#queue!.release(below);
  }

  segments(): readonly SegmentInfo[] {
    return this.#index.segments();
  }

  pump(): void {
    this.#queue!.pump();
  }

  get failure(): WalFailedError | null {
    return this.#failure;
  }

  close(): Promise<void> {
    this.#closed ??= this.#close();
    return this.#closed;
  }

  async #close(): Promise<void> {
    if (this.#deferred !== null && this.#failure === null) this.#flushDeferred(this.#deferred);
    try {
      await this.#queue!.close();
    } finally {
      this.#reader.close();
      this.#lock.release();
    }
  }

  /** Throws if the batch does not fit the log. Returns whether its marker restarts the log. */
  #check(batch: WalBatch): boolean {
    const { entries, snapshotMarker: marker, mustSync } = batch;
    if (!mustSync && (entries.length > 0 || marker)) {
      throw new RangeError('entries and snapshot markers must be synced');
    }
    if (!mustSync && batch.hardState !== null) this.#checkDeferrable(batch.hardState);
    // A marker before the log's start refers to released entries, so it cannot conflict.
    const isAhead = marker ? marker.index >= this.#appended.firstIndex - 1 : false;
    const restart = isAhead && this.#appended.term(marker!.index) !== marker!.term;
    if (entries.length === 0) return restart;
    return this.#checkEntries(entries, restart ? marker! : null) && restart;
  }

  #checkDeferrable(next: HardState): void {
    const current = this.#hardState;
    if (current !== null && current.term === next.term && current.vote === next.vote) return;
    throw new RangeError('a hard state with a new term or vote must be synced');
  }

  #checkEntries(entries: readonly Entry[], restartAt: SnapshotMeta | null): true {
    const first = entries[0]!.index;
    const end = restartAt?.index ?? this.#appended.lastIndex;
    const begin = restartAt === null ? this.#appended.firstIndex : end + 1;
    if (first < begin || first > end + 1) {
      throw new RangeError(`entry ${first} does not fit the log [${begin}, ${end + 1})`);
    }
    let term = restartAt?.term ?? this.#appended.term(first - 1) ?? 0;
    for (const entry of entries) {
      if (entry.term < term) {
        throw new RangeError(`the term falls from ${term} to ${entry.term} at entry ${entry.index}`);
      }
      term = entry.term;
    }
    return true;
  }

  /** Handles a batch that needs no write. Its callback runs once all earlier batches are durable. */
  #defer(batch: WalBatch, done: WalDone): void {
    if (batch.hardState !== null) {
      this.#deferred = batch.hardState;
      this.#hardState = batch.hardState;
    }
    this.whenDurable(done);
  }

  #flushDeferred(hardState: HardState): void {
    this.#deferred = null;
    const { lastIndex, lastTerm } = this.#appended;
    this.#submit(
      { entries: [], hardState, marker: null, restart: false, lastIndex, lastTerm },
      { runs: [], entryCount: 0, restartAt: null, callbacks: [] },
      false,
    );
  }

  #submit(content: Batch, batch: Omit<InFlightBatch, 'bytes'>, mayBlock: boolean): void {
    const bytes = FRAME_HEADER_BYTES + batchBytes(content);
    const { runs, entryCount, restartAt, callbacks } = batch;
    this.#inFlight.push({ bytes, runs, entryCount, restartAt, callbacks });
    this.#pendingBytes += bytes;
    this.#queue!.submit(content, mayBlock);
  }

  #onWritten(frames: readonly WrittenFrame[]): void {
    const callbacks: WalDone[] = [];
    for (const frame of frames) this.#applyFrame(frame, callbacks);
    runAll(callbacks, null);
  }

  #applyFrame(frame: WrittenFrame, callbacks: WalDone[]): void {
    const batches = this.#inFlight.splice(0, frame.batchCount);
    assert(batches.length === frame.batchCount, 'a frame holds batches that are under way', frame.batchCount);
    if (frame.segment > this.#newestSegment) {
      this.#index.addSegment(frame.segment, frame.offset);
      this.#newestSegment = frame.segment;
    }
    this.#writtenBytes += frame.bytes;
    const runs: TermRun[] = [];
    let entryCount = 0;
    for (const batch of batches) {
      for (const run of batch.runs) runs.push(run);
      entryCount += batch.entryCount;
      this.#pendingBytes -= batch.bytes;
      for (const callback of batch.callbacks) callbacks.push(callback);
    }
    this.#index.apply(frame, { restartAt: batches[0]!.restartAt, runs, entryCount });
  }

  #fail(cause: unknown): void {
    if (this.#failure !== null) return;
    const reason = cause instanceof Error ? cause.message : String(cause);
    this.#failure = new WalFailedError(`the log cannot be written any more: ${reason}`, cause);
    // The batches stay for `isDurable`, since they may have reached the file.
    const waiting = this.#inFlight.flatMap((batch) => batch.callbacks.splice(0));
    this.#pendingBytes = 0;
    const failure = this.#failure;
    runAll([() => this.#onFatal(failure), ...waiting], failure);
  }
}

/** Runs every callback even if some throw, then rethrows the first error. */
function runAll(callbacks: readonly WalDone[], error: WalFailedError | null): void {
  const thrown: unknown[] = [];
  for (const callback of callbacks) {
    try {
      callback(error);
    } catch (failure) {
      thrown.push(failure);
    }
  }
  if (thrown.length > 0) throw thrown[0];
}

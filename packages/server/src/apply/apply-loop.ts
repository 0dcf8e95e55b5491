/**
 * Applies committed entries in order and reports their events and outcomes.
 *
 * The loop yields to I/O every few milliseconds, also within a long entry. While the store waits for a slow
 * disk, the loop waits too; the backlog grows and new requests are refused (sem-013).
 * Any other error is fatal and stops the member before the next entry.
 */
import { type EventBatch, StoreBusyError, TransactionSuspendedError } from '@quorate/mvcc';
import { type ConfState, decodeConfChange, type Entry, EntryType } from '@quorate/raft';
import { turnMsOf } from '@quorate/runtime';
import type { Env, Timer } from '../env.ts';
import { type DecodedChange, decodeChange } from '../membership/change.ts';
import type { Applied, Applier } from './applier.ts';
import { type DecodedEntry, decodeEntry } from './entry-codec.ts';
import type { Operation } from './operations.ts';

export interface ApplyListener {
  /** Changes that became visible, in order of revision. */
  onEvents(events: EventBatch): void;
  /** Whether a request on this member waits for the outcome of that entry. */
  isAwaited(origin: number, sequence: number): boolean;
  /** One entry's outcome; `data` is the entry as it was applied. */
  onOutcome(origin: number, sequence: number, data: Uint8Array, operation: Operation, applied: Applied): void;
  /** Applies a committed configuration change to raft. Returns null if raft refuses it. */
  onConfChange(entry: Entry): ConfState | null;
  /** A change of the configuration was applied or refused; `entry.data` as it was proposed. */
  onConfChangeApplied(entry: Entry, decoded: DecodedChange, applied: Applied): void;
  /** Everything up to `index` is applied; called once per slice. */
  onProgress(index: number): void;
  /** A run of entries that ends with `index` took longer than it should have. */
  onSlow(index: number, elapsedMs: number): void;
  /** One entry has just blocked the member for `STALL_MS` or more. Called before its events and outcome. */
  onStall(sinceMs: number): void;
  /** If not null, every operation is timed. */
  readonly onTimed: ((operation: Operation, isOk: boolean, elapsedMs: number) => void) | null;
  onFatal(error: Error): void;
}

const TURN_MS = turnMsOf('apply');
const ENTRIES_PER_CLOCK_READ = 16;
/** What about 100,000 keys take in one piece. Timeouts and leases have room for less. */
const STALL_MS = 400;
const BUSY_RETRY_MS = 2;
/** Writers at other members do not wait for this one, so it makes no pause while it is further behind. */
const MAX_PAUSING_LAG_MS = 150;

export class ApplyLoop {
  readonly #applier: Applier;
  readonly #env: Env;
  readonly #host: ApplyListener;
  readonly #slowMs: number;
  #queue: { readonly entries: readonly Entry[]; readonly committedMs: number }[] = [];
  /** Position in the first batch of the queue. */
  #at = 0;
  /** The entry at that position, once it is decoded. One that is suspended is applied in many turns. */
  #decoded: DecodedEntry | null = null;
  #appliedIndex: number;
  #scheduled = false;
  #retry: Timer | null = null;
  /** The time that the suspended entry has taken so far. */
  #earlierMs = 0;
  #ended = false;
  #slowRunsTotal = 0;

  /** @param slowMs a run of up to `ENTRIES_PER_CLOCK_READ` entries that takes longer is reported as slow */
  constructor(
    applier: Applier,
    env: Env,
    host: ApplyListener,
    { appliedIndex, slowMs }: { readonly appliedIndex: number; readonly slowMs: number },
  ) {
    this.#applier = applier;
    this.#env = env;
    this.#host = host;
    this.#slowMs = slowMs;
    this.#appliedIndex = appliedIndex;
  }

  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  /** The number of slow runs. Entries are timed in runs to save clock reads. */
  get slowRunsTotal(): number {
    return this.#slowRunsTotal;
  }

  /** When the entry that is being applied was handed to `push`. */
  get committedMs(): number | null {
    return this.#queue[0]?.committedMs ?? null;
  }

  /** The entry that waits for the store, if any. */
  get blockedIndex(): number | null {
    return this.#retry === null ? null : this.#appliedIndex + 1;
  }

  get idle(): boolean {
    return this.#queue.length === 0;
  }

  /** Queues committed entries. If the loop is idle, the first slice runs synchronously. */
  push(entries: readonly Entry[]): void {
    if (entries.length === 0 || this.#ended) return;
    this.#queue.push({ entries, committedMs: this.#env.monotonicMs() });
    if (!this.#scheduled && this.#retry === null) this.#slice();
  }

  /** Drops queued entries, which an incoming snapshot supersedes. */
  clear(): void {
    this.#queue = [];
    this.#at = 0;
    this.#decoded = null;
    this.#retry?.cancel();
    this.#retry = null;
    this.#earlierMs = 0;
  }

  /** Continues after a snapshot at `index` has been installed. */
  restartAt(index: number): void {
    this.clear();
    this.#appliedIndex = index;
  }

  end(): void {
    this.#ended = true;
    this.#queue = [];
    this.#retry?.cancel();
  }

  #slice(): void {
    this.#scheduled = false;
    if (this.#ended) return;
    try {
      const before = this.#appliedIndex;
      const waits = this.#applyFor(TURN_MS);
      if (this.#appliedIndex > before) this.#host.onProgress(this.#appliedIndex);
      if (this.#ended || this.#queue.length === 0 || waits) return;
      this.#scheduled = true;
      this.#env.afterPoll(() => this.#slice());
    } catch (error) {
      this.end();
      this.#host.onFatal(error as Error);
    }
  }

  /** @returns whether it has to wait, and a retry is set */
  #applyFor(sliceMs: number): boolean {
    let runMs = this.#env.monotonicMs();
    if (this.#pausesForSnapshot(runMs)) return true;
    const endMs = runMs + sliceMs;
    let untilClockRead = ENTRIES_PER_CLOCK_READ;
    while (this.#queue.length > 0 && !this.#ended) {
      const batch = this.#queue[0]!.entries;
      try {
        // Anything but a put may visit many keys.
        if (this.#applyOne(batch[this.#at]!) !== 'put') untilClockRead = 1;
      } catch (error) {
        if (error instanceof TransactionSuspendedError) {
          this.#noteSuspension(runMs);
          break;
        }
        if (!(error instanceof StoreBusyError)) throw error;
        this.#retryIn(BUSY_RETRY_MS);
        return true;
      }
      this.#at++;
      this.#decoded = null;
      if (this.#at === batch.length) {
        this.#queue.shift();
        this.#at = 0;
      }
      if (--untilClockRead > 0 && this.#queue.length > 0) continue;
      const nowMs = this.#env.monotonicMs();
      this.#reportIfSlow(this.#earlierMs + nowMs - runMs);
      this.#earlierMs = 0;
      if (nowMs >= endMs) break;
      runMs = nowMs;
      untilClockRead = ENTRIES_PER_CLOCK_READ;
    }
    return false;
  }

  #pausesForSnapshot(nowMs: number): boolean {
    const { committedMs } = this;
    if (committedMs === null || nowMs - committedMs > MAX_PAUSING_LAG_MS) return false;
    const pauseMs = this.#applier.takePauseMs();
    if (pauseMs > 0) this.#retryIn(pauseMs);
    return pauseMs > 0;
  }

  #retryIn(delayMs: number): void {
    this.#retry = this.#env.setTimer(delayMs, () => {
      this.#retry = null;
      this.#slice();
    });
  }

  #noteSuspension(sinceMs: number): void {
    const elapsedMs = this.#env.monotonicMs() - sinceMs;
    this.#earlierMs += elapsedMs;
    if (elapsedMs >= STALL_MS) this.#host.onStall(sinceMs);
  }

  #reportIfSlow(elapsedMs: number): void {
    if (elapsedMs <= this.#slowMs) return;
    this.#slowRunsTotal++;
    this.#host.onSlow(this.#appliedIndex, elapsedMs);
  }

  #applyOne(entry: Entry): Operation['kind'] | null {
    if (entry.type === EntryType.confChange) {
      const decoded = decodeChange(decodeConfChange(entry.data));
      const applied = this.#applier.applyConfChange(entry, decoded, () => this.#host.onConfChange(entry));
      this.#appliedIndex = entry.index;
      this.#host.onConfChangeApplied(entry, decoded, applied);
      return null;
    }
    if (entry.data.length === 0) {
      this.#applier.applyEmpty(entry.index, entry.term);
      this.#appliedIndex = entry.index;
      return null;
    }
    this.#decoded ??= decodeEntry(entry.data);
    const { origin, sequence, operation, caller, stamp } = this.#decoded;
    // A put has no reads to save, and is too frequent to pay for the question.
    const isAwaited = operation.kind === 'put' || this.#host.isAwaited(origin, sequence);
    const { onTimed } = this.#host;
    const isTimed = onTimed !== null || operation.kind !== 'put';
    const startedMs = isTimed ? this.#env.monotonicMs() : 0;
    const applied = this.#applier.apply(entry.index, entry.term, operation, caller, isAwaited, stamp);
    const elapsedMs = isTimed ? this.#env.monotonicMs() - startedMs : 0;
    onTimed?.(operation, applied.refusal === null, this.#earlierMs + elapsedMs);
    if (elapsedMs >= STALL_MS) this.#host.onStall(startedMs);
    this.#appliedIndex = entry.index;
    if (applied.events !== null) this.#host.onEvents(applied.events);
    this.#host.onOutcome(origin, sequence, entry.data, operation, applied);
    return operation.kind;
  }
}

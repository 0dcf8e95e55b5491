/**
 * The watches that are up to date. They share one cursor and get one response per revision (sem-116).
 *
 * The exception is a round that matches a crowded range. It stays open for the revisions that are already
 * queued and, while it concerns nobody else, for those that arrive until it is due (`pacer.ts`). While
 * delivery lags (`delivery-lag.ts`), any small round takes those that are queued, which is cheaper for both
 * ends.
 *
 * Published batches queue here until the hub's next turn. If delivery falls behind, the queue stops growing
 * and later revisions are read back from the store, so slow delivery never blocks writes.
 */

import { assert } from '../assert.ts';
import type { EventBatch, UnfinishedRevision } from '../types.ts';
import { DeliveryLag } from './delivery-lag.ts';
import { Matcher } from './matcher.ts';
import { Pacer } from './pacer.ts';
import { type Delivery, Round } from './round.ts';
import type { WatchRuntime, WatchSource } from './types.ts';
import type { Watch, WatchFeed } from './watch.ts';

/** Limits of the queue. */
const MAX_WAITING_BATCHES = 4_096;
const MAX_WAITING_BYTES = 8 << 20;
const READ_BYTES = 512 * 1024;

export class LiveSet implements WatchFeed {
  /** The cursor waits at this revision, for watches that are about to join there. */
  haltAt = Number.POSITIVE_INFINITY;
  readonly lag = new DeliveryLag();
  readonly #source: WatchSource;
  readonly #delivery: Delivery;
  readonly #onDelivered: (revision: number) => void;
  readonly #sliceEvents: number;
  readonly #matcher: Matcher;
  /** Queued consecutive revisions. `#waiting[#head]` is the one at `#cursor`. */
  #waiting: EventBatch[] = [];
  #head = 0;
  #waitingBytes = 0;
  readonly #unfinished: UnfinishedRevision = { events: [] };
  /** First revision that is neither delivered nor in the running round. */
  #cursor: number;
  /** The matches that are not delivered yet, if any. */
  #round: Round | null = null;
  /** The round takes no more revisions and is being delivered. */
  #sealed = false;
  readonly #pacer = new Pacer();

  /** @param onDelivered called after each round, when everything up to `revision` has been delivered */
  constructor(
    source: WatchSource,
    runtime: WatchRuntime,
    delivery: Delivery,
    sliceEvents: number,
    onDelivered: (revision: number) => void,
  ) {
    this.#onDelivered = onDelivered;
    this.#source = source;
    this.#delivery = delivery;
    this.#sliceEvents = sliceEvents;
    this.#matcher = new Matcher((bound) => runtime.randomInt(bound));
    this.#cursor = source.revision + 1;
  }

  /** An empty set skips straight to the store's next revision. */
  get cursor(): number {
    if (this.#matcher.size === 0 && this.#round === null)
      this.#skipTo(Math.min(this.haltAt, this.#source.revision + 1));
    return this.#cursor;
  }

  get size(): number {
    return this.#matcher.size;
  }

  /** Whether everything up to the store's revision has been delivered. */
  get current(): boolean {
    return this.#round === null && this.cursor > this.#source.revision;
  }

  /** Adds a watch whose position is at or after the cursor. */
  add(watch: Watch): void {
    assert(watch.next >= this.cursor, 'a live watch is not behind', watch.next, this.#cursor);
    watch.state = 'live';
    watch.feed = this;
    this.#matcher.add(watch);
  }

  remove(watch: Watch): void {
    this.#matcher.delete(watch);
    watch.feed = null;
    watch.takeEvents();
    // An open round without watches must not keep the cursor from skipping ahead.
    if (this.#matcher.size === 0 && !this.#sealed) this.#round = null;
  }

  /** Queues a revision if there is room. Otherwise it is read from the store later. */
  publish(batch: EventBatch): void {
    const waitingCount = this.#waiting.length - this.#head;
    if (this.#matcher.size === 0 || waitingCount >= MAX_WAITING_BATCHES) return;
    if (this.#waitingBytes >= MAX_WAITING_BYTES || batch.revision !== this.#cursor + waitingCount) return;
    this.#waiting.push(batch);
    this.#waitingBytes += weightOf(batch);
  }

  /**
   * Delivers until done or out of time.
   * @param mayHold whether a round may wait until it is due
   * @param onCompacted gets the watches that need compacted history
   * @returns when the open round is due, if there is nothing else to do until then; otherwise null
   */
  run(deadlineMs: number, mayHold: boolean, onCompacted: (watch: Watch) => void): number | null {
    const delivery = this.#delivery;
    while (true) {
      if (this.#sealed) {
        if (!this.#round!.deliver(delivery, null, this.#cursor, deadlineMs)) return null;
        this.#round = null;
        this.#sealed = false;
        this.#onDelivered(this.#cursor - 1);
      }
      const isDrained = !this.#matchNext(onCompacted);
      const round = this.#round;
      if (isDrained && round === null) return null;
      const nowMs = delivery.monotonicMs();
      const isLate = nowMs >= deadlineMs;
      if (round?.partial === null) {
        const { crowded } = round;
        if (!this.#takesMore(round, deadlineMs)) {
          this.#seal(round, nowMs);
        } else if (isDrained || isLate) {
          const dueMs = crowded && mayHold && !round.hasUncrowded ? this.#pacer.dueMs(crowded) : nowMs;
          if (dueMs <= nowMs) this.#seal(round, nowMs);
          else if (isDrained) return dueMs;
        }
      }
      if (isLate) return null;
    }
  }

  #takesMore(round: Round, deadlineMs: number): boolean {
    if (round.crowded === null && !this.lag.isBehind) return false;
    // Previous records are read now: they may fill the round, or be compacted while it stays open.
    if (!round.prefetch(this.#delivery, deadlineMs) || round.isFull) return false;
    // More would save few watches little, and the next revision may be nearly all that a client accepts.
    return round.crowded !== null || !round.isLarge;
  }

  /** Adds the next revision to the round, or a part of a large one. @returns false if nothing waited */
  #matchNext(onCompacted: (watch: Watch) => void): boolean {
    const batch = this.#round?.partial ?? (this.#matcher.size === 0 ? null : this.#take(onCompacted));
    if (batch === null) return false;
    const round = this.#round ?? new Round(this.#source);
    round.match(batch, this.#matcher, this.#sliceEvents);
    this.#cursor = batch.revision + 1;
    this.#round = round.isEmpty && round.partial === null ? null : round;
    return true;
  }

  #seal({ crowded }: Round, nowMs: number): void {
    this.#sealed = true;
    if (crowded !== null) this.#pacer.charge(crowded, nowMs);
  }

  /** The next revision from the queue or the store, or null if there is none or it is not fully read. */
  #take(onCompacted: (watch: Watch) => void): EventBatch | null {
    if (this.#cursor >= this.haltAt) return null;
    if (this.#head === this.#waiting.length) {
      this.#waiting = [];
      this.#head = 0;
      if (this.#cursor > this.#source.revision) return null;
      if (this.#cursor < this.#source.compactRevision) this.#passCompaction(onCompacted);
      const { batches, next } = this.#source.readEvents(this.#cursor, READ_BYTES, this.#unfinished);
      if (batches.length === 0) {
        this.#cursor = Math.max(this.#cursor, next);
        return null;
      }
      this.#waiting = [...batches];
      for (const batch of batches) this.#waitingBytes += weightOf(batch);
    }
    const batch = this.#waiting[this.#head]!;
    // Release the batch for garbage collection.
    this.#waiting[this.#head] = GONE;
    this.#head += 1;
    this.#waitingBytes -= weightOf(batch);
    return batch;
  }

  /** Ends the watches that need compacted history, and skips to the compact revision. */
  #passCompaction(onCompacted: (watch: Watch) => void): void {
    const { compactRevision } = this.#source;
    const compacted: Watch[] = [];
    this.#matcher.forEach((watch) => {
      if (watch.next < compactRevision) compacted.push(watch);
    });
    for (const watch of compacted) onCompacted(watch);
    this.#cursor = compactRevision;
  }

  #skipTo(revision: number): void {
    if (revision <= this.#cursor) return;
    this.#waiting = [];
    this.#head = 0;
    this.#waitingBytes = 0;
    this.#unfinished.events = [];
    this.#cursor = revision;
  }
}

const GONE: EventBatch = { revision: 0, events: [] };

/**
 * One huge revision does not fill the queue alone. Those right after it would have to be read from the store,
 * where a compaction can remove them meanwhile and so end every watch.
 */
function weightOf(batch: EventBatch): number {
  return Math.min(bytesOf(batch), MAX_WAITING_BYTES / 2);
}

/** Reading `encoded` also makes the events of a commit outlast their turn. */
function bytesOf(batch: EventBatch): number {
  if (batch.lastingBytes !== undefined) return batch.lastingBytes;
  let bytes = 0;
  for (const { encoded } of batch.events) bytes += encoded.length;
  return bytes;
}

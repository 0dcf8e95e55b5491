/**
 * The watches of one gRPC stream: ids, backpressure and progress notifications.
 *
 * If a watch has events while the consumer is full, it is parked: it leaves its feed and buffers nothing.
 * After `resume`, parked watches catch up from the store, each from its own position.
 */

import type { Budget, Reservation } from '@quorate/runtime';
import { assert } from '../assert.ts';
import { isEmptyRange } from '../bytes.ts';
import { upperBound } from '../read/range-scan.ts';
import type { WatchId, WatchOptions, WatchRefusal, WatchRuntime, WatchSource } from './types.ts';
import { Watch, type WatchConsumer, type WatchParent } from './watch.ts';

/** A watch and its place in the matcher take this much, without its keys. */
const WATCH_OVERHEAD_BYTES = 512;
/** A client that never cancels its compacted watches must not fill the memory with their ids. */
const MAX_RESERVED_IDS = 100_000;

/** What a stream needs from the hub. */
export interface StreamHost {
  readonly source: WatchSource;
  readonly runtime: WatchRuntime;
  readonly progressIntervalMs: number;
  readonly budget: Budget | undefined;
  /** Adds a watch to the feed that fits its position. */
  place(watch: Watch, origin: 'created' | 'resumed'): void;
  /** Calls `stream.reportProgress` as live delivery goes on. */
  wantProgress(stream: WatchStream): void;
  /** Removes a closed stream's watches from their feeds, in batches. */
  forget(stream: WatchStream, watches: Iterator<Watch>): void;
}

export class WatchStream implements WatchParent {
  readonly consumer: WatchConsumer;
  readonly #host: StreamHost;
  readonly #onClose: () => void;
  readonly #watches = new Map<WatchId, Watch>();
  readonly #parked = new Set<Watch>();
  /** Ids of watches ended by compaction. They stay reserved until the client cancels them. */
  readonly #compacted = new Set<WatchId>();
  #nextId = 0;
  /** It is opened with the first watch, since the consumer may learn its owner from the first request. */
  #memory: Reservation | undefined;
  #closed = false;
  #requestedCount = 0;
  /** Progress requests that wait until the consumer has room and its watches have caught up. */
  #deferredCount = 0;
  /** The answer to the oldest request has to reach this revision. */
  #dueRevision = 0;
  /** The watches that the last tick has yet to visit. */
  #unticked: Iterator<Watch> | null = null;
  #ticker: { cancel(): void } | null = null;

  constructor(host: StreamHost, consumer: WatchConsumer, onClose: () => void) {
    this.#host = host;
    this.#onClose = onClose;
    this.consumer = consumer;
  }

  get closed(): boolean {
    return this.#closed;
  }

  get hasParked(): boolean {
    return this.#parked.size > 0;
  }

  /** Number of open watches. */
  get size(): number {
    return this.#watches.size;
  }

  /** The open watches. They may be cancelled during the iteration. */
  watches(): Iterable<Watch> {
    return this.#watches.values();
  }

  /** Opens a watch, or returns the reason for refusing. Events arrive later, so it can be announced first. */
  create(options: WatchOptions): Watch | WatchRefusal {
    assert(!this.#closed, 'an ended stream opens no watch');
    // The order of these checks is what a client sees when several apply (sem-104, sem-105, sem-110).
    if (options.startRevision < 0) return 'COMPACTED';
    if (options.end !== null && isEmptyRange(options.key, upperBound(options))) return 'EMPTY_RANGE';
    if (options.id !== 0 && this.#isTaken(options.id)) return 'DUPLICATE_ID';
    const id = options.id === 0 ? this.#freeId() : options.id;
    const next = options.startRevision === 0 ? this.#host.source.revision + 1 : options.startRevision;
    const watch = new Watch(this, id, options, next);
    this.#memory ??= this.#host.budget?.open(this.consumer.owner ?? '');
    if (this.#memory?.tryResize(this.#memory.bytes + bytesOfWatch(watch)) === false) return 'NO_MEMORY';
    this.#watches.set(id, watch);
    this.#host.place(watch, 'created');
    if (watch.progressNotify) this.#startTicker();
    return watch;
  }

  /** @returns whether there was such a watch */
  cancel(id: WatchId): boolean {
    const watch = this.#watches.get(id);
    if (watch === undefined) return this.#compacted.delete(id);
    this.#end(watch);
    return true;
  }

  /** Ends a watch that needs compacted history. */
  endCompacted(watch: Watch): void {
    this.#end(watch);
    if (!this.#closed && this.#compacted.size < MAX_RESERVED_IDS) this.#compacted.add(watch.id);
  }

  #end(watch: Watch): void {
    watch.feed?.remove(watch);
    watch.state = 'closed';
    this.#parked.delete(watch);
    if (this.#watches.delete(watch.id) && !this.#closed)
      this.#memory?.tryResize(this.#memory.bytes - bytesOfWatch(watch));
  }

  /** Holds a watch that has left its feed until `resume`. */
  park(watch: Watch): void {
    watch.state = 'parked';
    this.#parked.add(watch);
  }

  /** The consumer has room again. */
  resume(): void {
    if (this.#closed) return;
    if (this.#deferredCount > 0 || this.#unticked !== null) this.#host.wantProgress(this);
    if (this.#parked.size === 0) return;
    const parked = [...this.#parked];
    this.#parked.clear();
    for (const watch of parked) this.#host.place(watch, 'resumed');
  }

  /**
   * Requests a progress notification, sent after all events due now. If every watch is up to date there is
   * one for the stream; otherwise there is one for each watch that is. If the consumer is full, the
   * notification waits until it has drained and caught up.
   */
  requestProgress(): void {
    if (!this.#isProgressOwed) this.#dueRevision = this.#host.source.revision;
    if (this.consumer.isFull()) {
      // `resume` picks this up.
      this.#deferredCount += 1;
      return;
    }
    this.#requestedCount += 1;
    this.#host.wantProgress(this);
  }

  /** Called by the hub once live delivery has reached `revision`. Returns whether to call it again. */
  reportProgress(revision: number): boolean {
    if (this.#closed) return false;
    this.#reportIdle(revision);
    if (!this.#isProgressOwed) return false;
    if (revision < this.#host.source.revision) {
      this.#answerOldest(revision);
      return this.#isProgressOwed;
    }
    const requestedCount = this.#requestedCount;
    this.#requestedCount = 0;
    this.#dueRevision = revision;
    if (this.consumer.isFull()) {
      this.#deferredCount += requestedCount;
      return false;
    }
    if (this.#deferredCount > 0 && this.#isBehind()) {
      this.#deferredCount += requestedCount;
      return true;
    }
    let due = requestedCount + this.#deferredCount;
    if (this.#allUpTo(revision)) {
      for (; due > 0 && !this.consumer.isFull(); due--) this.consumer.onProgress(null, revision);
      this.#deferredCount = due;
    } else {
      // This costs a message per watch, so do it once for all pending requests.
      this.#deferredCount = 0;
      for (const watch of this.#watches.values()) {
        if (this.consumer.isFull()) break;
        if (isUpTo(watch, revision)) this.consumer.onProgress(watch, revision);
      }
    }
    return false;
  }

  get #isProgressOwed(): boolean {
    return this.#requestedCount + this.#deferredCount > 0;
  }

  /** While delivery lags, requests are answered one by one, and only for the whole stream. */
  #answerOldest(revision: number): void {
    if (revision < this.#dueRevision) return;
    // Also if it fails, since a look at all watches is too much for every round.
    this.#dueRevision = this.#host.source.revision;
    if (this.consumer.isFull() || !this.#allUpTo(revision)) return;
    if (this.#deferredCount > 0) this.#deferredCount--;
    else this.#requestedCount--;
    this.consumer.onProgress(null, revision);
  }

  /** Ends all watches. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#memory?.release();
    this.#ticker?.cancel();
    this.#parked.clear();
    this.#onClose();
    this.#host.forget(this, this.#watches.values());
  }

  /** Automatic progress: for watches that asked for it and had no events since the last tick (sem-122). */
  #reportIdle(revision: number): void {
    while (this.#unticked !== null && !this.consumer.isFull()) {
      const { done, value: watch } = this.#unticked.next();
      if (done) this.#unticked = null;
      else if (watch.progressNotify) {
        if (!watch.hadEvents && isUpTo(watch, revision)) this.consumer.onProgress(watch, revision);
        watch.hadEvents = false;
      }
    }
  }

  /** Whether any watch is parked or catching up. */
  #isBehind(): boolean {
    for (const watch of this.#watches.values()) if (watch.state !== 'live') return true;
    return false;
  }

  #allUpTo(revision: number): boolean {
    if (this.#watches.size === 0) return false;
    for (const watch of this.#watches.values()) if (!isUpTo(watch, revision)) return false;
    return true;
  }

  #startTicker(): void {
    if (this.#ticker !== null) return;
    const intervalMs = this.#host.progressIntervalMs;
    const jitterMs = this.#host.runtime.randomInt(Math.max(1, Math.floor(intervalMs / 10)));
    this.#ticker = this.#host.runtime.setTimer(intervalMs + jitterMs, () => {
      this.#ticker = null;
      this.#unticked ??= this.#watches.values();
      this.#host.wantProgress(this);
      this.#startTicker();
    });
  }

  #freeId(): number {
    while (this.#isTaken(this.#nextId)) this.#nextId += 1;
    return this.#nextId++;
  }

  #isTaken(id: WatchId): boolean {
    return this.#watches.has(id) || this.#compacted.has(id);
  }
}

/** A watch gets no progress before its position, or the client's cache could move back in time. */
function isUpTo(watch: Watch, revision: number): boolean {
  return watch.state === 'live' && watch.next <= revision + 1;
}

function bytesOfWatch({ low, high }: Watch): number {
  return WATCH_OVERHEAD_BYTES + low.length + (high?.length ?? 0);
}

/**
 * The watch hub delivers the store's changes to watches.
 *
 * `live.ts` feeds watches that keep up and `catch-up.ts` those that are behind. `round.ts` matches events
 * (using `matcher.ts`) and delivers them. `stream.ts` holds one client's watches.
 *
 * `publish` only queues a batch. Delivery runs in later turns, a time slice at a time, so writes are
 * answered first and watches cannot stall the event loop. Catching up runs in the background.
 *
 * Each watch gets every event exactly once and in order, a revision is never split across `onEvents` calls,
 * and a progress notification for a revision follows all events up to it.
 */

import { slicesFor, WorkQueue } from '@quorate/runtime';
import { assert } from '../assert.ts';
import { BackendError } from '../backend/backend.ts';
import { LinkedList } from '../collections/linked-list.ts';
import { type EventBatch, StoreClosedError } from '../types.ts';
import { CatchUp } from './catch-up.ts';
import { LiveSet } from './live.ts';
import type { Delivery } from './round.ts';
import { type StreamHost, WatchStream } from './stream.ts';
import {
  WATCH_DEFAULTS,
  type WatchHubOptions,
  type WatchRuntime,
  type WatchSource,
  type WatchStats,
} from './types.ts';
import type { Watch, WatchConsumer } from './watch.ts';

/** Maximum watches of closed streams to remove per turn. */
const FORGET_PER_TURN = 2_000;

export class WatchHub {
  readonly #source: WatchSource;
  readonly #runtime: WatchRuntime;
  readonly #sliceMs: number;
  readonly #live: LiveSet;
  readonly #catchUp: CatchUp;
  readonly #replays: WorkQueue;
  readonly #streams = new LinkedList<WatchStream>();
  readonly #progressWanted = new Set<WatchStream>();
  readonly #host: StreamHost;
  /** Watches of closed streams that have yet to be removed from their feeds. */
  #leaving: Iterator<Watch>[] = [];
  /** Set while the live set holds a round back. */
  #wakeUp: { readonly dueMs: number; readonly timer: { cancel(): void } } | null = null;
  #scheduled = false;
  #isCatchUpScheduled = false;
  /** Most need only one slice and have no other before them, so the next slice is in the foreground. */
  #hasNewReplay = false;
  #closed = false;
  /** The store is damaged or closed, so nothing more can be delivered. */
  #isSourceGone = false;
  #eventsDelivered = 0;

  constructor(source: WatchSource, runtime: WatchRuntime, options: WatchHubOptions = {}) {
    const settings = { ...WATCH_DEFAULTS, ...options };
    const { sliceMs, sliceBytes, sliceEvents, maxPreviousBytes, isShortOfMemory } = settings;
    this.#source = source;
    this.#runtime = runtime;
    this.#sliceMs = sliceMs;
    this.#replays = new WorkQueue(runtime, 'replays');
    const delivery: Delivery = {
      maxPreviousBytes,
      endOversized: (watch, revision) => {
        options.onOversized?.(revision);
        this.#endCompacted(watch, revision + 1);
      },
      monotonicMs: () => runtime.monotonicMs(),
      park: (watch) => {
        watch.feed?.remove(watch);
        watch.stream.park(watch);
      },
      delivered: (eventCount) => {
        this.#eventsDelivered += eventCount;
      },
    };
    // Delivery to a busy, crowded range may never be up to date, so progress is also reported between rounds.
    this.#live = new LiveSet(source, runtime, delivery, sliceEvents, (revision) =>
      this.#reportProgress(revision),
    );
    this.#catchUp = new CatchUp({
      source,
      runtime,
      delivery,
      live: this.#live,
      sliceMs,
      sliceBytes,
      sliceEvents,
      isShortOfMemory,
      onCompacted: (watch) => this.#endCompacted(watch),
    });
    this.#host = {
      progressIntervalMs: settings.progressIntervalMs,
      budget: options.budget,
      source,
      runtime,
      place: (watch, origin) => {
        this.#place(watch);
        this.#hasNewReplay ||= origin === 'created' && watch.state === 'catching-up';
      },
      wantProgress: (stream) => {
        this.#progressWanted.add(stream);
        this.#schedule();
      },
      forget: (stream, watches) => {
        this.#progressWanted.delete(stream);
        this.#leaving.push(watches);
        this.#schedule();
      },
    };
  }

  openStream(consumer: WatchConsumer): WatchStream {
    assert(!this.#closed, 'an ended hub opens no stream');
    const stream = new WatchStream(this.#host, consumer, () => remove());
    const remove = this.#streams.add(stream);
    return stream;
  }

  /** Call this for every revision, in order, in the turn that commits it. */
  publish(batch: EventBatch): void {
    if (this.#live.size === 0 && this.#catchUp.idle) return;
    this.#live.publish(batch);
    this.#schedule();
  }

  /** Call this after installing a snapshot. Watches continue from their positions (sem-127). */
  storeAdvanced(): void {
    this.#schedule();
  }

  stats(): WatchStats {
    let watches = 0;
    for (const stream of this.#streams) watches += stream.size;
    return {
      streams: this.#streams.size,
      watches,
      slowWatches: Math.max(0, watches - this.#live.size),
      eventsDelivered: this.#eventsDelivered,
    };
  }

  /** Closes all streams without notifying their consumers. */
  close(): void {
    this.#closed = true;
    this.#wakeAt(null);
    for (const stream of this.#streams) stream.close();
    this.#leaving = [];
  }

  #place(watch: Watch): void {
    if (watch.next >= this.#live.cursor) this.#live.add(watch);
    else this.#catchUp.add(watch);
    if (!this.#live.current || !this.#catchUp.idle) this.#schedule();
  }

  #endCompacted(watch: Watch, compactRevision = this.#source.compactRevision): void {
    const { stream } = watch;
    stream.endCompacted(watch);
    if (!stream.closed) stream.consumer.onCompacted(watch, compactRevision);
  }

  #schedule(): void {
    if (this.#scheduled || this.#closed) return;
    this.#scheduled = true;
    this.#runtime.afterPoll(() => {
      this.#scheduled = false;
      const catchesUp = this.#hasNewReplay || this.#catchesUpWithLive;
      this.#hasNewReplay = false;
      this.#turn(catchesUp);
    });
  }

  /** Whether the catching up shares the turns of the live watches. It runs in the background otherwise. */
  get #catchesUpWithLive(): boolean {
    return this.#catchUp.isUrgent || this.#runtime.scheduler === undefined;
  }

  #scheduleCatchUp(): void {
    if (this.#catchesUpWithLive) this.#schedule();
    else if (!this.#isCatchUpScheduled) {
      this.#isCatchUpScheduled = true;
      this.#replays.add(() => {
        this.#isCatchUpScheduled = false;
        this.#turn(true);
      });
    }
  }

  #turn(catchesUp: boolean): void {
    if (this.#closed || this.#isSourceGone) return;
    try {
      this.#deliver(catchesUp);
    } catch (error) {
      // The store reports damage itself. Thrown from here, it would end a program that embeds the store.
      const isDamaged = error instanceof BackendError && error.code === 'CORRUPTED';
      if (!isDamaged && !(error instanceof StoreClosedError)) throw error;
      this.#isSourceGone = true;
    }
  }

  #deliver(catchesUp: boolean): void {
    const { lag } = this.#live;
    const beganMs = this.#runtime.monotonicMs();
    const deadlineMs = beganMs + slicesFor('watches', lag.slices) * this.#sliceMs;
    // A progress notification follows all earlier events, and a client's read may be waiting for it.
    const mayHold = this.#progressWanted.size === 0;
    const dueMs = this.#live.run(deadlineMs, mayHold, (watch) => this.#endCompacted(watch));
    lag.update(beganMs, this.#live.cursor, this.#source.revision);
    this.#wakeAt(dueMs);
    if (this.#live.current) this.#reportProgress(this.#source.revision);
    if (catchesUp && !this.#catchUp.idle) {
      this.#catchUp.run();
      // A progress request may have waited for this, and nothing else need start another turn.
      if (this.#catchUp.idle && this.#progressWanted.size > 0) this.#schedule();
    }
    this.#forgetSome();
    const hasLiveWork = dueMs === null && !this.#live.current;
    if (hasLiveWork || this.#leaving.length > 0) this.#schedule();
    if (!this.#catchUp.idle) this.#scheduleCatchUp();
  }

  #wakeAt(dueMs: number | null): void {
    if (this.#wakeUp?.dueMs === dueMs) return;
    this.#wakeUp?.timer.cancel();
    this.#wakeUp = null;
    if (dueMs === null) return;
    const timer = this.#runtime.setTimer(Math.max(1, Math.ceil(dueMs - this.#runtime.monotonicMs())), () => {
      this.#wakeUp = null;
      this.#schedule();
    });
    this.#wakeUp = { dueMs, timer };
  }

  #reportProgress(revision: number): void {
    for (const stream of this.#progressWanted) {
      if (!stream.reportProgress(revision)) this.#progressWanted.delete(stream);
    }
  }

  #forgetSome(): void {
    let forgotten = 0;
    while (this.#leaving.length > 0 && forgotten < FORGET_PER_TURN) {
      const { done, value: watch } = this.#leaving.at(-1)!.next();
      if (done) {
        this.#leaving.pop();
      } else {
        watch.feed?.remove(watch);
        watch.state = 'closed';
        forgotten += 1;
      }
    }
  }
}

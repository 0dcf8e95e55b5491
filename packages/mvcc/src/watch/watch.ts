/**
 * One watch and its position. It starts catching up or live, and can be closed in any state.
 *
 *     catching-up ── reaches the live cursor ──▶ live
 *       ▲    │ consumer is full                   │ consumer is full
 *       │    ▼                                    │
 *       parked ◀──────────────────────────────────┘
 *
 * Everything before the position has been delivered. In a feed the position is max(`next`, the feed's
 * cursor), and `next` is updated on leaving. That way a watch that matches nothing costs nothing.
 */
import type { Owner } from '@quorate/runtime';
import { latin1 } from '../bytes.ts';
import type { StoreEvent } from '../types.ts';
import type { Cohort } from './cohort.ts';
import type { EventGroup } from './event-group.ts';
import type { Interval } from './interval-tree.ts';
import type { WatchId, WatchOptions } from './types.ts';

export type WatchState = 'live' | 'catching-up' | 'parked' | 'closed';

/** A source of events for a set of watches: the live set or a catch-up replay. */
export interface WatchFeed {
  /** All events before this revision have been delivered or are in the current round. */
  readonly cursor: number;
  remove(watch: Watch): void;
}

/** All watches of one range in one matcher. */
export interface WatchEntry extends Interval {
  /** Unordered. Each watch stores its index, for constant-time removal. */
  readonly watches: Watch[];
}

/**
 * The receiving end of a stream of watches. The hub calls it from its own turns, never from inside
 * `WatchStream.create`, so a caller can announce a watch before its first event.
 */
export interface WatchConsumer {
  /** Whose share of the hub's budget its watches take. */
  readonly owner?: Owner;
  /** Whether it is known to read quickly. Its responses then stay large while memory is short. */
  readonly isQuick?: boolean;
  /**
   * Backpressure, checked before each `onEvents`. After returning true, call `WatchStream.resume` on drain.
   * @param watch the one that has events, if any
   */
  isFull(watch?: Watch): boolean;
  /**
   * Delivers whole revisions in order: usually one, but several under load or while the watch catches up.
   * @param group shared by watches with the same events; only valid during this call
   * @param headerRevision the last event's for a live watch, otherwise the last that was read for it
   */
  onEvents(watch: Watch, group: EventGroup, headerRevision: number): void;
  /** Everything through `revision` has been delivered to `watch`, or to the whole stream if it is null. */
  onProgress(watch: Watch | null, revision: number): void;
  /** History that the watch still needed was compacted: the watch has ended. */
  onCompacted(watch: Watch, compactRevision: number): void;
}

/** The stream that a watch belongs to, as the hub and the feeds see it. */
export interface WatchParent {
  readonly consumer: WatchConsumer;
  readonly closed: boolean;
  /** Whether a watch waits for the consumer to drain. */
  readonly hasParked: boolean;
  park(watch: Watch): void;
  endCompacted(watch: Watch): void;
}

const SINGLE = 1;
const WITHOUT_PUTS = 2;
const WITHOUT_DELETES = 4;
const WITH_PREVIOUS = 8;
const PROGRESS_NOTIFY = 16;
const FRAGMENT = 32;

export class Watch {
  readonly id: WatchId;
  readonly stream: WatchParent;
  /** Key or range start as latin1 text; see `interval-tree.ts`. */
  readonly low: string;
  readonly high: string | null;
  /** The boolean options as bits: a field for each would make a watch a third larger. */
  readonly #flags: number;

  state: WatchState = 'parked';
  /** First revision that may be undelivered. */
  next: number;
  feed: WatchFeed | null = null;
  /** Location in the feed's matcher. */
  entry: WatchEntry | null = null;
  slot = 0;
  /** Set from its first match in a round until the delivery. */
  cohort: Cohort<Watch> | null = null;
  /** Had events since the last progress tick. */
  hadEvents = false;

  constructor(stream: WatchParent, id: WatchId, options: WatchOptions, next: number) {
    this.id = id;
    this.stream = stream;
    this.low = latin1(options.key);
    const end = options.end;
    this.high = end === null || (end.length === 1 && end[0] === 0) ? null : latin1(end);
    this.#flags =
      (end === null ? SINGLE : 0) |
      (options.withoutPuts ? WITHOUT_PUTS : 0) |
      (options.withoutDeletes ? WITHOUT_DELETES : 0) |
      (options.withPrevious ? WITH_PREVIOUS : 0) |
      (options.progressNotify ? PROGRESS_NOTIFY : 0) |
      (options.fragment ? FRAGMENT : 0);
    this.next = next;
  }

  /** Leaves the round. Returns the events that it has matched there, if any. */
  takeEvents(): EventGroup | null {
    const { cohort } = this;
    if (cohort === null) return null;
    this.cohort = null;
    cohort.size--;
    const group = cohort.group();
    if (cohort.size > 0) group.isShared = true;
    return group;
  }

  wants({ type }: StoreEvent): boolean {
    return (this.#flags & (type === 'put' ? WITHOUT_PUTS : WITHOUT_DELETES)) === 0;
  }

  hasOptionsOf(other: Watch): boolean {
    return this.#flags === other.#flags;
  }

  get single(): boolean {
    return (this.#flags & SINGLE) !== 0;
  }

  get withPrevious(): boolean {
    return (this.#flags & WITH_PREVIOUS) !== 0;
  }

  get progressNotify(): boolean {
    return (this.#flags & PROGRESS_NOTIFY) !== 0;
  }

  get fragment(): boolean {
    return (this.#flags & FRAGMENT) !== 0;
  }
}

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
import { latin1 } from '../bytes.ts';
import type { StoreEvent } from '../types.ts';
import type { Cohort } from './cohort.ts';
import type { EventGroup } from './event-group.ts';
import type { WatchEntry } from './matcher.ts';
import type { WatchStream } from './stream.ts';
import type { WatchId, WatchOptions } from './types.ts';

export type WatchState = 'live' | 'catching-up' | 'parked' | 'closed';

/** A source of events for a set of watches: the live set or a catch-up replay. */
export interface WatchFeed {
  /** All events before this revision have been delivered or are in the current round. */
  readonly cursor: number;
  remove(watch: Watch): void;
}

const SINGLE = 1;
const WITHOUT_PUTS = 2;
const WITHOUT_DELETES = 4;
const WITH_PREVIOUS = 8;
const PROGRESS_NOTIFY = 16;
const FRAGMENT = 32;

export class Watch {
  readonly id: WatchId;
  readonly stream: WatchStream;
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
  cohort: Cohort | null = null;
  /** Had events since the last progress tick. */
  hadEvents = false;

  constructor(stream: WatchStream, id: WatchId, options: WatchOptions, next: number) {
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

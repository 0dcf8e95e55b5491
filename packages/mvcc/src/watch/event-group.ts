/**
 * The events of one response, shared by all watches that matched exactly those events.
 *
 * Groups form a trie. Each match moves a cohort of watches to the child for that event, so watches with equal
 * results end at the same node without any lists being compared:
 *
 *     root ── a ── b ── c   <- watch 1
 *             └── c         <- watches 2 and 3: one group, encoded once
 */
import { CompactedError, type KeyRecord, type StoreEvent } from '../types.ts';
import type { WatchSource } from './types.ts';

/** Caches the previous record (`prev_kv`) of each event for one round. */
export class PreviousRecords {
  readonly #source: WatchSource;
  readonly #known = new Map<StoreEvent, KeyRecord | null>();

  constructor(source: WatchSource) {
    this.#source = source;
  }

  /**
   * The key's record before the event's main revision, even if that revision changed the key twice. Null for
   * a creation, or if the earlier revision is compacted (sem-120).
   */
  of(event: StoreEvent): KeyRecord | null {
    const known = this.#known.get(event);
    if (known !== undefined) return known;
    const previous = this.#read(event);
    this.#known.set(event, previous);
    return previous;
  }

  #read(event: StoreEvent): KeyRecord | null {
    const { record } = event;
    if (event.type === 'put' && record.createRevision === record.modRevision) return null;
    if (record.modRevision - 1 < this.#source.compactRevision) return null;
    try {
      const previous = this.#source.getAt(record.key, record.modRevision - 1);
      // Accessing `encoded` loads the lazy bytes, which must happen in this turn.
      return previous === null || previous.encoded.length === 0 ? null : previous;
    } catch (error) {
      if (error instanceof CompactedError) return null;
      throw error;
    }
  }
}

export class EventGroup {
  readonly #parent: EventGroup | null;
  readonly #event: StoreEvent | null;
  readonly #previous: PreviousRecords | null;
  /** Most groups have one child: the first is kept without a map. */
  #firstEvent: StoreEvent | null = null;
  #firstChild: EventGroup | null = null;
  #children: Map<StoreEvent, EventGroup> | null = null;
  #memo: object | null = null;
  /** Number of events. */
  readonly size: number;
  /** Revision of the first event. */
  readonly firstRevision: number;

  private constructor(parent: EventGroup | null, event: StoreEvent | null, previous: PreviousRecords | null) {
    this.#parent = parent;
    this.#event = event;
    this.#previous = previous;
    this.size = parent === null ? 0 : parent.size + 1;
    this.firstRevision = this.size === 1 ? event!.record.modRevision : (parent?.firstRevision ?? 0);
  }

  /** @param previous where previous records come from; null when the watches of this tree do not want them */
  static root(previous: PreviousRecords | null): EventGroup {
    return new EventGroup(null, null, previous);
  }

  /** Revision of the last event. */
  get lastRevision(): number {
    return this.#event?.record.modRevision ?? 0;
  }

  /** Returns the group with `event` appended. */
  with(event: StoreEvent): EventGroup {
    if (this.#firstEvent === event) return this.#firstChild!;
    let child = this.#children?.get(event);
    if (child !== undefined) return child;
    child = new EventGroup(this, event, this.#previous);
    if (this.#firstEvent === null) {
      this.#firstEvent = event;
      this.#firstChild = child;
    } else {
      this.#children ??= new Map();
      this.#children.set(event, child);
    }
    return child;
  }

  /** The events, in order of revision and sub revision. */
  events(): StoreEvent[] {
    const events = new Array<StoreEvent>(this.size);
    let group: EventGroup = this;
    for (let index = this.size - 1; index >= 0; index--) {
      events[index] = group.#event!;
      group = group.#parent!;
    }
    return events;
  }

  /** The record before `event`'s revision, when the watch asked for it and there is one. */
  previousOf(event: StoreEvent): KeyRecord | null {
    return this.#previous === null ? null : this.#previous.of(event);
  }

  /** Computes the group's encoding once for all consumers. They must all pass the same function. */
  memo<T extends object>(make: (group: EventGroup) => T): T {
    this.#memo ??= make(this);
    return this.#memo as T;
  }
}

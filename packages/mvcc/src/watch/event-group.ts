/**
 * The events of one response, shared by all watches that matched exactly those events.
 *
 * A round lists the events that it has matched, and a group consists of runs of that list. Groups form a trie
 * with one run in each node, so watches with equal results end at the same node without any lists being
 * compared:
 *
 *     root ── 0..2 ── 5..9   <- watch 1
 *              └───── 7..8   <- watches 2 and 3: one group, encoded once
 */
import { heldBytesOf } from '../records/stored-record.ts';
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

  /** The memory of those that have been read for `events`. */
  heldBytes(events: readonly StoreEvent[]): number {
    let bytes = 0;
    for (const event of events) {
      const previous = this.#known.get(event);
      if (previous) bytes += heldBytesOf(previous);
    }
    return bytes;
  }

  keepOnly(events: ReadonlySet<StoreEvent>): void {
    for (const event of this.#known.keys()) if (!events.has(event)) this.#known.delete(event);
  }

  #read(event: StoreEvent): KeyRecord | null {
    const { record } = event;
    if (event.type === 'put' && record.createRevision === record.modRevision) return null;
    if (record.modRevision - 1 < this.#source.compactRevision) return null;
    try {
      const previous = this.#source.getBefore(record);
      // Accessing `encoded` loads the lazy bytes, which must happen in this turn.
      return previous === null || previous.encoded.length === 0 ? null : previous;
    } catch (error) {
      if (error instanceof CompactedError) return null;
      throw error;
    }
  }
}

export class EventGroup {
  readonly #list: readonly StoreEvent[];
  readonly #previous: PreviousRecords | null;
  readonly #parent: EventGroup | null;
  /** The run `[from, to)` of the list, which follows the parent's events. */
  readonly #from: number;
  readonly #to: number;
  /** Most groups have one child: the first is kept without a map. */
  #firstChild: EventGroup | null = null;
  #children: Map<number, EventGroup> | null = null;
  #memo: object | null = null;
  /** Number of events. */
  readonly size: number;
  /** Revision of the first event. */
  readonly firstRevision: number;
  /** A hint that several watches get it. Those of different ranges may share it without this. */
  isShared = false;

  private constructor(
    list: readonly StoreEvent[],
    previous: PreviousRecords | null,
    parent: EventGroup | null,
    from: number,
    to: number,
  ) {
    this.#list = list;
    this.#previous = previous;
    this.#parent = parent;
    this.#from = from;
    this.#to = to;
    this.size = (parent?.size ?? 0) + to - from;
    this.firstRevision = parent === null ? 0 : parent.firstRevision || list[from]!.record.modRevision;
  }

  /**
   * @param list the events that runs refer to; it may grow
   * @param previous where previous records come from; null when the watches of this tree do not want them
   */
  static root(list: readonly StoreEvent[], previous: PreviousRecords | null): EventGroup {
    return new EventGroup(list, previous, null, 0, 0);
  }

  /** Revision of the last event. */
  get lastRevision(): number {
    return this.#list[this.#to - 1]?.record.modRevision ?? 0;
  }

  /** Returns the group with the run `[from, to)` appended. */
  with(from: number, to: number): EventGroup {
    if (from === to) return this;
    this.#firstChild ??= this.#child(from, to);
    if (this.#firstChild.#from === from && this.#firstChild.#to === to) return this.#firstChild;
    // The triangular number gives every pair with `from < to` a key of its own.
    const key = (to * (to - 1)) / 2 + from;
    this.#children ??= new Map();
    const child = this.#children.get(key) ?? this.#child(from, to);
    this.#children.set(key, child);
    return child;
  }

  #child(from: number, to: number): EventGroup {
    return new EventGroup(this.#list, this.#previous, this, from, to);
  }

  /** The events, in order of revision and sub revision. */
  events(): StoreEvent[] {
    const events = new Array<StoreEvent>(this.size);
    let at = this.size;
    for (let group: EventGroup = this; at > 0; group = group.#parent!) {
      for (let index = group.#to - 1; index >= group.#from; index--) events[--at] = this.#list[index]!;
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

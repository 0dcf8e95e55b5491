/**
 * One delivery round: match some revisions against a feed's watches, then give each watch its events.
 *
 * The steps are separate so that a watch gets a whole revision in one response (sem-115), and so that
 * delivery can yield and resume. If a watch ends or is parked in between, its matches are dropped.
 */
import { latin1 } from '../bytes.ts';
import { heldBytesOf } from '../records/stored-record.ts';
import type { EventBatch, StoreEvent } from '../types.ts';
import { Cohort } from './cohort.ts';
import { EventGroup, PreviousRecords } from './event-group.ts';
import type { Matcher } from './matcher.ts';
import type { WatchSource } from './types.ts';
import type { Watch, WatchEntry } from './watch.ts';

/** Reading the clock costs about as much as a delivery, so it is done periodically. */
const DELIVERIES_PER_CLOCK_CHECK = 16;
const READS_PER_CLOCK_CHECK = 64;
/** From this size on one response may take long, so the clock is read after each. */
const LARGE_BYTES = 64 << 10;

/** Maximum revisions per response, as in etcd (sem-116). */
const MAX_REVISIONS = 1_000;
/** A bound on the work of a round when every watch wants every event. */
const MAX_MATCHES = 50_000;
/** For an unfragmented response. With one more revision it stays under gRPC's default 4 MB receive limit. */
const MAX_WHOLE_BYTES = 1 << 20;
/** For all responses in a round, including fragmented ones. */
const MAX_BYTES = 16 << 20;

/** A range is crowded if this many of its watches want an event. */
const CROWD_WATCHES = 16;

export interface Delivery {
  /** See `WatchHubOptions`. */
  readonly maxPreviousBytes: number;
  /** Ends a watch whose previous records up to `revision` exceed that. */
  endOversized(watch: Watch, revision: number): void;
  /** Removes a watch from its feed because its consumer is full. */
  park(watch: Watch): void;
  monotonicMs(): number;
  /** Counts delivered events. */
  delivered(eventCount: number): void;
}

/** A range's part in a round. `put` and `delete` are the revisions of its last scan for such an event. */
interface Enrolment extends Record<StoreEvent['type'], number> {
  readonly cohorts: Cohort<Watch>[];
}

export class Round {
  readonly maxEventBytes: number;
  /** The crowded ranges that have matched; null if there are none. */
  crowded: Set<WatchEntry> | null = null;
  /** Whether any other range has matched. */
  hasUncrowded = false;
  /** The revision that is matched only in part, if any. Nothing else may be done with the round meanwhile. */
  partial: EventBatch | null = null;
  #matchedEvents = 0;
  #matchesBeforeRevision = 0;
  readonly #touched: Watch[] = [];
  /** The events that some watch wants. */
  readonly #events: StoreEvent[] = [];
  readonly #plain = EventGroup.root(this.#events, null);
  readonly #previous: PreviousRecords;
  readonly #withPrevious: EventGroup;
  readonly #enrolments = new Map<WatchEntry, Enrolment>();
  /** Events whose previous records are needed. There may be many, so they are prefetched in slices. */
  #wanted: StoreEvent[] = [];
  #read = 0;
  /** The revision whose previous records are being read, and their memory so far. */
  #readRevision = 0;
  #readBytes = 0;
  #isOversized = false;
  #position = 0;
  #revisions = 0;
  #matches = 0;
  /** Of the events and their previous records: an upper bound on the largest response. */
  #eventBytes = 0;
  /** An upper bound on the largest unfragmented response. */
  #wholeBytes = 0;
  #totalBytes = 0;

  /** @param maxEventBytes a further limit, on the events and their previous records */
  constructor(source: WatchSource, maxEventBytes = Number.POSITIVE_INFINITY) {
    this.maxEventBytes = maxEventBytes;
    this.#previous = new PreviousRecords(source);
    this.#withPrevious = EventGroup.root(this.#events, this.#previous);
  }

  /** Whether nothing has matched. */
  get isEmpty(): boolean {
    return this.#touched.length === 0;
  }

  get isLarge(): boolean {
    return this.#eventBytes >= LARGE_BYTES;
  }

  /** Whether a response size limit has been reached. */
  get isFull(): boolean {
    return (
      this.#isOversized ||
      this.#revisions >= MAX_REVISIONS ||
      this.#matches >= MAX_MATCHES ||
      this.#eventBytes >= this.maxEventBytes ||
      this.#wholeBytes >= MAX_WHOLE_BYTES ||
      this.#totalBytes >= MAX_BYTES
    );
  }

  /**
   * Adds one revision, or its next `maxEvents`. The feed's cursor must pass it with the first part, so that
   * no watch joins for the rest alone.
   */
  match(batch: EventBatch, matcher: Matcher, maxEvents: number): void {
    if (this.partial === null) {
      this.#matchedEvents = 0;
      this.#matchesBeforeRevision = this.#matches;
    }
    const end = Math.min(batch.events.length, this.#matchedEvents + maxEvents);
    while (this.#matchedEvents < end) {
      const event = batch.events[this.#matchedEvents++]!;
      const hits: WatchEntry[] = [];
      matcher.match(latin1(event.key), hits);
      if (hits.length > 0) this.#add(event, batch.revision, hits);
    }
    this.partial = end < batch.events.length ? batch : null;
    if (this.partial === null && this.#matches > this.#matchesBeforeRevision) this.#revisions += 1;
  }

  #add(event: StoreEvent, revision: number, ranges: readonly WatchEntry[]): void {
    let wanted = false;
    // Sizes are counted in records, assuming that the previous record is about as large as the new one.
    let wholeRecords = 0;
    let totalRecords = 0;
    for (const range of ranges) {
      let matches = 0;
      for (const cohort of this.#enrol(range, event, revision)) {
        const { first, size } = cohort;
        if (size === 0 || !first.wants(event)) continue;
        cohort.add(this.#events.length);
        wanted ||= first.withPrevious;
        matches += size;
        const records = first.withPrevious ? 2 : 1;
        totalRecords += size * records;
        if (!first.fragment) wholeRecords = Math.max(wholeRecords, records);
      }
      this.#matches += matches;
      if (matches >= CROWD_WATCHES) this.crowded = (this.crowded ?? new Set<WatchEntry>()).add(range);
      else if (matches > 0) this.hasUncrowded = true;
    }
    if (totalRecords === 0) return;
    this.#events.push(event);
    this.#eventBytes += event.encoded.length;
    this.#wholeBytes += wholeRecords * event.encoded.length;
    this.#totalBytes += totalRecords * event.encoded.length;
    if (wanted) this.#wanted.push(event);
  }

  /** Returns the range's cohorts, with new ones for the watches whose first event this is. */
  #enrol(range: WatchEntry, event: StoreEvent, revision: number): readonly Cohort<Watch>[] {
    const enrolment = this.#enrolmentOf(range);
    const { cohorts } = enrolment;
    // Who joins depends only on the event's type and revision, and no watch of it is added meanwhile.
    if (enrolment[event.type] === revision) return cohorts;
    enrolment[event.type] = revision;
    if (cohorts.reduce((sum, { size }) => sum + size, 0) === range.watches.length) return cohorts;
    const known = cohorts.length;
    for (const watch of range.watches) {
      if (watch.cohort !== null || revision < watch.next || !watch.wants(event)) continue;
      let at = known;
      while (at < cohorts.length && !cohorts[at]!.first.hasOptionsOf(watch)) at++;
      cohorts[at] ??= new Cohort(watch, watch.withPrevious ? this.#withPrevious : this.#plain);
      watch.cohort = cohorts[at]!;
      watch.cohort.size++;
      this.#touched.push(watch);
    }
    return cohorts;
  }

  #enrolmentOf(range: WatchEntry): Enrolment {
    let enrolment = this.#enrolments.get(range);
    if (enrolment === undefined) {
      enrolment = { cohorts: [], put: 0, delete: 0 };
      this.#enrolments.set(range, enrolment);
    }
    return enrolment;
  }

  /** Reads the wanted previous records until `deadlineMs`. @returns whether all of them have been read */
  prefetch(delivery: Delivery, deadlineMs: number): boolean {
    while (this.#read < this.#wanted.length && !this.#isOversized) {
      const event = this.#wanted[this.#read++]!;
      const previous = this.#previous.of(event);
      const previousBytes = previous?.encoded.length ?? 0;
      if (previous !== null) this.#hold(event.record.modRevision, heldBytesOf(previous), delivery);
      this.#eventBytes += previousBytes;
      // Corrects the estimate of `#add`, which is far too low for a deletion.
      this.#wholeBytes += Math.max(0, previousBytes - event.encoded.length);
      if (this.#read % READS_PER_CLOCK_CHECK === 0 && delivery.monotonicMs() >= deadlineMs) return false;
    }
    return !this.#isOversized;
  }

  #hold(revision: number, bytes: number, { maxPreviousBytes }: Delivery): void {
    this.#readBytes = bytes + (revision === this.#readRevision ? this.#readBytes : 0);
    this.#readRevision = revision;
    this.#isOversized = this.#readBytes > maxPreviousBytes;
  }

  /** Ends the watches that need most of the previous records, and starts to prefetch again for the others. */
  #shedHeaviest(delivery: Delivery): void {
    const wanting = this.#touched.filter((watch) => watch.withPrevious && watch.cohort !== null);
    const groups = [...Map.groupBy(wanting, ({ cohort }) => cohort!.group())].map(([group, watches]) => {
      const events = group.events().filter(({ record }) => record.modRevision === this.#readRevision);
      const bytes = this.#previous.heldBytes(events);
      return { group, watches, bytes };
    });
    const mostBytes = groups.reduce((most, { bytes }) => Math.max(most, bytes), 0);
    // The heavy ones may have been cancelled meanwhile.
    const fits = groups.reduce((sum, { bytes }) => sum + bytes, 0) <= delivery.maxPreviousBytes;
    const kept = new Set<StoreEvent>();
    for (const { group, watches, bytes } of groups) {
      if (fits || 2 * bytes <= mostBytes) for (const event of group.events()) kept.add(event);
      else for (const watch of watches) delivery.endOversized(watch, group.lastRevision);
    }
    this.#previous.keepOnly(kept);
    this.#wanted = this.#wanted.filter((event) => kept.has(event));
    this.#read = this.#readRevision = 0;
    this.#isOversized = false;
  }

  /**
   * Delivers the matches until `deadlineMs`, always making some progress.
   * @param headerRevision see `WatchConsumer.onEvents`; null for that of each watch's last event
   * @param next first revision after the round
   * @returns whether everything was delivered
   */
  deliver(delivery: Delivery, headerRevision: number | null, next: number, deadlineMs: number): boolean {
    if (this.#isOversized) this.#shedHeaviest(delivery);
    if (!this.prefetch(delivery, deadlineMs)) return false;
    const touched = this.#touched;
    const { isLarge } = this;
    while (this.#position < touched.length) {
      const watch = touched[this.#position++]!;
      const group = watch.takeEvents();
      // The watch, or its whole stream, may have ended since it was matched.
      if (group !== null && !watch.stream.closed) {
        const { consumer } = watch.stream;
        if (consumer.isFull(watch)) {
          watch.next = Math.max(watch.next, group.firstRevision);
          delivery.park(watch);
        } else {
          watch.next = next;
          watch.hadEvents = true;
          delivery.delivered(group.size);
          consumer.onEvents(watch, group, headerRevision ?? group.lastRevision);
        }
      }
      const checksClock = isLarge || this.#position % DELIVERIES_PER_CLOCK_CHECK === 0;
      if (checksClock && delivery.monotonicMs() >= deadlineMs) break;
    }
    return this.#position >= touched.length;
  }
}

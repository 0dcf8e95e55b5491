/**
 * Serves watches that are behind by replaying history.
 *
 * A replay is a cursor that moves towards the current revision and feeds all its watches from one read. A
 * watch joins a replay at or not far before its position, or starts one; nearby replays merge. Replays take
 * turns, the most advanced first, so a client that missed a second does not wait for one that missed a day. A
 * turn can span several slices, so that the number of responses does not depend on read speed.
 *
 * A replay whose keys have changed little asks the index for just their events, which takes it to the end.
 *
 * When a replay reaches the live cursor, its watches move to the live set in batches. No event is skipped,
 * because a watch moves with the replay's cursor as its position, and the live cursor is not past that.
 * Under steady writes the cursor would escape during each delivery, so the second time it halts.
 */

import { allowedMs, slicesFor } from '@quorate/runtime';
import { assert } from '../assert.ts';
import type { UnfinishedRevision } from '../types.ts';
import type { LiveSet } from './live.ts';
import { Matcher } from './matcher.ts';
import { ReplayPace } from './replay-pace.ts';
import { type Delivery, Round } from './round.ts';
import type { WatchRuntime, WatchSource } from './types.ts';
import type { Watch, WatchFeed } from './watch.ts';

/** A watch always waits for a replay that is at most this far behind it: about one slice of reading. */
const NEARBY_REVISIONS = 1_000;
/** Maximum read slices in one turn, since other replays are waiting. */
const MAX_ROUND_SLICES = 16;
/** Maximum watches moved to another feed per slice. */
const MOVES_PER_SLICE = 2_000;
/** Fewer watches cost few passes over the history, and quiet ones should get ahead of a compaction. */
const MIN_PARKED_TOGETHER = 64;
/** For one search of the index (see `Store.readEventsOf`): a few milliseconds. */
const MAX_SEARCH_COST = 8_192;
/** The size of a round while memory is short. */
const SMALL_ROUND_BYTES = 128 << 10;

type Read = ReturnType<WatchSource['readEvents']>;

interface PendingRound {
  readonly round: Round;
  /** Of the replay, when the round began. */
  readonly watchCount: number;
  /** A short one counts as a fraction. */
  slices: number;
  /** The rest of the last read, if matching it ran out of time. */
  unmatched: Read | null;
  /** Reading has ended and delivery has begun. */
  complete: boolean;
}

class Replay implements WatchFeed {
  readonly matcher: Matcher;
  readonly members = new Set<Watch>();
  readonly unfinished: UnfinishedRevision = { events: [] };
  cursor: number;
  /** Events that are matched but not fully delivered. */
  pending: PendingRound | null = null;
  hasBegun = false;
  /** It has taken over watches from a replay that was further ahead. */
  hasSetBack = false;
  /** How many of its rounds have reached the live cursor. */
  arrivals = 0;
  /** The latest position at which a watch has joined. */
  newestPosition = 0;
  /** The index is not searched again before the cursor is here. */
  searchFrom = 0;

  constructor(cursor: number, randomInt: (bound: number) => number) {
    this.cursor = cursor;
    this.matcher = new Matcher(randomInt);
  }

  /** In small rounds, it might never catch up with the writers. */
  get hasQuickConsumer(): boolean {
    for (const { stream } of this.members) if (stream.consumer.isQuick) return true;
    return false;
  }

  advanceTo(revision: number): void {
    assert(revision >= this.cursor, 'a walk moves towards the head', revision, this.cursor);
    this.cursor = revision;
  }

  add(watch: Watch): void {
    watch.state = 'catching-up';
    watch.feed = this;
    this.newestPosition = Math.max(this.newestPosition, watch.next);
    this.matcher.add(watch);
    this.members.add(watch);
  }

  remove(watch: Watch): void {
    this.matcher.delete(watch);
    this.members.delete(watch);
    watch.feed = null;
    watch.takeEvents();
  }
}

export interface CatchUpOptions {
  readonly source: WatchSource;
  readonly runtime: WatchRuntime;
  readonly delivery: Delivery;
  readonly live: LiveSet;
  readonly sliceMs: number;
  readonly sliceBytes: number;
  readonly sliceEvents: number;
  readonly isShortOfMemory: () => boolean;
  readonly onCompacted: (watch: Watch) => void;
}

export class CatchUp {
  readonly #options: CatchUpOptions;
  readonly #pace = new ReplayPace();
  #replays: Replay[] = [];
  /** Replays still waiting for their turn in this cycle. */
  #turns: Replay[] = [];
  /** The replay that ran last. */
  #last: Replay | null = null;
  /** The replay for which the live cursor halts. It keeps its turn until all its watches have moved. */
  #awaited: Replay | null = null;

  constructor(options: CatchUpOptions) {
    this.#options = options;
  }

  get idle(): boolean {
    return this.#replays.length === 0;
  }

  /** Whether the live watches wait for a replay, or writers outpace the replays. */
  get isUrgent(): boolean {
    return this.#awaited !== null || this.#pace.isOutpaced;
  }

  /** Adds a watch at position `watch.next`. */
  add(watch: Watch): void {
    let best: Replay | null = null;
    for (const replay of this.#replays) {
      if (!this.#serves(replay.cursor, watch.next)) continue;
      if (best === null || replay.cursor > best.cursor) best = replay;
    }
    (best ?? this.#startAt(watch.next)).add(watch);
  }

  /** Prefers to start a waiting replay earlier, or watches at ever older positions would get one each. */
  #startAt(position: number): Replay {
    for (const replay of this.#replays) {
      if (replay.hasBegun || replay.cursor < position || !this.#serves(position, replay.newestPosition))
        continue;
      replay.cursor = position;
      return replay;
    }
    const replay = new Replay(position, (bound) => this.#options.runtime.randomInt(bound));
    this.#replays.push(replay);
    return replay;
  }

  /**
   * Whether a watch at `position` should wait for a replay at `cursor`. It does if both are behind by the
   * same power of two, so that watches from all over a long history read it about twice, and not once each.
   */
  #serves(cursor: number, position: number): boolean {
    if (cursor > position) return false;
    const { revision } = this.#options.source;
    const magnitude = (from: number): number => Math.floor(Math.log2(Math.max(1, revision - from)));
    return position - cursor <= NEARBY_REVISIONS || magnitude(position) === magnitude(cursor);
  }

  /** Runs one slice, or more if that is what it takes to gain on the writers. */
  run(): void {
    if (this.idle) return;
    const { runtime, sliceMs } = this.#options;
    const beganMs = runtime.monotonicMs();
    const endMs = beganMs + this.#pace.lagMs(beganMs);
    const maxSlices = slicesFor('replays', Number.POSITIVE_INFINITY);
    let slices = 0;
    do this.#runSlice();
    while (++slices < maxSlices && runtime.monotonicMs() < Math.min(endMs, beganMs + maxSlices * sliceMs));
    this.#pace.pause(this.idle ? null : runtime.monotonicMs());
  }

  #runSlice(): void {
    if (this.idle) return;
    const replay = this.#awaited ?? this.#nextTurn();
    if (replay === null) return;
    this.#advance(replay);
    const { live, runtime, source } = this.#options;
    this.#pace.update(runtime.monotonicMs(), source.revision, this.#replays);
    if (replay.members.size === 0 || replay.cursor < live.cursor) this.#awaited = null;
    live.haltAt = this.#awaited?.cursor ?? Number.POSITIVE_INFINITY;
  }

  #advance(replay: Replay): void {
    const { delivery, runtime, live, sliceMs } = this.#options;
    const deadlineMs = runtime.monotonicMs() + allowedMs(runtime, sliceMs);
    if (replay.pending === null && replay !== this.#awaited) this.#begin(replay);
    const { pending } = replay;
    if (pending !== null) {
      if (!pending.complete) {
        this.#read(replay, pending, deadlineMs);
        if (!pending.complete) return;
        if (replay.cursor >= live.cursor && ++replay.arrivals > 1) this.#awaited = replay;
      }
      // Not the store's revision: many clients take the header for their position, and would skip the rest.
      if (!pending.round.deliver(delivery, replay.cursor - 1, replay.cursor, deadlineMs)) return;
      replay.pending = null;
    }
    if (replay.cursor >= live.cursor) this.#moveToLive(replay);
    else if (pending !== null && replay.members.size < pending.watchCount) this.#parkIfBlocked(replay);
  }

  /** Starts a round, unless the replay is empty or up to date. */
  #begin(replay: Replay): void {
    const { source, isShortOfMemory } = this.#options;
    replay.hasBegun = true;
    if (replay.cursor < source.compactRevision) this.#passCompaction(replay);
    if (replay.members.size === 0 || replay.cursor > source.revision) return;
    replay.pending = {
      round: new Round(source, isShortOfMemory() && !replay.hasQuickConsumer ? SMALL_ROUND_BYTES : undefined),
      watchCount: replay.members.size,
      slices: 0,
      unmatched: null,
      complete: false,
    };
  }

  /**
   * After a round that has lost watches. If no stream has room, the rest of the history would be read only to
   * park the watches one by one.
   */
  #parkIfBlocked({ members, cursor }: Replay): void {
    if (members.size < MIN_PARKED_TOGETHER) return;
    for (const { stream } of members) if (!stream.hasParked) return;
    for (const watch of members) {
      watch.next = Math.max(watch.next, cursor);
      this.#options.delivery.park(watch);
    }
  }

  /** Reads and matches the replay's next events. */
  #read(replay: Replay, pending: PendingRound, deadlineMs: number): void {
    const { source, runtime, delivery, sliceMs, sliceBytes, sliceEvents } = this.#options;
    const { round } = pending;
    if (replay.cursor < source.compactRevision && round.partial === null) {
      // Compaction overtook the replay. Deliver what was found; the next turn ends the affected watches.
      pending.complete = true;
      return;
    }
    const found = pending.unmatched === null ? this.#search(replay) : null;
    const maxBytes = Math.min(sliceBytes, round.maxEventBytes);
    const { batches, next } =
      pending.unmatched ?? found ?? source.readEvents(replay.cursor, maxBytes, replay.unfinished);
    let used = 0;
    // Whether the round is full depends on the previous records, so they are read before each revision.
    while (used < batches.length) {
      if (round.partial === null && (!round.prefetch(delivery, deadlineMs) || round.isFull)) break;
      round.match(batches[used]!, replay.matcher, sliceEvents);
      if (round.partial === null) used += 1;
      else if (delivery.monotonicMs() >= deadlineMs) break;
    }
    const cursor = round.partial === null ? (batches[used]?.revision ?? next) : round.partial.revision + 1;
    // The leap of a search says nothing about the other replays.
    if (found === null) this.#pace.addScanned(cursor - replay.cursor);
    replay.advanceTo(cursor);
    const goesOn = round.partial !== null || (used < batches.length && !round.isFull);
    // What a search has found beyond the cursor would lack the events of a watch that joins meanwhile.
    if (found !== null)
      pending.unmatched = round.partial && { batches: [round.partial], next: replay.cursor };
    else pending.unmatched = goesOn ? { batches: batches.slice(used), next } : null;
    if (pending.unmatched !== null) return;
    pending.slices += sliceMs > 0 ? allowedMs(runtime, sliceMs) / sliceMs : 1;
    pending.complete =
      round.isEmpty || round.isFull || pending.slices >= MAX_ROUND_SLICES || replay.cursor > source.revision;
  }

  /** The rest of the history of the replay's keys, if the index finds it sooner than a scan would. */
  #search(replay: Replay): Read | null {
    const { source } = this.#options;
    const { cursor, matcher, unfinished } = replay;
    if (cursor < replay.searchFrom || cursor <= source.compactRevision || unfinished.events.length > 0)
      return null;
    const next = source.revision + 1;
    const batches = source.readEventsOf(matcher.ranges(), cursor, Math.min(next - cursor, MAX_SEARCH_COST));
    // So the failed searches of a replay are few, however long the history is.
    if (batches === null) replay.searchFrom = (cursor + next) / 2;
    return batches && { batches, next };
  }

  /** Ends watches below the compact revision. A watch exactly at it is still served (sem-111). */
  #passCompaction(replay: Replay): void {
    const { compactRevision } = this.#options.source;
    for (const watch of replay.members) {
      if (watch.next < compactRevision) this.#options.onCompacted(watch);
    }
    replay.advanceTo(compactRevision);
  }

  /** Merges small replays that are not far ahead into this one. */
  #absorbNeighbours(replay: Replay): void {
    for (const other of this.#replays) {
      if (other === replay || !this.#serves(replay.cursor, other.cursor)) continue;
      // Otherwise a stream of newcomers could set a replay back for ever.
      const setback = other.hasBegun ? other.cursor - replay.cursor : 0;
      if (setback > NEARBY_REVISIONS || (other.hasSetBack && other.cursor > replay.cursor)) continue;
      // Or have it read a large revision again and again.
      if (other.unfinished.events.length > 0) continue;
      if (other.pending !== null || other.members.size > MOVES_PER_SLICE) continue;
      for (const watch of [...other.members]) {
        replay.hasSetBack ||= setback > 0 || other.hasSetBack;
        watch.next = Math.max(watch.next, other.cursor);
        other.remove(watch);
        replay.add(watch);
      }
    }
  }

  #moveToLive(replay: Replay): void {
    const { live } = this.#options;
    let moved = 0;
    for (const watch of replay.members) {
      if (moved === MOVES_PER_SLICE) return;
      moved += 1;
      watch.next = Math.max(watch.next, replay.cursor);
      replay.remove(watch);
      live.add(watch);
    }
  }

  #nextTurn(): Replay | null {
    this.#replays = this.#replays.filter((replay) => replay.members.size > 0);
    if (this.#last?.members.size === 0) this.#last = null;
    if (this.#last?.pending) return this.#last;
    while (true) {
      const replay = this.#turns.pop();
      if (replay === undefined) {
        if (this.#replays.length === 0) return null;
        // Sorted for `pop`, so the most advanced replay goes first.
        this.#turns = [...this.#replays].sort((one, other) => one.cursor - other.cursor);
        for (const each of this.#turns) if (each.members.size > 0) this.#absorbNeighbours(each);
      } else if (replay.members.size > 0) {
        this.#last = replay;
        return replay;
      }
    }
  }
}

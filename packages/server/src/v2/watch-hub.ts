/**
 * Delivers v2 events to those who wait for them.
 *
 * A watcher is a position in the replicated history, which is mirrored here. One rule (`matches`) holds for
 * past and live events. A watcher that does not read holds no events: it resumes from the history, or is
 * ended once the history has moved past it. It never skips an event.
 */

import { KeyMap } from '@quorate/mvcc';
import { type HistoryBounds, readBounds, readEvent } from '../apply/v2/history.ts';
import { INDEX_KEY, parentOf } from '../apply/v2/layout.ts';
import { isDeletion, type V2Event } from '../apply/v2/operations.ts';
import type { ServedMember } from '../member/views.ts';

export interface Watcher {
  readonly path: string;
  readonly recursive: boolean;
  /** The lowest index that it still wants. */
  next: number;
  isPaused: boolean;
  /** @returns false to get no more events until `WatchHub.resume` */
  deliver(event: V2Event): boolean;
  /** It has been removed: events that it needs are gone, or the server stops. */
  end(): void;
}

type EventSource = Pick<ServedMember, 'store' | 'ended' | 'onApplied' | 'onStoreReplaced'>;

/** Deeper directories are looked up by their ancestor at this level, so that a deep wait stays cheap. */
const INDEXED_LEVELS = 6;

export class WatchHub {
  /** Watchers that wait. */
  size = 0;
  /** Nodes that were seen to expire. */
  expireCount = 0;
  readonly #member: EventSource;
  readonly #watchers = new KeyMap<Set<Watcher>>();
  /** For each indexed directory, the sets in `#watchers` of the paths below it. */
  readonly #below = new KeyMap<Set<Set<Watcher>>>();
  readonly #events = new Map<number, V2Event | null>();
  #bounds: HistoryBounds;
  #isClosed = false;

  constructor(member: EventSource) {
    this.#member = member;
    this.#bounds = readBounds(member.store);
    member.onApplied(({ events }) => {
      // Every v2 change writes the index last.
      if (!INDEX_KEY.equals(events.at(-1)!.key)) return;
      // If nobody waits, events are read only to count the nodes that expire.
      this.#advance(this.size > 0 || events.some(({ type }) => type === 'delete'));
    });
    member.onStoreReplaced(() => this.#advance());
  }

  /** Delivers what the history has for `watcher` before it returns. */
  add(watcher: Watcher): void {
    if (this.#isClosed) {
      watcher.end();
      return;
    }
    this.#advance();
    (this.#watchers.get(watcher.path) ?? this.#addPath(watcher.path)).add(watcher);
    this.size++;
    this.resume(watcher);
  }

  remove(watcher: Watcher): void {
    const watchers = this.#watchers.get(watcher.path);
    if (!watchers?.delete(watcher)) return;
    this.size--;
    if (watchers.size === 0) this.#removePath(watcher.path, watchers);
  }

  #addPath(path: string): Set<Watcher> {
    const watchers = new Set<Watcher>();
    this.#watchers.set(path, watchers);
    for (let above = indexedPart(parentOf(path)); above !== ''; above = parentOf(above))
      this.#below.set(above, (this.#below.get(above) ?? new Set()).add(watchers));
    return watchers;
  }

  #removePath(path: string, watchers: Set<Watcher>): void {
    this.#watchers.delete(path);
    for (let above = indexedPart(parentOf(path)); above !== ''; above = parentOf(above)) {
      const below = this.#below.get(above)!;
      below.delete(watchers);
      if (below.size === 0) this.#below.delete(above);
    }
  }

  resume(watcher: Watcher): void {
    if (this.#member.ended || !this.#watchers.get(watcher.path)?.has(watcher)) return;
    this.#advance();
    if (watcher.next < this.#bounds.oldest) {
      this.#end(watcher);
      return;
    }
    watcher.isPaused = false;
    for (let index = watcher.next; index <= this.#bounds.index && !watcher.isPaused; index++) {
      const event = this.#eventAt(index);
      if (event !== null) offer(watcher, event, index);
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#endAll();
  }

  #advance(readsEvents = true): void {
    if (this.#member.ended) return;
    const seen = this.#bounds.index;
    const forgotten = this.#bounds.oldest;
    this.#bounds = readBounds(this.#member.store);
    const { oldest, index: newest } = this.#bounds;
    for (let index = forgotten; index < oldest && index <= seen; index++) this.#events.delete(index);
    // The index of a restored cluster begins anew if a v3 client deletes its key before the first v2 write.
    if (newest < seen) this.#events.clear();
    if (seen + 1 < oldest || newest < seen) this.#endAll();
    if (!readsEvents) return;
    for (let index = Math.max(seen + 1, oldest); index <= newest; index++) {
      const event = this.#eventAt(index);
      if (event === null) continue;
      if (event.action === 'expire') this.expireCount++;
      for (const watcher of this.#candidates(event)) offer(watcher, event, index);
    }
  }

  *#candidates({ action, node }: V2Event): Generator<Watcher> {
    if (node.dir && isDeletion(action))
      for (const watchers of this.#below.get(indexedPart(node.key)) ?? []) yield* watchers;
    for (let path = node.key; path !== ''; path = parentOf(path)) yield* this.#watchers.get(path) ?? [];
    yield* this.#watchers.get('') ?? [];
  }

  #eventAt(index: number): V2Event | null {
    if (!this.#events.has(index)) this.#events.set(index, readEvent(this.#member.store, index));
    return this.#events.get(index) ?? null;
  }

  #endAll(): void {
    for (const watchers of this.#watchers.values()) for (const watcher of watchers) this.#end(watcher);
  }

  #end(watcher: Watcher): void {
    this.remove(watcher);
    watcher.end();
  }
}

function indexedPart(path: string): string {
  return path.split('/', INDEXED_LEVELS + 1).join('/');
}

function offer(watcher: Watcher, event: V2Event, index: number): void {
  if (watcher.isPaused || index < watcher.next || !matches(watcher, event)) return;
  watcher.next = index + 1;
  watcher.isPaused = !watcher.deliver(event);
}

function matches({ path, recursive }: Watcher, { action, node }: V2Event): boolean {
  if (node.key === path) return true;
  if (node.key.startsWith(`${path}/`)) return recursive && !node.key.includes('/_', path.length);
  return node.dir === true && isDeletion(action) && path.startsWith(`${node.key}/`);
}

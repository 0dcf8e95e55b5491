/**
 * An in-memory list of a queue's keys in creation order, kept while the queue has waiters or observers.
 *
 *     name/a1 (12) ⇄ name/b7 (15) ⇄ name/c3 (19)
 *
 * It is read from the store once and then follows applied events, so finding a predecessor or the head needs
 * no scan.
 */

import { Buffer } from 'node:buffer';
import {
  type EventBatch,
  KeyMap,
  type KeyRecord,
  type RangeResult,
  ReadTooLargeError,
  StoreReplacedError,
} from '@quorate/mvcc';
import type { Reservation } from '@quorate/runtime';
import { keyText } from '../../apply/range.ts';
import { type Cancellable, DomainError } from '../../errors.ts';
import type { ServedMember } from '../../member/views.ts';
import { isInQueue, queueRangeEnd, SLASH } from './operations.ts';

interface Link {
  /** The key, one character per byte. */
  readonly name: string;
  readonly createRevision: number;
  older: Link | null;
  newer: Link | null;
}

/** A head as all observers of one change see it, so that it is read and encoded once. */
export interface HeadNews {
  readonly record: KeyRecord;
  /** The first observer that needs these fills them in. */
  response?: Uint8Array;
  identity?: Pick<KeyRecord, 'key' | 'modRevision'>;
}

/** Gets null if the queue is empty or has to be read again. */
type Observer = (news: HeadNews | null) => void;

type Ready = (error: Error | null) => void;

/** Building this many links takes a few milliseconds. */
const LINKS_PER_TURN = 2_000;
/** The memory of a link and its place in the map, without its key. */
const LINK_BYTES = 128;

export class QueueIndex implements Cancellable {
  readonly #member: ServedMember;
  readonly #memory: Reservation;
  readonly #prefix: Uint8Array;
  readonly #links = new KeyMap<Link>();
  #bytes = 0;
  readonly #observers = new Set<Observer>();
  /** Who waits for the deletion of each key. */
  readonly #sleepers = new KeyMap<Set<() => void>>();
  #oldest: Link | null = null;
  #newest: Link | null = null;
  #state: 'unread' | 'reading' | 'ready' = 'unread';
  /** Changes applied during the initial read. */
  #missed: (readonly [revision: number, KeyRecord])[] = [];
  #waiting: Ready[] = [];
  /** Incremented whenever a snapshot replaces the store. */
  #epoch = 0;
  users = 0;

  constructor(member: ServedMember, prefix: Uint8Array) {
    this.#member = member;
    // All who wait in the queue share its index, so no client owns it.
    this.#memory = member.memory.lock_keys.open('');
    this.#prefix = prefix;
  }

  /** Nobody needs it any more, so a read of the store may end early. */
  get cancelled(): boolean {
    return this.users === 0;
  }

  /** Calls back once the index matches the store, synchronously if it already does. */
  whenReady(ready: Ready): void {
    if (this.#state === 'ready') {
      ready(null);
      return;
    }
    this.#waiting.push(ready);
    if (this.#state === 'unread') this.#read();
  }

  /** The predecessor of a queue position; null if it has none or no longer exists. */
  ahead(key: Uint8Array, createRevision: number): { key: Uint8Array; createRevision: number } | null {
    const own = this.#links.get(keyText(key));
    if (own?.createRevision !== createRevision) return null;
    let older = own.older;
    // Keys created by the same txn do not wait for each other.
    while (older?.createRevision === createRevision) older = older.older;
    return older === null ? null : { key: keyOf(older), createRevision: older.createRevision };
  }

  /** The head's current record, or null if the queue is empty. Ties are broken by key. */
  head(): KeyRecord | null {
    let first = this.#oldest;
    if (first === null) return null;
    for (let { newer } = first; newer?.createRevision === first.createRevision; newer = newer.newer)
      if (newer.name < first.name) first = newer;
    return this.#member.store.get(keyOf(first));
  }

  /** Calls `changed` whenever the head may have changed. Returns a function that unsubscribes. */
  observe(changed: Observer): () => void {
    this.#observers.add(changed);
    return () => this.#observers.delete(changed);
  }

  /** Calls `wake` once, when one of the keys may have been deleted. Returns a function that unsubscribes. */
  onDeletion(keys: readonly Uint8Array[], wake: () => void): () => void {
    const names = keys.map((key) => keyText(key));
    const stop = (): void => {
      for (const name of names) {
        const sleepers = this.#sleepers.get(name);
        if (sleepers?.delete(once) && sleepers.size === 0) this.#sleepers.delete(name);
      }
    };
    const once = (): void => {
      stop();
      wake();
    };
    for (const name of names) this.#sleepers.set(name, (this.#sleepers.get(name) ?? new Set()).add(once));
    return stop;
  }

  notifyObservers(): void {
    if (this.#observers.size === 0) return;
    const record = this.#state === 'ready' ? this.head() : null;
    const news = record && { record };
    for (const changed of this.#observers) changed(news);
  }

  /** Records a change under the prefix and returns whether it affects the head. */
  onChange(record: KeyRecord, revision: number): boolean {
    if (record.tombstone) for (const wake of this.#sleepers.get(keyText(record.key)) ?? []) wake();
    if (this.#state === 'reading') this.#missed.push([revision, record]);
    if (this.#state !== 'ready') return false;
    const affectsHead = this.#applyChange(record);
    if (this.#memory.tryResize(this.#bytes)) return affectsHead;
    // Whoever needs it next reads it again, and fails if there is still no room.
    this.clear();
    this.#state = 'unread';
    return true;
  }

  /** Frees the links. */
  clear(): void {
    this.#links.clear();
    this.#oldest = null;
    this.#newest = null;
    this.#bytes = 0;
    this.#memory.release();
  }

  /** Discards the index after a snapshot install, which skips events. */
  invalidate(): void {
    this.#epoch += 1;
    for (const sleepers of [...this.#sleepers.values()]) for (const wake of sleepers) wake();
    this.clear();
    this.#missed = [];
    // A read in progress restarts by itself, and observers are already waiting for it.
    if (this.#state !== 'ready') return;
    this.#state = 'unread';
    this.notifyObservers();
  }

  #read(): void {
    this.#state = 'reading';
    const range = {
      key: this.#prefix,
      end: queueRangeEnd(this.#prefix),
      revision: 0,
      limit: 0,
      keysOnly: true,
      filter: (record: KeyRecord) => isInQueue(this.#prefix, record),
      maxBytes: this.#member.memory.lock_keys.maxBytes,
    };
    const onRead = (error: Error | null, result: RangeResult | null): void => {
      if (error instanceof StoreReplacedError) {
        this.invalidate();
        this.#read();
      } else if (error !== null) this.#finishRead(error);
      else {
        const inOrder = result!.records.toSorted((one, other) => one.createRevision - other.createRevision);
        this.#link(inOrder, 0, result!.revision, this.#epoch);
      }
    };
    this.#member.store.range(range, onRead, this);
  }

  /** Builds the list over several turns, since a client may name a prefix with a million keys. */
  #link(records: readonly KeyRecord[], from: number, revision: number, epoch: number): void {
    if (this.cancelled) {
      this.#finishRead(new DomainError('REQUEST_CANCELED'));
      return;
    }
    if (epoch !== this.#epoch) {
      this.#read();
      return;
    }
    const to = from + LINKS_PER_TURN;
    for (const record of records.slice(from, to)) this.#applyChange(record);
    if (!this.#memory.tryResize(this.#bytes)) {
      const { heldBytes, maxBytes } = this.#member.memory.lock_keys;
      this.#finishRead(new ReadTooLargeError(heldBytes + this.#bytes - this.#memory.bytes, maxBytes));
      return;
    }
    if (to < records.length) {
      this.#member.env.afterPoll(() => this.#link(records, to, revision, epoch));
      return;
    }
    for (const [changed, record] of this.#missed) if (changed > revision) this.#applyChange(record);
    this.#memory.resize(this.#bytes);
    this.#finishRead(null);
  }

  #finishRead(error: Error | null): void {
    if (error !== null) this.clear();
    this.#missed = [];
    this.#state = error === null ? 'ready' : 'unread';
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const ready of waiting) ready(error);
  }

  /** Returns whether the change affects the head. */
  #applyChange(record: KeyRecord): boolean {
    const { key, createRevision } = record;
    const isQueued = !record.tombstone && isInQueue(this.#prefix, record);
    const name = keyText(key);
    const known = this.#links.get(name);
    if (known === undefined && !isQueued) return false;
    const atHead = known?.createRevision === this.#oldest?.createRevision;
    if (known !== undefined) {
      if (isQueued && known.createRevision === createRevision) return atHead;
      this.#links.delete(name);
      this.#bytes -= LINK_BYTES + name.length;
      if (known.older !== null) known.older.newer = known.newer;
      else this.#oldest = known.newer;
      if (known.newer !== null) known.newer.older = known.older;
      else this.#newest = known.older;
    }
    if (!isQueued) return atHead;
    const link: Link = { name, createRevision, older: this.#newest, newer: null };
    if (this.#newest === null) this.#oldest = link;
    else this.#newest.newer = link;
    this.#newest = link;
    this.#links.set(name, link);
    this.#bytes += LINK_BYTES + name.length;
    return atHead;
  }
}

/** The indexes in use, by prefix, with reference counts. */
export class QueueIndexes {
  readonly #member: ServedMember;
  readonly #byPrefix = new KeyMap<QueueIndex>();
  /** The number of prefixes of each length, so that a key is looked up only at those lengths. */
  readonly #lengths = new Map<number, number>();

  constructor(member: ServedMember) {
    this.#member = member;
    member.onApplied((batch) => this.#onApplied(batch));
    member.onStoreReplaced(() => {
      for (const index of this.#byPrefix.values()) index.invalidate();
    });
  }

  get size(): number {
    return this.#byPrefix.size;
  }

  /** Each call must be paired with `release`. */
  use(prefix: Uint8Array): QueueIndex {
    const name = keyText(prefix);
    let index = this.#byPrefix.get(name);
    if (index === undefined) {
      index = new QueueIndex(this.#member, prefix);
      this.#byPrefix.set(name, index);
      this.#lengths.set(prefix.length, (this.#lengths.get(prefix.length) ?? 0) + 1);
    }
    index.users += 1;
    return index;
  }

  release(prefix: Uint8Array, index: QueueIndex): void {
    index.users -= 1;
    if (index.users > 0) return;
    index.clear();
    this.#byPrefix.delete(keyText(prefix));
    const left = this.#lengths.get(prefix.length)! - 1;
    if (left > 0) this.#lengths.set(prefix.length, left);
    else this.#lengths.delete(prefix.length);
  }

  /** Finds the head of a queue, from its index if there is one and otherwise by a scan. */
  head(
    prefix: Uint8Array,
    done: (error: Error | null, head: KeyRecord | null, revision: number) => void,
    caller?: Cancellable,
  ): void {
    const { store } = this.#member;
    if (this.#byPrefix.get(keyText(prefix)) !== undefined) {
      // An index without users would miss changes.
      const index = this.use(prefix);
      index.whenReady((error) => {
        const head = error === null ? index.head() : null;
        this.release(prefix, index);
        done(error, head, store.revision);
      });
      return;
    }
    const filter = (record: KeyRecord): boolean => isInQueue(prefix, record);
    const oldest = {
      key: prefix,
      end: queueRangeEnd(prefix),
      revision: 0,
      limit: 1,
      filter,
      rankBy: byCreation,
    };
    const onRead = (error: Error | null, result: RangeResult | null): void => {
      if (error instanceof StoreReplacedError) this.head(prefix, done, caller);
      else done(error, result?.records[0] ?? null, result?.revision ?? 0);
    };
    store.range(oldest, onRead, caller);
  }

  #onApplied({ events, revision }: EventBatch): void {
    if (this.#byPrefix.size === 0) return;
    const changed = new Set<QueueIndex>();
    for (const event of events) {
      event.peekKey((bytes, start, end) => {
        // Not a loop over the lengths, of which clients can make thousands.
        for (let length = 1; start + length <= end; length++) {
          if (bytes[start + length - 1] !== SLASH || !this.#lengths.has(length)) continue;
          const index = this.#byPrefix.get(keyText(bytes.subarray(start, start + length)));
          if (index?.onChange(event.record, revision)) changed.add(index);
        }
      });
    }
    // Notify only now, when the indexes match the store again.
    for (const index of changed) index.notifyObservers();
  }
}

const byCreation = ({ createRevision }: KeyRecord): number => createRevision;

function keyOf({ name }: Link): Uint8Array {
  // A waiter keeps its predecessor's key, which must not keep a slab of Node's pool.
  return new Uint8Array(Buffer.from(name, 'latin1'));
}

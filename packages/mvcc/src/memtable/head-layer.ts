/**
 * The memtable of heads: a layer of changes over an older layer or the index on disk.
 *
 * Fields are stored in typed arrays indexed by entry number, so a key costs about 100 bytes and no object.
 * Only dirty entries are flushed. `BASE_LIVE` records whether the key is live in the layer below, which gives
 * each entry's contribution to a range count.
 *
 *   clean ──set──> dirty ──freeze──> frozen ──settle──> clean
 *
 * A layer can take writes during its flush: a frozen entry that is set again keeps its frozen head aside.
 * Clean entries equal the layer below, and serve as a cache of it.
 */

import { compareBytes, grown } from '../bytes.ts';
import type { HeadEntry } from '../format/head-entry.ts';
import { HeadRows } from './head-rows.ts';
import { KeyArena, type KeyTarget, UNKNOWN } from './key-arena.ts';
import { LeaseEntries } from './lease-entries.ts';
import { SortedEntries } from './sorted-entries.ts';

const LIVE = 1;
const TOMBSTONE = 2;
const BASE_LIVE = 4;
const DIRTY = 8;
const RECREATED = 16;
const FROZEN = 32;
const FROZEN_LIVE = 64;

/** An entry in the rows, the hash index and the order. */
const ENTRY_BYTES = 88;
/** Caps preallocation, since the expected count is only an estimate. */
const MAX_RESERVED = 1 << 14;

export class HeadLayer {
  readonly #keys = new KeyArena();
  #order = this.#emptyOrder();
  /** The frozen heads of the entries that were set after `freeze`. */
  readonly #overwritten = new Map<number, HeadEntry>();
  /** Lists at least the entries that are not clean. */
  readonly #leases = new LeaseEntries(this.#keys);
  #dirtyCount = 0;
  #isFlushing = false;
  /** True from `beginLoad` until something needs the order. */
  #isUnsorted = false;
  #flags = new Uint8Array(256);
  readonly #rows = new HeadRows(256);

  /** Keys that were set since the last `freeze`. */
  get dirtyCount(): number {
    return this.#dirtyCount;
  }

  /** Whether it is only a cache of the layer below, which scans and counts can do without. */
  get isClean(): boolean {
    return this.#dirtyCount === 0 && !this.#isFlushing;
  }

  get count(): number {
    return this.#keys.count;
  }

  get bytes(): number {
    return ENTRY_BYTES * this.capacity + this.keyBytes;
  }

  get keyBytes(): number {
    return this.#keys.bytes;
  }

  get capacity(): number {
    return this.#flags.length;
  }

  /** Empties the layer and keeps its arrays. */
  clear(): void {
    this.#keys.clear();
    this.#isUnsorted = false;
    this.#order = this.#emptyOrder();
    this.#leases.clear();
    this.#dirtyCount = 0;
  }

  /** @returns the entry of `key`, or -1 */
  find(key: Uint8Array): number {
    const entry = this.#keys.find(key);
    if (entry !== UNKNOWN) return entry;
    return this.#sorted().find(key);
  }

  /** Preallocates `count` entries, to avoid the pauses of repeated growth. */
  reserve(count: number): void {
    this.#keys.reserve(count);
    if (count > this.#flags.length) this.#grow(2 ** Math.ceil(Math.log2(count)));
  }

  /**
   * Prepares an empty layer for about `expected` entries. They are sorted later, all at once, because a
   * bulk load, a start and its first gets and puts need only the hash index.
   */
  beginLoad(expected: number): void {
    this.reserve(Math.min(expected, MAX_RESERVED));
    this.#isUnsorted = true;
  }

  #sorted(): SortedEntries {
    if (!this.#isUnsorted) return this.#order;
    // Anew, because an earlier read may have run out of memory halfway through.
    this.#order = this.#emptyOrder();
    for (let entry = 0; entry < this.count; entry++) this.#order.insert(entry, this.key(entry));
    this.#order.recount();
    this.#isUnsorted = false;
    return this.#order;
  }

  #emptyOrder(): SortedEntries {
    return new SortedEntries(this.#keys, (entry) => this.#delta(entry));
  }

  /** After `beginLoad`, finds or adds the key in `source[start, end)`. The caller must `set` the entry. */
  loadEntry(source: Uint8Array, start: number, end: number, liveBelow: boolean): number {
    const { count } = this.#keys;
    const entry = this.#isUnsorted ? this.#keys.findOrAdd(source, start, end) : UNKNOWN;
    if (entry === UNKNOWN) {
      // Too many hash collisions: fall back to binary search.
      const key = source.slice(start, end);
      const known = this.find(key);
      return known === -1 ? this.addOver(key, liveBelow) : known;
    }
    if (entry === count) {
      this.#clear(entry);
      if (liveBelow) this.#flags[entry]! |= BASE_LIVE;
    }
    return entry;
  }

  /** Adds a clean entry that copies `below`, the key's head in the layer below, if any. */
  add(key: Uint8Array, below: HeadEntry | null): number {
    const entry = this.#keys.add(key);
    this.#clear(entry);
    if (below !== null) this.#store(entry, below);
    if (this.live(entry)) this.#flags[entry]! |= BASE_LIVE;
    if (!this.#isUnsorted) this.#order.insert(entry, key);
    return entry;
  }

  #clear(entry: number): void {
    if (entry === this.#flags.length) this.#grow(this.#flags.length * 2);
    this.#flags[entry] = 0;
  }

  /** Adds an entry knowing only whether the key is live below. The caller must `set` it. */
  addOver(key: Uint8Array, liveBelow: boolean): number {
    const entry = this.add(key, null);
    if (liveBelow) this.#flags[entry]! |= BASE_LIVE;
    // Until `set`, the empty entry hides a live key and counts as -1.
    if (liveBelow) this.#noteDelta(entry, 0);
    return entry;
  }

  /** Makes `head` the newest record of the entry's key. */
  set(entry: number, head: HeadEntry): void {
    const before = this.#delta(entry);
    if (!(this.#flags[entry]! & DIRTY)) {
      this.#dirtyCount++;
      if (this.#flags[entry]! & FROZEN) this.#overwritten.set(entry, this.head(entry)!);
    }
    this.#store(entry, head);
    this.#flags[entry]! |= DIRTY;
    this.#noteDelta(entry, before);
    if (head.lease !== 0n) this.#leases.add(head.lease, entry);
  }

  /** Restores an entry when a transaction aborts. A null `head` means the key has no record. */
  reset(entry: number, head: HeadEntry | null, dirty: boolean): void {
    const before = this.#delta(entry);
    if (this.#flags[entry]! & DIRTY) this.#dirtyCount--;
    if (dirty) this.#dirtyCount++;
    if (head === null) this.#flags[entry]! &= BASE_LIVE;
    else this.#store(entry, head);
    this.#flags[entry] = (this.#flags[entry]! & ~DIRTY) | (dirty ? DIRTY : 0);
    this.#noteDelta(entry, before);
    if (head !== null && head.lease !== 0n) this.#leases.restore(head.lease, entry);
  }

  /** Begins a flush of the dirty entries. Returns how many of all entries are live. */
  freeze(): number {
    let live = 0;
    for (let entry = 0; entry < this.count; entry++) {
      const flags = this.#flags[entry]!;
      if (flags & LIVE) live++;
      if (flags & DIRTY) this.#flags[entry] = (flags & ~DIRTY) | FROZEN | (flags & LIVE ? FROZEN_LIVE : 0);
    }
    this.#dirtyCount = 0;
    this.#isFlushing = true;
    return live;
  }

  /**
   * Visits up to `max` of the heads that the running flush has to write, in order and from key `low` on.
   * @returns the key of the next one, or null
   */
  scanFrozen(
    low: Uint8Array,
    max: number,
    visit: (entry: number, head: HeadEntry) => void,
  ): Uint8Array | null {
    const entries = this.#sorted().select(low, Math.min(max, this.count) + 1, this.#flags, FROZEN);
    const count = Math.min(max, entries.length);
    for (let i = 0; i < count; i++) {
      const entry = entries[i]!;
      visit(entry, this.dirty(entry) ? this.#overwritten.get(entry)! : this.head(entry)!);
    }
    return count < entries.length ? this.key(entries[count]!) : null;
  }

  /** Ends the flush: the frozen heads are now in the layer below. */
  settle(): void {
    this.#isFlushing = false;
    this.#overwritten.clear();
    this.#leases.clear();
    let deltasChanged = false;
    for (let entry = 0; entry < this.count; entry++) {
      const flags = this.#flags[entry]!;
      if (flags & DIRTY && this.lease(entry) !== 0n) this.#leases.add(this.lease(entry), entry);
      if (!(flags & FROZEN)) continue;
      const base = flags & FROZEN_LIVE ? BASE_LIVE : 0;
      deltasChanged ||= base !== (flags & BASE_LIVE);
      this.#flags[entry] = (flags & ~(FROZEN | FROZEN_LIVE | BASE_LIVE)) | base;
    }
    if (deltasChanged) this.#sorted().recount();
  }

  clean(entry: number): boolean {
    return (this.#flags[entry]! & (DIRTY | FROZEN)) === 0;
  }

  /** Whether a scan would differ without the entry. @param deleted whether it includes deleted keys */
  affectsScan(entry: number, deleted: boolean): boolean {
    return !this.clean(entry) && (deleted || (this.#flags[entry]! & (LIVE | BASE_LIVE)) !== 0);
  }

  /** Whether this layer has a newer head of `key` than the layer below. */
  overrides(key: Uint8Array): boolean {
    const entry = this.isClean ? -1 : this.find(key);
    return entry !== -1 && !this.clean(entry);
  }

  liveBelow(entry: number): boolean {
    return (this.#flags[entry]! & BASE_LIVE) !== 0;
  }

  live(entry: number): boolean {
    return (this.#flags[entry]! & LIVE) !== 0;
  }

  dirty(entry: number): boolean {
    return (this.#flags[entry]! & DIRTY) !== 0;
  }

  lease(entry: number): bigint {
    return this.live(entry) ? this.#rows.lease(entry) : 0n;
  }

  key(entry: number): Uint8Array {
    return this.#keys.key(entry);
  }

  /** Like `key`, without making a view. See `KeyArena.copyTo`. */
  copyKeyTo(entry: number, target: KeyTarget, previous: number): void {
    this.#keys.copyTo(entry, target, previous);
  }

  /** @returns null when the key has no record at all */
  head(entry: number): HeadEntry | null {
    const flags = this.#flags[entry]!;
    if (!(flags & (LIVE | TOMBSTONE))) return null;
    return this.#rows.read(entry, (flags & TOMBSTONE) !== 0, (flags & RECREATED) !== 0);
  }

  /** See `SortedEntries.from`. */
  entriesFrom(low: Uint8Array): Generator<Int32Array, undefined> {
    return this.#sorted().from(low);
  }

  /** Whether it has an entry in `[low, high)`. */
  hasKeyBetween(low: Uint8Array, high: Uint8Array | null): boolean {
    const first = this.entriesFrom(low).next().value?.[0];
    return first !== undefined && (high === null || compareBytes(this.key(first), high) < 0);
  }

  /** Bounds around `key` that span about 100 keys of this layer, or 400 if wide. Null means unbounded. */
  around(key: Uint8Array, isWide = false): { low: Uint8Array | null; high: Uint8Array | null } {
    const { low, high } = this.#sorted().around(key, isWide);
    return { low: low === null ? null : this.key(low), high: high === null ? null : this.key(high) };
  }

  /** See `SortedEntries.lastFence`. */
  lastFence(holds: (key: Uint8Array) => boolean): Uint8Array {
    return this.#sorted().lastFence(holds);
  }

  /** What this layer adds to the number of live keys in `[low, high)`. */
  deltaBetween(low: Uint8Array, high: Uint8Array | null): number {
    return this.isClean ? 0 : this.#sorted().deltaBetween(low, high);
  }

  /** Visits the keys from `low` on that have `lease` and are not clean, until `visit` returns false. */
  scanLease(lease: bigint, low: Uint8Array, visit: (key: Uint8Array) => boolean): void {
    this.#leases.scan(
      lease,
      low,
      (entry) => !this.clean(entry) && this.lease(entry) === lease,
      (entry) => visit(this.key(entry)),
    );
  }

  /** What the entry adds to the number of live keys. */
  #delta(entry: number): number {
    const flags = this.#flags[entry]!;
    return ((flags & LIVE) !== 0 ? 1 : 0) - ((flags & BASE_LIVE) !== 0 ? 1 : 0);
  }

  #noteDelta(entry: number, before: number): void {
    const change = this.#delta(entry) - before;
    if (change === 0 || this.#isUnsorted) return;
    this.#order.changeDelta(entry, change);
  }

  #store(entry: number, head: HeadEntry): void {
    const kept = this.#flags[entry]! & ~(LIVE | TOMBSTONE | RECREATED);
    this.#flags[entry] = kept | (head.tombstone ? TOMBSTONE : LIVE) | (head.recreated ? RECREATED : 0);
    this.#rows.write(entry, head);
  }

  #grow(capacity: number): void {
    this.#flags = grown(this.#flags, capacity);
    this.#rows.grow(capacity);
  }
}

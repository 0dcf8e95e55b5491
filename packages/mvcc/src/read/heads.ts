/**
 * Looks up heads by key, in these layers and then in the index:
 *
 *   active   receives writes, and stays in place through flushes while it is a useful cache
 *   sealed   was retired, and is being flushed
 *   recent   was flushed last, and is kept as a cache until the next seal reuses its memory
 */
import { assert } from '../assert.ts';
import type { BackendReader } from '../backend/backend.ts';
import { compareBytes, concat, copyBytes, EMPTY, isEmptyRange, latin1 } from '../bytes.ts';
import { type HeadEntry, readHeadEntry } from '../format/head-entry.ts';
import { leasePrefix } from '../format/tables.ts';
import type { Entry } from '../lsm/block.ts';
import { mergeTrees } from '../lsm/merge.ts';
import { LsmTree } from '../lsm/tree.ts';
import { HeadLayer } from '../memtable/head-layer.ts';
import { retain, retainCopy } from '../records/retain.ts';
import { prefixEnd } from '../rows/key-codec.ts';
import { type Manifest, readManifest } from '../rows/state.ts';
import { LayerSource, layerCursor } from './layer-source.ts';

/** A key with its newest record, as a scan gives it. */
export interface HeadItem {
  readonly key: Uint8Array;
  readonly head: HeadEntry;
}

/** The `deletedAfter` of a walk that wants no deleted key. */
export const LIVE_ONLY = Number.POSITIVE_INFINITY;

/** Longer keys count as several towards the size of the cache. */
const CACHED_KEY_BYTES = 100;
/** Deleted keys that one walk passes before it lets the caller yield. */
const MAX_SKIPPED = 2_048;
/** After so many of them in a row, searching for the next live key is cheaper than stepping on. */
const MIN_GAP_KEYS = 1_024;
/** A stretch of a lease's former keys is remembered in steps of this many. */
const LEASE_GAP_KEYS = 16;

export class Heads {
  reader: BackendReader;
  active = new HeadLayer();
  sealed: HeadLayer | null = null;
  #recent: HeadLayer | null = null;
  readonly #live = new LsmTree();
  readonly #deleted = new LsmTree();
  readonly #leased = new LsmTree();
  /**
   * Stretches of `#leased` whose keys are all removed or overridden, from an early key to a late one. The
   * permission check of each put with a lease reads its first keys, and would pass all that a queue has lost.
   */
  readonly #leaseGaps = new Map<string, Uint8Array>();
  readonly #cursors = { active: layerCursor(), sealed: layerCursor() };
  readonly #cacheBytes: number;

  constructor(reader: BackendReader, cacheBytes: number) {
    this.reader = reader;
    this.#cacheBytes = cacheBytes;
    this.adopt(readManifest(reader));
  }

  /** Switches to the runs of a committed manifest. */
  adopt({ trees }: Manifest): void {
    this.reader.refresh();
    this.#deleted.adopt(this.reader, trees.deleted);
    this.#leased.adopt(this.reader, trees.leased);
    // Last: after a failure the frozen heads stay, and would be counted in their new run too.
    this.#live.adopt(this.reader, trees.live);
    this.#leaseGaps.clear();
    this.#live.cache(this.#cacheBytes);
  }

  /**
   * Freezes the dirty heads and returns their layer.
   * @param cacheEntries the most entries with which the layer may stay active
   */
  beginFlush(cacheEntries: number): HeadLayer {
    assert(this.sealed === null, 'one layer of heads is flushed at a time');
    const layer = this.active;
    const { count, dirtyCount, keyBytes } = layer;
    const live = layer.freeze();
    const fits = count <= cacheEntries && keyBytes <= CACHED_KEY_BYTES * cacheEntries;
    // In a larger store, the layer is worth keeping only while the same keys are written again.
    const isHot = 3 * dirtyCount >= 2 * count || this.count(EMPTY, null) <= cacheEntries;
    // Scans have to step over deleted keys.
    if (!fits || !isHot || 2 * live < count) this.#seal();
    return layer;
  }

  #seal(): void {
    this.sealed = this.active;
    const spare = this.#recent;
    this.#recent = null;
    this.active =
      spare !== null && spare.capacity <= 4 * Math.max(this.sealed.count, 64) ? spare : new HeadLayer();
    this.active.clear();
    // Expect the new layer to grow to a similar size.
    this.active.reserve(this.sealed.count);
  }

  /** Starts an empty active layer. The former one has no changes, and stays as a cache. */
  retireActive(): void {
    assert(this.sealed === null && this.active.dirtyCount === 0, 'all heads are flushed');
    this.#recent = this.active;
    this.active = new HeadLayer();
  }

  /** The frozen heads are in the adopted runs. */
  endFlush(): void {
    (this.sealed ?? this.active).settle();
    this.#recent = this.sealed ?? this.#recent;
    this.sealed = null;
  }

  /** Approximate memory of the layers and of what is loaded of the runs. */
  get bytes(): number {
    const parts = [
      this.active,
      this.sealed,
      this.#recent,
      ...this.#live.runs,
      ...this.#deleted.runs,
      ...this.#leased.runs,
    ];
    return parts.reduce((sum, part) => sum + (part?.bytes ?? 0), 0);
  }

  /** Drops the caches. Neither a flush nor a transaction may be running. */
  releaseMemory(): void {
    if (this.active.dirtyCount === 0) this.active = new HeadLayer();
    this.#recent = null;
    this.#live.cache(0);
    this.#live.cache(this.#cacheBytes);
  }

  /** Newest record of `key`, tombstones too; null when it has none. */
  lookup(key: Uint8Array): HeadEntry | null {
    const entry = this.active.find(key);
    return entry !== -1 ? this.active.head(entry) : this.#below(key);
  }

  /**
   * Finds or creates the key's entry in the active layer.
   * @param head saves a lookup
   */
  touch(key: Uint8Array, head?: HeadEntry): number {
    const entry = this.active.find(key);
    return entry !== -1 ? entry : this.active.add(key, head ?? this.#below(key));
  }

  #below(key: Uint8Array): HeadEntry | null {
    const layer = this.sealed ?? this.#recent;
    const entry = layer?.find(key) ?? -1;
    if (entry !== -1) return layer!.head(entry);
    const stored = this.#live.get(this.reader, key) ?? this.#deleted.get(this.reader, key);
    return stored === null ? null : readHeadEntry(stored.bytes, stored.valueStart);
  }

  /** Number of live keys in `[low, high)`. Each layer and run knows what it adds to those below it. */
  count(low: Uint8Array, high: Uint8Array | null): number {
    if (isEmptyRange(low, high)) return 0;
    const unflushed = this.active.deltaBetween(low, high) + (this.sealed?.deltaBetween(low, high) ?? 0);
    return this.#live.count(this.reader, low, high) + unflushed;
  }

  /**
   * Visits the heads in `[low, high)`. It stops at one that `visit` refuses, or after many deleted keys.
   * @param deletedAfter the keys that were deleted after this revision are visited too
   * @param visit must not write or start another walk. The entry lends the key during the call.
   * @returns the key to resume from, or null at the end of the range
   */
  walk(
    low: Uint8Array,
    high: Uint8Array | null,
    deletedAfter: number,
    visit: (head: HeadEntry, entry: Entry) => boolean,
  ): Uint8Array | null {
    const deleted = deletedAfter !== LIVE_ONLY;
    const trees = [
      this.active.isClean ? [] : [new LayerSource(this.active, this.#cursors.active, deleted)],
      this.sealed === null ? [] : [new LayerSource(this.sealed, this.#cursors.sealed, deleted)],
      this.#live.runs,
      deleted ? this.#deleted.runs.filter(({ info }) => info.maxRevision! > deletedAfter) : [],
    ];
    let next: Uint8Array | null = null;
    let skipped = 0;
    let gapKeys = 0;
    mergeTrees(this.reader, trees, low, high, (entry) => {
      const head = entry.present ? readHeadEntry(entry.bytes, entry.valueStart) : null;
      const isSkipped = head === null || (head.tombstone && head.main <= deletedAfter);
      gapKeys = isSkipped && !deleted ? gapKeys + 1 : 0;
      if (isSkipped ? ++skipped <= MAX_SKIPPED && gapKeys < MIN_GAP_KEYS : visit(head, entry)) return true;
      next = retainCopy(entry.borrowKey());
      return false;
    });
    return gapKeys < MIN_GAP_KEYS ? next : this.#skipGap(next!, high);
  }

  /**
   * Finds a key shortly before the first live one in `[low, high)`, or null if there is none. Deleted keys
   * stay in the oldest run until all runs are merged, and a queue's reader would pass them each time.
   */
  #skipGap(low: Uint8Array, high: Uint8Array | null): Uint8Array | null {
    if (this.count(low, high) === 0) return null;
    return this.#search(low, high, (key) => this.count(low, key) === 0);
  }

  /** Finds a key shortly before the last `keys` live ones of `[low, high)`. */
  beforeLast(low: Uint8Array, high: Uint8Array | null, keys: number): Uint8Array {
    return this.#search(low, high, (key) => this.count(key, high) >= keys);
  }

  /**
   * The last fence of any run or layer in `[low, high)` for which `holds` is true, or else `low`. It must be
   * true up to some key, and false from there on.
   */
  #search(low: Uint8Array, high: Uint8Array | null, holds: (key: Uint8Array) => boolean): Uint8Array {
    let start = low;
    let beyond = high;
    const narrow = (key: Uint8Array): boolean => {
      if (compareBytes(key, start) <= 0) return true;
      if (beyond !== null && compareBytes(key, beyond) >= 0) return false;
      const isEarly = holds(key);
      if (isEarly) start = key;
      else beyond = key;
      return isEarly;
    };
    for (const source of [...this.#live.runs.toReversed(), this.sealed, this.active])
      if (source !== null) narrow(source.lastFence(narrow));
    return retainCopy(start);
  }

  /** The total length of the live keys in `[low, high)`. */
  keyBytes(low: Uint8Array, high: Uint8Array | null): number {
    let bytes = 0;
    for (let at = isEmptyRange(low, high) ? null : low; at !== null;) {
      at = this.walk(at, high, LIVE_ONLY, (_, { keyLength }) => {
        bytes += keyLength;
        return true;
      });
    }
    return bytes;
  }

  /** See `Store.keyBytesBound`. A key is in a run, in a layer, or in several. */
  keyBytesBound(keyCount: number): number {
    if (keyCount === 0) return 0;
    const longest = this.#live.runs.map(({ info }) => info.maxKeyBytes);
    return keyCount * Math.max(0, ...longest) + this.active.keyBytes + (this.sealed?.keyBytes ?? 0);
  }

  /** Collects up to `max` heads of a `walk`, with their keys. */
  scan(low: Uint8Array, high: Uint8Array | null, deletedAfter: number, max: number): HeadScan {
    const items: HeadItem[] = [];
    const next = this.walk(low, high, deletedAfter, (head, entry) => {
      if (items.length === max) return false;
      items.push({ key: retainCopy(entry.borrowKey()), head });
      return true;
    });
    return { items, next };
  }

  /**
   * Bounds around `key` that span a few hundred keys, found without disk access. Null means unbounded.
   * @param isWide as far apart as the layer's leaves and the runs' blocks allow
   */
  around(key: Uint8Array, isWide = false): { low: Uint8Array | null; high: Uint8Array | null } {
    const { active, sealed } = this;
    let { low, high } = (sealed !== null && sealed.count > active.count ? sealed : active).around(
      key,
      isWide,
    );
    for (const run of this.#live.runs) {
      const block = run.around(key);
      if (block.low !== null && (low === null || compareBytes(low, block.low) < 0)) low = block.low;
      if (block.high !== null && (high === null || compareBytes(block.high, high) < 0)) high = block.high;
    }
    return { low, high };
  }

  /** See `Store.leaseKeys`. */
  leaseKeys(lease: bigint, low: Uint8Array = EMPTY, limit = Number.POSITIVE_INFINITY): Uint8Array[] {
    let keys: Uint8Array[] = [];
    const newer: HeadLayer[] = [];
    for (const layer of [this.active, this.sealed, 'runs'] as const) {
      if (layer === null) continue;
      const found: Uint8Array[] = [];
      const last = keys.length < limit ? null : keys.at(-1)!;
      const visit = (key: Uint8Array): boolean => {
        if (last !== null && compareBytes(key, last) >= 0) return false;
        return newer.some((above) => above.overrides(key)) || found.push(key) < limit;
      };
      if (layer !== 'runs') {
        layer.scanLease(lease, low, visit);
        newer.push(layer);
      } else this.#scanStoredLease(lease, low, last, (key) => found.push(key) < limit);
      if (found.length > 0) keys = mergeKeys(found, keys).slice(0, limit);
    }
    return keys;
  }

  /**
   * Visits the lease's keys in the runs, except those that a layer overrides, from `low` to before `high`.
   */
  #scanStoredLease(
    lease: bigint,
    low: Uint8Array,
    high: Uint8Array | null,
    visit: (key: Uint8Array) => boolean,
  ): void {
    const prefix = leasePrefix(lease);
    const end = high === null ? prefixEnd(prefix) : concat(prefix, high);
    let next: Uint8Array | undefined = concat(prefix, low);
    let gapKeys = 0;
    let gap = '';
    const visitEntry = (entry: Entry): boolean => {
      const key = entry.present ? retain(entry.borrowKey(), prefix.length, entry.keyLength, null) : null;
      if (key !== null && !this.active.overrides(key) && !this.sealed?.overrides(key)) {
        gapKeys = 0;
        return visit(key);
      }
      if (++gapKeys === LEASE_GAP_KEYS) {
        gap = latin1(entry.borrowKey());
        next = this.#leaseGaps.get(gap);
      } else if (gapKeys % LEASE_GAP_KEYS === 0) this.#leaseGaps.set(gap, copyBytes(entry.borrowKey()));
      return next === undefined;
    };
    while (next !== undefined) {
      const start = next;
      next = undefined;
      mergeTrees(this.reader, [this.#leased.runs], start, end, visitEntry);
    }
  }

  /** Call when changes leave the active layer without a flush, which gives leases their former keys back. */
  reverted(): void {
    this.#leaseGaps.clear();
  }
}

/** Merges two sorted lists. */
function mergeKeys(one: readonly Uint8Array[], other: readonly Uint8Array[]): Uint8Array[] {
  const merged: Uint8Array[] = [];
  let at = 0;
  for (const key of other) {
    while (at < one.length && compareBytes(one[at]!, key) < 0) merged.push(one[at++]!);
    merged.push(key);
  }
  return merged.concat(one.slice(at));
}

export interface HeadScan {
  readonly items: readonly HeadItem[];
  /** The key to resume from, or null at the end of the range. */
  readonly next: Uint8Array | null;
}

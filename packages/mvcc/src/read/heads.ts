/**
 * Looks up heads by key, in these layers and then in the index:
 *
 *   active   receives writes, and stays in place through flushes while it is a useful cache
 *   sealed   was retired, and is being flushed
 *   recent   was flushed last, and is kept as a cache until the next seal reuses its memory
 */
import { assert } from '../assert.ts';
import type { BackendReader } from '../backend/backend.ts';
import { compareBytes, EMPTY, equalBytes, isEmptyRange } from '../bytes.ts';
import { type HeadEntry, readHeadEntry } from '../format/head-entry.ts';
import { prefixEnd } from '../format/key-codec.ts';
import { type Manifest, readManifest } from '../format/state.ts';
import { leasePrefix } from '../format/tables.ts';
import { LsmTree, scanRuns } from '../lsm/tree.ts';
import { HeadLayer } from '../memtable/head-layer.ts';

/** A key with its newest record, as a scan gives it. */
export interface HeadItem {
  readonly key: Uint8Array;
  readonly head: HeadEntry;
}

/** Longer keys count as several towards the size of the cache. */
const CACHED_KEY_BYTES = 100;
/** Deletion markers or clean entries that one scan passes before it lets the caller yield. */
const MAX_SKIPPED = 2_048;

export class Heads {
  reader: BackendReader;
  active = new HeadLayer();
  sealed: HeadLayer | null = null;
  #recent: HeadLayer | null = null;
  readonly #live = new LsmTree();
  readonly #deleted = new LsmTree();
  readonly #leased = new LsmTree();
  readonly #cacheBytes: number;

  constructor(reader: BackendReader, cacheBytes: number) {
    this.reader = reader;
    this.#cacheBytes = cacheBytes;
    this.adopt(readManifest(reader));
  }

  /** Switches to the runs of a committed manifest. */
  adopt({ trees }: Manifest): void {
    this.reader.refresh();
    this.#live.adopt(this.reader, trees.live);
    this.#deleted.adopt(this.reader, trees.deleted);
    this.#leased.adopt(this.reader, trees.leased);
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

  /** Finds or creates the key's entry in the active layer. Passing its `head`, if known, saves a lookup. */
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
   * Returns the first heads in `[low, high)`.
   * @param deleted include deleted keys
   * @param max maximum keys to read from each layer and tree
   */
  scan(low: Uint8Array, high: Uint8Array | null, deleted: boolean, max: number): HeadScan {
    const live = this.#treeSource(this.#live, low, high, max);
    const until = live.next ?? high;
    const sources: HeadScan[] = [
      this.#layerSource(this.active, low, until, max),
      ...(this.sealed === null ? [] : [this.#layerSource(this.sealed, low, until, max)]),
      live,
      ...(deleted ? [this.#treeSource(this.#deleted, low, until, max)] : []),
    ];
    // The merged result is complete only up to the earliest point where a source stopped.
    let next: Uint8Array | null = null;
    for (const { next: end } of sources)
      if (end !== null && (next === null || compareBytes(end, next) < 0)) next = end;
    return { items: merge(sources, next, deleted), next };
  }

  /** Bounds around `key` that span a few hundred keys, found without disk access. Null means unbounded. */
  around(key: Uint8Array): { low: Uint8Array | null; high: Uint8Array | null } {
    const { active, sealed } = this;
    let { low, high } = (sealed !== null && sealed.count > active.count ? sealed : active).around(key);
    for (const run of this.#live.runs) {
      const block = run.around(key);
      if (block.low !== null && (low === null || compareBytes(low, block.low) < 0)) low = block.low;
      if (block.high !== null && (high === null || compareBytes(block.high, high) < 0)) high = block.high;
    }
    return { low, high };
  }

  /** Keys that have `lease`, in order. */
  leaseKeys(lease: bigint): Uint8Array[] {
    const keys: Uint8Array[] = [];
    const prefix = leasePrefix(lease);
    scanRuns(this.reader, this.#leased.runs, prefix, prefixEnd(prefix), (entry) => {
      if (entry.present) keys.push(entry.key.slice(prefix.length, entry.keyLength));
      return true;
    });
    const attached = keys.filter((key) => !this.active.overrides(key) && !this.sealed?.overrides(key));
    this.sealed?.entriesOfLease(lease, (entry) => {
      const key = this.sealed!.key(entry);
      if (!this.active.overrides(key)) attached.push(key);
    });
    this.active.entriesOfLease(lease, (entry) => attached.push(this.active.key(entry)));
    return attached.sort(compareBytes);
  }

  #layerSource(layer: HeadLayer, low: Uint8Array, high: Uint8Array | null, max: number): HeadScan {
    const items: HeadItem[] = [];
    let end: Uint8Array | null = null;
    let skipped = 0;
    layer.scan(low, (entry) => {
      if (high !== null && layer.compare(entry, high) >= 0) return false;
      if (items.length >= max || skipped >= MAX_SKIPPED) {
        end = layer.key(entry);
        return false;
      }
      if (layer.clean(entry)) skipped++;
      else items.push({ key: layer.key(entry), head: layer.head(entry)! });
      return true;
    });
    return { items, next: end };
  }

  #treeSource(tree: LsmTree, low: Uint8Array, high: Uint8Array | null, max: number): HeadScan {
    const items: HeadItem[] = [];
    let end: Uint8Array | null = null;
    let skipped = 0;
    scanRuns(this.reader, tree.runs, low, high, (entry) => {
      if (items.length >= max || skipped >= MAX_SKIPPED) {
        end = entry.copyKey();
        return false;
      }
      if (entry.present)
        items.push({ key: entry.copyKey(), head: readHeadEntry(entry.bytes, entry.valueStart) });
      else skipped++;
      return true;
    });
    return { items, next: end };
  }
}

export interface HeadScan {
  readonly items: readonly HeadItem[];
  /** The key to resume from, or null at the end of the range. */
  readonly next: Uint8Array | null;
}

/** One item per key below `end`; an earlier source hides a later one. */
function merge(sources: readonly HeadScan[], end: Uint8Array | null, deleted: boolean): HeadItem[] {
  const items = sources.reduce<readonly HeadItem[]>((newer, older) => overlay(newer, older.items), []);
  const count = end === null ? items.length : lowerBound(items, 0, end);
  return items.filter(({ head }, at) => at < count && (deleted || !head.tombstone));
}

function overlay(newer: readonly HeadItem[], older: readonly HeadItem[]): readonly HeadItem[] {
  if (newer.length === 0) return older;
  if (older.length === 0) return newer;
  const merged: HeadItem[] = [];
  let at = 0;
  for (const item of newer) {
    for (const end = lowerBound(older, at, item.key); at < end; at++) merged.push(older[at]!);
    if (at < older.length && equalBytes(older[at]!.key, item.key)) at++;
    merged.push(item);
  }
  while (at < older.length) merged.push(older[at++]!);
  return merged;
}

/** Exponential search for the first item from `from` on whose key is not below `key`. It is mostly near. */
function lowerBound(items: readonly HeadItem[], from: number, key: Uint8Array): number {
  let low = from;
  let high = items.length;
  while (low < high) {
    const probe = Math.min(low + (low - from), (low + high) >>> 1);
    if (compareBytes(items[probe]!.key, key) < 0) low = probe + 1;
    else high = probe;
  }
  return low;
}

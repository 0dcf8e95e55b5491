/** Lets a layer of heads take part in a merge with the runs below it. */
import { MAX_HEAD_ENTRY_BYTES, writeHeadEntry } from '../format/head-entry.ts';
import { BlockCursor } from '../lsm/block.ts';
import type { MergeSource } from '../lsm/merge.ts';
import type { HeadLayer } from '../memtable/head-layer.ts';
import { GROUP_SIZE } from '../prefetch.ts';

/** How far it looks ahead for changed keys. The distance doubles, so that a short range stays cheap. */
const FIRST_REACH = 8;
const MAX_REACH = 256;

const NO_ENTRIES = new Int32Array(0);

/** The buffers of a `LayerSource`, which are too costly to allocate for each merge. */
export class LayerScratch {
  /** Of the same class as a run's, which keeps the merge monomorphic. */
  readonly cursor = new BlockCursor();
  readonly group = new Int32Array(GROUP_SIZE);

  constructor() {
    this.cursor.bytes = new Uint8Array(MAX_HEAD_ENTRY_BYTES);
  }
}

/**
 * Serves one merge. A changed key is `present`, even with a tombstone. Now and then an irrelevant one is
 * given too, so that the search for the next change ends with the range.
 */
export class LayerSource implements MergeSource {
  readonly cursor: BlockCursor;
  readonly #layer: HeadLayer;
  readonly #deleted: boolean;
  #leaves: Iterator<Int32Array, undefined> | null = null;
  #leaf: Int32Array = NO_ENTRIES;
  #leafAt = 0;
  /** The next entries, which are prefetched together. */
  readonly #group: Int32Array;
  #count = 0;
  #at = 0;
  #previous = -1;
  #reach = FIRST_REACH;

  /** @param deleted whether to give the tombstones that hide no live key, such as a queue leaves behind */
  constructor(layer: HeadLayer, scratch: LayerScratch, deleted: boolean) {
    this.#deleted = deleted;
    this.#layer = layer;
    this.cursor = scratch.cursor;
    this.#group = scratch.group;
  }

  seek(_: unknown, key: Uint8Array): void {
    this.cursor.setKey(key);
    this.#leaves = this.#layer.entriesFrom(key);
  }

  next(): boolean {
    if (this.#at === this.#count) this.#fetch();
    if (this.#count === 0) return false;
    const layer = this.#layer;
    const entry = this.#group[this.#at++]!;
    layer.copyKeyTo(entry, this.cursor, this.#previous);
    this.#previous = entry;
    this.cursor.present = !layer.clean(entry);
    if (this.cursor.present) writeHeadEntry(this.cursor.bytes, 0, layer.head(entry)!);
    return true;
  }

  #fetch(): void {
    if (this.#leafAt === this.#leaf.length) {
      this.#leaf = this.#leaves!.next().value ?? NO_ENTRIES;
      this.#leafAt = 0;
    }
    const leaf = this.#leaf;
    let at = this.#leafAt;
    let count = 0;
    for (const end = Math.min(leaf.length, at + this.#reach); at < end && count < GROUP_SIZE; at++) {
      if (at === end - 1 || this.#layer.affectsScan(leaf[at]!, this.#deleted))
        this.#group[count++] = leaf[at]!;
    }
    this.#layer.prefetch(this.#group, count);
    this.#leafAt = at;
    this.#count = count;
    this.#at = 0;
    this.#reach = Math.min(2 * this.#reach, MAX_REACH);
  }
}

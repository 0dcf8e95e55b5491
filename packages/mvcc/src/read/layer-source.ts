/** Lets a layer of heads take part in a merge with the runs below it. */
import { MAX_HEAD_ENTRY_BYTES, writeHeadEntry } from '../format/head-entry.ts';
import { BlockCursor } from '../lsm/block.ts';
import type { MergeSource } from '../lsm/merge.ts';
import type { HeadLayer } from '../memtable/head-layer.ts';

/**
 * After so many irrelevant keys, one is given, so that the search for the next change ends with the range.
 */
const MAX_PASSED = 32;

const NO_ENTRIES = new Int32Array(0);

/**
 * Makes the cursor of a `LayerSource`, which is too costly to allocate for each merge. It is of the same
 * class as a run's, which keeps the merge monomorphic.
 */
export function layerCursor(): BlockCursor {
  const cursor = new BlockCursor();
  cursor.bytes = new Uint8Array(MAX_HEAD_ENTRY_BYTES);
  return cursor;
}

/** Serves one merge. A changed key is `present`, even with a tombstone. */
export class LayerSource implements MergeSource {
  readonly cursor: BlockCursor;
  readonly #layer: HeadLayer;
  readonly #deleted: boolean;
  #leaves: Iterator<Int32Array, undefined> | null = null;
  #leaf: Int32Array = NO_ENTRIES;
  #at = 0;
  #previous = -1;

  /** @param deleted whether to give the tombstones that hide no live key, such as a queue leaves behind */
  constructor(layer: HeadLayer, cursor: BlockCursor, deleted: boolean) {
    this.#deleted = deleted;
    this.#layer = layer;
    this.cursor = cursor;
  }

  seek(_: unknown, key: Uint8Array): void {
    this.cursor.setKey(key);
    this.#leaves = this.#layer.entriesFrom(key);
  }

  next(): boolean {
    const entry = this.#nextEntry();
    if (entry === -1) return false;
    const layer = this.#layer;
    layer.copyKeyTo(entry, this.cursor, this.#previous);
    this.#previous = entry;
    this.cursor.present = !layer.clean(entry);
    if (this.cursor.present) writeHeadEntry(this.cursor.bytes, 0, layer.head(entry)!);
    return true;
  }

  /** @returns -1 at the end */
  #nextEntry(): number {
    for (let passed = 0; ; passed++) {
      if (this.#at === this.#leaf.length) {
        this.#leaf = this.#leaves!.next().value ?? NO_ENTRIES;
        this.#at = 0;
        if (this.#leaf.length === 0) return -1;
      }
      const entry = this.#leaf[this.#at++]!;
      if (passed === MAX_PASSED || this.#layer.affectsScan(entry, this.#deleted)) return entry;
    }
  }
}

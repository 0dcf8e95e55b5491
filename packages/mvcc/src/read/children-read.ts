/** Reads one level of a hierarchy of keys, and jumps over the levels below it (a skip scan). */

import type { HeadEntry } from '../format/head-entry.ts';
import type { Entry } from '../lsm/block.ts';
import { heldBytesOf } from '../records/stored-record.ts';
import type { KeyRecord, PageOptions } from '../types.ts';
import { RangeScan } from './range-scan.ts';
import type { ReadView } from './view.ts';

/** A seek costs several steps, so a small subtree is walked. */
const STEPS_BEFORE_SEEK = 8;

export class ChildrenRead extends RangeScan<readonly KeyRecord[]> {
  readonly #delimiter: number;
  readonly #records: KeyRecord[] = [];
  /** Deeper keys since the last child. */
  #steps = 0;
  /** Ends the batch, and is where the next one starts. */
  #seekTo: Uint8Array | null = null;

  /** See `Store.children`. */
  constructor(view: ReadView, parent: Uint8Array, onLarge?: PageOptions['onLarge']) {
    super(view, { key: parent, end: endOfSubtree(parent), revision: 0, limit: 0, onLarge });
    this.#delimiter = parent.at(-1)!;
  }

  /** The count of the range includes the deeper keys, so it says nothing about the children to come. */
  override expectedBytes(): number {
    return 2 * this.heldBytes;
  }

  protected override get isComplete(): boolean {
    return this.at === null || this.#seekTo !== null;
  }

  protected readBatch(at: Uint8Array): void {
    const next = this.scanBatch(at, this.high);
    this.at = this.#seekTo ?? next;
    this.#seekTo = null;
  }

  protected take(head: HeadEntry, entry: Entry): boolean {
    const key = entry.borrowKey();
    const childLength = key.indexOf(this.#delimiter, this.low.length) + 1;
    if (childLength === 0) return false;
    if (childLength < key.length) {
      if (++this.#steps >= STEPS_BEFORE_SEEK) this.#seekTo = endOfSubtree(key.subarray(0, childLength));
      return false;
    }
    this.#steps = 0;
    const record = this.view.versionAt(head, this.revision, true);
    if (record === null) return false;
    const loaded = record.load();
    this.#records.push(loaded);
    this.heldBytes += heldBytesOf(loaded);
    return true;
  }

  protected result(): readonly KeyRecord[] {
    return this.#records;
  }
}

function endOfSubtree(top: Uint8Array): Uint8Array {
  const delimiter = top.at(-1) ?? 0xff;
  if (delimiter === 0xff) throw new RangeError('a parent ends in a delimiter, which cannot be 0xff');
  const end = Buffer.from(top);
  end[end.length - 1] = delimiter + 1;
  return end;
}

/** A page of the B+tree of `log` in the file's map (`pages.ts`). Its keys are revisions. */
import { EMPTY } from '../../../bytes.ts';
import { joinWords, REVISION_KEY_BYTES } from '../../../format/revision.ts';
import { prefetchBytes } from '../../../prefetch.ts';
import {
  BRANCH,
  EXTENT_BYTES,
  HEADER_BYTES,
  KEY_SIZE_AT,
  keyStart,
  LARGE_VALUE,
  LEAF,
  NODE_FLAGS_AT,
  NODE_TABLE_END_AT,
  NODES_START_AT,
  PAGE_BYTES,
  PAGE_FLAGS_AT,
  readPageNumber,
} from '../pages.ts';
import { type MapWindow, offsetOf } from './file-map.ts';

/** A guess is mostly right or off by one, so this many neighbours are tried before bisecting. */
const NEAR_PROBES = 2;
const NO_VIEW = new DataView(EMPTY.buffer);

/** Reusable. It never reads outside its page: an offset that leads there is damage. */
export class LogPage {
  readonly #damaged: (page: number) => Error;
  bytes: Uint8Array = EMPTY;
  view: DataView = NO_VIEW;
  number = 0;
  /** Its offset in the window, as are those of its nodes. */
  start = 0;
  count = 0;
  isLeaf = false;
  /** The keys around it in the pages above. */
  #lowMain = 0;
  #lowSub = 0;
  #highMain = Number.POSITIVE_INFINITY;
  #highSub = 0;

  constructor(damaged: (page: number) => Error) {
    this.#damaged = damaged;
  }

  open(window: MapWindow, number: number): void {
    const { bytes, view } = window;
    const start = offsetOf(window, number);
    const kind = view.getUint8(start + PAGE_FLAGS_AT);
    this.bytes = bytes;
    this.view = view;
    this.number = number;
    this.start = start;
    this.count = view.getUint16(start + NODE_TABLE_END_AT, true) >> 1;
    this.isLeaf = kind === LEAF;
    const isSound =
      readPageNumber(view, start) === number &&
      (kind === LEAF || kind === BRANCH) &&
      this.count > 0 &&
      HEADER_BYTES + 2 * this.count <= PAGE_BYTES;
    if (!isSound) throw this.#damaged(number);
  }

  /** Nodes lie in falling order, which the processor does not foresee (`prefetch.ts`). */
  prefetchNodes(): void {
    prefetchBytes(this.bytes, this.start, this.start + PAGE_BYTES);
  }

  /**
   * LMDB leaves no space between nodes, so they must add up. No checksum would show a count that has become
   * smaller, and a scan would pass over the records beyond it.
   */
  checkCount(): void {
    let bytes = HEADER_BYTES + this.view.getUint16(this.start + NODES_START_AT, true);
    for (let index = 0; index < this.count; index++) {
      const node = this.node(index);
      let nodeBytes = keyStart(0) + this.view.getUint16(node + KEY_SIZE_AT, true);
      if (this.isLeaf) nodeBytes += this.flags(node) & LARGE_VALUE ? EXTENT_BYTES : this.valueBytes(node);
      bytes += nodeBytes + (nodeBytes & 1);
    }
    if (bytes !== PAGE_BYTES) throw this.#damaged(this.number);
  }

  /** Takes the bounds of a child of `parent`. */
  bound(parent: LogPage, index: number): void {
    const low = index > 0 ? parent.node(index) : -1;
    const high = index + 1 < parent.count ? parent.node(index + 1) : -1;
    this.#lowMain = low < 0 ? parent.#lowMain : parent.main(low);
    this.#lowSub = low < 0 ? parent.#lowSub : parent.sub(low);
    this.#highMain = high < 0 ? parent.#highMain : parent.main(high);
    this.#highSub = high < 0 ? parent.#highSub : parent.sub(high);
  }

  /** Whether a revision lies within its bounds. */
  covers(main: number, sub: number): boolean {
    return (
      (main - this.#lowMain || sub - this.#lowSub) >= 0 && (main - this.#highMain || sub - this.#highSub) < 0
    );
  }

  /** How far the middle of a revision lies from its lower bound towards the upper; 0 without the latter. */
  #shareOf(main: number, sub: number): number {
    const mains = this.#highMain - this.#lowMain;
    if (mains > 0) return (main - this.#lowMain + 0.5) / mains;
    return (sub - this.#lowSub + 0.5) / (this.#highSub - this.#lowSub);
  }

  /** The offset of a node. The first one of a branch has no key. */
  node(index: number): number {
    const table = this.start + HEADER_BYTES;
    const node = table + this.view.getUint16(table + 2 * index, true);
    const keyBytes = index > 0 || this.isLeaf ? REVISION_KEY_BYTES : 0;
    const isSound =
      keyStart(node) + keyBytes <= this.start + PAGE_BYTES &&
      (keyBytes === 0 || this.view.getUint16(node + KEY_SIZE_AT, true) === keyBytes);
    if (!isSound) throw this.#damaged(this.number);
    return node;
  }

  main(node: number): number {
    return joinWords(this.view.getUint32(keyStart(node)), this.view.getUint32(keyStart(node) + 4));
  }

  sub(node: number): number {
    return this.view.getUint32(keyStart(node) + 8);
  }

  flags(node: number): number {
    return this.view.getUint16(node + NODE_FLAGS_AT, true);
  }

  valueBytes(node: number): number {
    return this.view.getUint32(node, true);
  }

  /** A branch has neither flags nor values, and keeps a page number in their place. */
  child(node: number): number {
    return joinWords(this.flags(node), this.valueBytes(node));
  }

  /** Negative if the node's key is below the revision, and 0 if it is equal. */
  compare(node: number, main: number, sub: number): number {
    return this.main(node) - main || this.sub(node) - sub;
  }

  /**
   * The index of the last node that is not above the revision, or else 0.
   *
   * This is an interpolation search. Revisions are mostly spread evenly between the bounds, and each probe
   * that this saves would miss the processor's cache.
   */
  floor(main: number, sub: number): number {
    const share = this.#shareOf(main, sub);
    let low = 0;
    let high = this.count - 1;
    let guesses = share > 0 && share < 1 ? 1 + NEAR_PROBES : 0;
    let at = (share * this.count) | 0;
    while (low < high) {
      at = guesses-- > 0 ? Math.max(low + 1, Math.min(at, high)) : (low + high + 1) >> 1;
      const order = this.compare(this.node(at), main, sub);
      if (order === 0) return at;
      if (order < 0) low = at;
      else high = at - 1;
    }
    return low;
  }
}

/**
 * Reads the B+tree of `log` where it lies in the file's map, without a call into the binding or a copy
 * (docs/decisions/0024-records-in-place.md).
 *
 * LMDB leaves a snapshot's pages alone only while a read transaction holds it. That is the owner's duty.
 */

import { REVISION_KEY_BYTES } from '../../../format/revision.ts';
import type { MappedLog, RecordVisitor, StoredFrame } from '../../backend.ts';
import { ReusableFrame } from '../../reusable-frame.ts';
import {
  EXTENT_BYTES,
  HEADER_BYTES,
  keyStart,
  LARGE_VALUE,
  NO_PAGE,
  PAGE_BYTES,
  readPageNumber,
  TABLE_ROOT_AT,
} from '../pages.ts';
import { type FileMap, offsetOf } from './file-map.ts';
import { LogPage } from './log-page.ts';

/** LMDB's own limit. It ends a cycle of damaged pages. */
const MAX_DEPTH = 32;
const NO_ROOT = Number(NO_PAGE);

export class LogTree implements MappedLog {
  readonly #map: FileMap;
  readonly #damaged: (page: number) => Error;
  /** The pages of the last search, from the root down to `#depth`. */
  readonly #path: LogPage[];
  #depth = -1;
  readonly #found = new ReusableFrame();
  #root: number | null = null;
  #pageCount = 0;

  /** @param damaged reports a page that makes no sense, and returns the error to throw */
  constructor(map: FileMap, damaged: (page: number) => Error) {
    this.#map = map;
    this.#damaged = damaged;
    this.#path = Array.from({ length: MAX_DEPTH + 1 }, () => new LogPage(damaged));
  }

  /**
   * Moves to a snapshot.
   * @param table LMDB's description of `log` in it
   * @returns false if the file has outgrown the map, after which the tree must not be read
   */
  adopt(table: Uint8Array): boolean {
    const root = readPageNumber(new DataView(table.buffer, table.byteOffset, table.length), TABLE_ROOT_AT);
    this.#root = root === NO_ROOT ? null : root;
    this.#depth = -1;
    this.#pageCount = this.#map.pageCount;
    return this.#pageCount <= this.#map.maxPages;
  }

  find(main: number, sub: number): StoredFrame | null {
    if (this.#root === null) return null;
    const leaf = this.#leafOf(this.#root, main, sub);
    const node = leaf.node(leaf.floor(main, sub));
    return leaf.compare(node, main, sub) === 0 ? this.#read(leaf, node, this.#found) : null;
  }

  /** Climbs from the last leaf only as far as needed: what was written together is often read together. */
  #leafOf(root: number, main: number, sub: number): LogPage {
    const path = this.#path;
    let depth = this.#depth;
    while (depth > 0 && !path[depth]!.covers(main, sub)) depth--;
    // A damaged page must not stay on the path.
    this.#depth = -1;
    if (depth < 0) this.#open(path[++depth]!, root, 0);
    while (!path[depth]!.isLeaf) {
      const parent = path[depth]!;
      const child = path[++depth]!;
      const index = parent.floor(main, sub);
      child.bound(parent, index);
      this.#open(child, parent.child(parent.node(index)), depth);
    }
    this.#depth = depth;
    return path[depth]!;
  }

  scan(main: number, sub: number, visit: RecordVisitor<StoredFrame>): void {
    const frame = new ReusableFrame();
    const walk = (number: number, depth: number, isFirst: boolean): boolean => {
      const page = new LogPage(this.#damaged);
      this.#open(page, number, depth);
      if (page.isLeaf) page.prefetchNodes();
      page.checkCount();
      let first = isFirst ? page.floor(main, sub) : 0;
      if (isFirst && page.isLeaf && page.compare(page.node(first), main, sub) < 0) first++;
      for (let index = first; index < page.count; index++) {
        const node = page.node(index);
        const wantsMore = page.isLeaf
          ? visit(page.main(node), page.sub(node), this.#read(page, node, frame))
          : walk(page.child(node), depth + 1, isFirst && index === first);
        if (!wantsMore) return false;
      }
      return true;
    };
    if (this.#root !== null) walk(this.#root, 0, true);
  }

  close(): void {
    this.#map.close();
  }

  #open(page: LogPage, number: number, depth: number): void {
    if (number >= this.#pageCount || depth === MAX_DEPTH) throw this.#damaged(number);
    page.open(this.#map.windowOf(number), number);
  }

  #read(leaf: LogPage, node: number, into: ReusableFrame): ReusableFrame {
    const start = keyStart(node) + REVISION_KEY_BYTES;
    const isLarge = (leaf.flags(node) & LARGE_VALUE) !== 0;
    const end = start + (isLarge ? EXTENT_BYTES : leaf.valueBytes(node));
    if (end > leaf.start + PAGE_BYTES) throw this.#damaged(leaf.number);
    if (isLarge) return this.#readLarge(readPageNumber(leaf.view, start), leaf.valueBytes(node), into);
    return into.show(leaf.bytes, start, end, leaf.view);
  }

  /** Such a value fills adjacent pages, of which only the first has a header. */
  #readLarge(page: number, valueBytes: number, into: ReusableFrame): ReusableFrame {
    const length = HEADER_BYTES + valueBytes;
    if (page + length / PAGE_BYTES > this.#pageCount) throw this.#damaged(page);
    const window = this.#map.windowOf(page);
    const start = offsetOf(window, page);
    if (readPageNumber(window.view, start) !== page) throw this.#damaged(page);
    if (start + length > window.bytes.length)
      return into.show(this.#map.copy(page, length), HEADER_BYTES, length);
    return into.show(window.bytes, start + HEADER_BYTES, start + length, window.view);
  }
}

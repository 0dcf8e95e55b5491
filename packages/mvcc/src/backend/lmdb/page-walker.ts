/**
 * Reads the pages that hold some rows of an LMDB file with `pread`, which leaves them in the page cache.
 *
 * It takes no lock, so pages may be stale or changing. Nothing that it reads is handed out.
 */
import { readSync } from 'node:fs';
import type { TableName } from '../backend.ts';
import {
  BRANCH,
  childOf,
  extentOf,
  keyEnd,
  keyStart,
  LARGE_VALUE,
  type Meta,
  nodeAt,
  nodeCount,
  nodeFlags,
  pageFlags,
  rootOf,
} from './pages.ts';

/** Bounds one walk, also through a cycle of stale pages. */
const MAX_PAGES = 128;
/** A larger value is left to the kernel, since the neighbours of its pages are wanted too. */
const MAX_VALUE_PAGES = 16;

/** Is given each row of a walk, and returns whether to go on. */
type NodeVisitor = (leaf: Buffer, node: number) => boolean;

export class PageWalker {
  readonly #fd: number;
  readonly #pageBytes: number;
  /** A page for each level of the tree. */
  readonly #path: Buffer[] = [];
  readonly #value: Buffer;
  readonly #roots = new Map<TableName, number>();
  #tablesRoot = 0;
  #pagesLeft = 0;

  constructor(fd: number, pageBytes: number) {
    this.#fd = fd;
    this.#pageBytes = pageBytes;
    this.#value = Buffer.allocUnsafeSlow(MAX_VALUE_PAGES * pageBytes);
  }

  /** Moves to the tables as of one commit. */
  adopt({ tablesRoot }: Meta): void {
    this.#tablesRoot = Number(tablesRoot);
    this.#roots.clear();
  }

  /** Loads up to `maxRows` rows, from the last one that is not above `key`. Returns how many. */
  load(table: TableName, key: Uint8Array, maxRows: number): number {
    let rows = 0;
    this.#pagesLeft = MAX_PAGES;
    try {
      this.#walk(this.#rootOf(table), 0, key, (leaf, node) => {
        if ((nodeFlags(leaf, node) & LARGE_VALUE) !== 0) {
          const { first, count } = extentOf(leaf, node);
          if (count <= MAX_VALUE_PAGES) this.#read(this.#value, first, count);
        }
        return ++rows < maxRows && this.#pagesLeft > 0;
      });
    } catch {
      // An empty table, or a page that has been reused. A failing disk is LMDB's to report.
    }
    return rows;
  }

  #rootOf(table: TableName): number {
    if (!this.#roots.has(table)) {
      // Names are stored with their terminator.
      this.#walk(this.#tablesRoot, 0, Buffer.from(`${table}\0`), (leaf, node) => {
        this.#roots.set(table, Number(rootOf(leaf, node)));
        return false;
      });
    }
    return this.#roots.get(table) ?? this.#tablesRoot;
  }

  /** Returns whether to go on with the next page. */
  #walk(number: number, level: number, key: Uint8Array, visit: NodeVisitor): boolean {
    if (this.#pagesLeft <= 0) return false;
    this.#path[level] ??= Buffer.allocUnsafeSlow(this.#pageBytes);
    const page = this.#path[level];
    this.#read(page, number, 1);
    const isBranch = (pageFlags(page) & BRANCH) !== 0;
    for (let index = floorIndex(page, key); index < nodeCount(page); index++) {
      const node = nodeAt(page, index);
      if (!(isBranch ? this.#walk(childOf(page, node), level + 1, key, visit) : visit(page, node)))
        return false;
    }
    return true;
  }

  #read(into: Buffer, first: number, count: number): void {
    this.#pagesLeft -= count;
    readSync(this.#fd, into, 0, count * this.#pageBytes, first * this.#pageBytes);
  }
}

/** The last node that is not above `key`. The first stands for all lower keys; in a branch, it has none. */
function floorIndex(page: Buffer, key: Uint8Array): number {
  let low = 0;
  let high = nodeCount(page) - 1;
  while (low < high) {
    const middle = (low + high + 1) >> 1;
    const node = nodeAt(page, middle);
    if (page.compare(key, 0, key.length, keyStart(node), keyEnd(page, node)) <= 0) low = middle;
    else high = middle - 1;
  }
  return low;
}

/**
 * Reads the pages that a get needs, and only those, in a file that is larger than memory.
 *
 * On a fault in a mapped file the kernel reads the neighbours too, 128 KiB or more. Scans depend on that, but
 * random gets then use up the disk and push each other's pages out. `MDB_NORDAHEAD` would end it for both,
 * and only when the file is opened. A `pread` loads no neighbours, so the loader descends the tree that way
 * first, and LMDB finds its pages cached.
 *
 * This is only a hint. Nothing read here is returned, so pages may be stale or changing.
 */
import { closeSync, openSync, readSync } from 'node:fs';
import type { TableName } from '../backend.ts';
import {
  BRANCH,
  childOf,
  extentOf,
  keyEnd,
  keyStart,
  LARGE_VALUE,
  nodeAt,
  nodeCount,
  nodeFlags,
  pageFlags,
  readCurrentMeta,
  rootOf,
} from './pages.ts';

/** A get that takes longer has probably waited for the disk. */
const SLOW_GET_MS = 0.04;
/** Loading stops after this many fast gets in a row, when it has cost about as much as one read-around. */
const MAX_FAST_GETS = 256;
/** Ends the descent in a cycle of stale pages. */
const MAX_DEPTH = 32;
/** Of a larger value, the neighbours are wanted. */
const MAX_VALUE_BYTES = 64 * 1024;

export class PageLoader {
  readonly #fd: number;
  readonly #memoryBytes: number;
  readonly #monotonicMs: () => number;
  /** Null while the file fits into memory, undefined until that is known. */
  #tree: Tree | null | undefined;
  #fastGets = 0;

  constructor(path: string, memoryBytes: number, monotonicMs = () => performance.now()) {
    this.#fd = openSync(path, 'r');
    this.#memoryBytes = memoryBytes;
    this.#monotonicMs = monotonicMs;
  }

  get isNeeded(): boolean {
    if (this.#tree === undefined) {
      const meta = readCurrentMeta(this.#fd);
      const isLarge = meta !== null && meta.lastPage * meta.pageBytes > this.#memoryBytes;
      this.#tree = isLarge ? new Tree(this.#fd, meta.pageBytes, Number(meta.tablesRoot)) : null;
    }
    return this.#tree !== null;
  }

  /** Calls `get`, which looks `key` up in the mapped file. Only if `isNeeded`. */
  around<T>(table: TableName, key: Uint8Array, get: () => T): T {
    const startedMs = this.#monotonicMs();
    if (this.#fastGets < MAX_FAST_GETS) this.#tree?.load(table, key);
    const value = get();
    this.#fastGets = this.#monotonicMs() - startedMs > SLOW_GET_MS ? 0 : this.#fastGets + 1;
    return value;
  }

  /** Call it after a commit, which moves the roots. */
  refresh(): void {
    this.#tree = undefined;
  }

  close(): void {
    this.#tree = null;
    closeSync(this.#fd);
  }
}

/** The tables as of one commit. */
class Tree {
  readonly #fd: number;
  readonly #page: Buffer;
  readonly #tablesRoot: number;
  readonly #roots = new Map<TableName, number>();
  #value: Buffer | undefined;

  constructor(fd: number, pageBytes: number, tablesRoot: number) {
    this.#fd = fd;
    this.#page = Buffer.allocUnsafeSlow(pageBytes);
    this.#tablesRoot = tablesRoot;
  }

  load(table: TableName, key: Uint8Array): void {
    const page = this.#page;
    try {
      const node = this.#descend(this.#rootOf(table), key);
      if ((nodeFlags(page, node) & LARGE_VALUE) === 0) return;
      const { first, count } = extentOf(page, node);
      this.#value ??= Buffer.allocUnsafeSlow(MAX_VALUE_BYTES);
      const bytes = count * page.length;
      if (bytes <= MAX_VALUE_BYTES) readSync(this.#fd, this.#value, 0, bytes, first * page.length);
    } catch {
      // An empty table, or a page that has been reused. A failing disk is LMDB's to report.
    }
  }

  #rootOf(table: TableName): number {
    let root = this.#roots.get(table);
    if (root === undefined) {
      // Names are stored with their terminator.
      root = Number(rootOf(this.#page, this.#descend(this.#tablesRoot, Buffer.from(`${table}\0`))));
      this.#roots.set(table, root);
    }
    return root;
  }

  /** Leaves the key's leaf in `#page`. Returns its last node that is not above the key, or else its first. */
  #descend(root: number, key: Uint8Array): number {
    const page = this.#page;
    let number = root;
    let node = 0;
    for (let depth = 0; depth < MAX_DEPTH; depth++) {
      readSync(this.#fd, page, 0, page.length, number * page.length);
      node = floorNode(page, key);
      if ((pageFlags(page) & BRANCH) === 0) break;
      number = childOf(page, node);
    }
    return node;
  }
}

/** The first node stands for all lower keys. In a branch, it has no key. */
function floorNode(page: Buffer, key: Uint8Array): number {
  let low = 0;
  let high = nodeCount(page) - 1;
  while (low < high) {
    const middle = (low + high + 1) >> 1;
    const node = nodeAt(page, middle);
    if (page.compare(key, 0, key.length, keyStart(node), keyEnd(page, node)) <= 0) low = middle;
    else high = middle - 1;
  }
  return nodeAt(page, low);
}

/**
 * Reads the pages that LMDB is about to need, and only those, in a file that is larger than memory.
 *
 * On a fault in a mapped file the kernel reads the neighbours too, 128 KiB or more. For gets, and for scans
 * of pages that compaction has scattered, that uses up the disk and pushes everything else out of the cache.
 * `MDB_NORDAHEAD` can only be set when a file is opened, and makes a scan of adjacent pages several times
 * slower. With `pread`, the kernel reads ahead only once it sees a sequence.
 */
import { closeSync, openSync } from 'node:fs';
import type { TableName } from '../backend.ts';
import { fileError } from './errors.ts';
import { PageWalker } from './page-walker.ts';
import { type Meta, readCurrentMeta } from './pages.ts';

/** Asking the kernel whether it has read from disk costs about as much as a get. */
const ROWS_PER_CHECK = 16;
/** Loading pauses after this many rows without a disk read, when it has cost as much as one page fault. */
const MAX_CACHED_ROWS = 256;
/** A scan may be short, so it looks ahead little at first, and twice as far each time. */
const FIRST_SCAN_ROWS = 8;
const MAX_SCAN_ROWS = 128;

export class PageLoader {
  readonly #path: string;
  #fd: number | null;
  readonly #memoryBytes: number;
  readonly #countDiskReads: () => number;
  /** Null while the file fits into memory. */
  #walker: PageWalker | null = null;
  #isStale = true;
  #diskReads = 0;
  #uncheckedRows = 0;
  #cachedRows = 0;

  /** @param countDiskReads returns a number that changes whenever the process reads from a disk */
  constructor(path: string, memoryBytes: number, countDiskReads = processDiskReads) {
    this.#path = path;
    this.#fd = openSync(path, 'r');
    this.#memoryBytes = memoryBytes;
    this.#countDiskReads = countDiskReads;
  }

  /** Call it before a get. */
  load(table: TableName, key: Uint8Array): void {
    const walker = this.#currentWalker();
    if (walker !== null && this.#isCold(1)) walker.load(table, key, 1);
  }

  /**
   * Call it before a forward scan from `low`.
   * @returns what to call after each row, or null if the file fits into memory
   */
  beginScan(table: TableName, low: Uint8Array): ((key: Uint8Array) => void) | null {
    const walker = this.#currentWalker();
    if (walker === null) return null;
    let maxRows = FIRST_SCAN_ROWS;
    // Only half are counted on, since the scan may see another commit, or its transaction's own changes.
    const loadFrom = (key: Uint8Array): number =>
      (this.#isCold(maxRows / 2) ? walker.load(table, key, maxRows) : maxRows) / 2;
    let rowsLeft = loadFrom(low);
    return (key) => {
      if (--rowsLeft > 0) return;
      maxRows = Math.min(2 * maxRows, MAX_SCAN_ROWS);
      rowsLeft = loadFrom(key);
    };
  }

  /** Counts rows that are about to be read. Returns whether recent ones needed the disk. */
  #isCold(rows: number): boolean {
    this.#uncheckedRows += rows;
    if (this.#uncheckedRows >= ROWS_PER_CHECK) {
      const diskReads = this.#countDiskReads();
      this.#cachedRows = diskReads === this.#diskReads ? this.#cachedRows + this.#uncheckedRows : 0;
      this.#diskReads = diskReads;
      this.#uncheckedRows = 0;
    }
    return this.#cachedRows < MAX_CACHED_ROWS;
  }

  /** Call it after a commit, which moves the roots. */
  refresh(): void {
    this.#isStale = true;
  }

  close(): void {
    try {
      if (this.#fd !== null) closeSync(this.#fd);
    } catch {
      // Nothing was written through it, and the descriptor is gone in spite of the error.
    }
    this.#fd = this.#walker = null;
  }

  #currentWalker(): PageWalker | null {
    if (!this.#isStale || this.#fd === null) return this.#walker;
    this.#isStale = false;
    const meta = this.#readMeta(this.#fd);
    if (meta !== null && meta.lastPage * meta.pageBytes > this.#memoryBytes) {
      this.#walker ??= new PageWalker(this.#fd, meta.pageBytes);
      this.#walker.adopt(meta);
    }
    return this.#walker;
  }

  #readMeta(fd: number): Meta | null {
    try {
      return readCurrentMeta(fd);
    } catch (error) {
      throw fileError(error, this.#path);
    }
  }
}

/** Not every kernel counts blocks. */
function processDiskReads(): number {
  const { fsRead, majorPageFault } = process.resourceUsage();
  return fsRead + majorPageFault;
}

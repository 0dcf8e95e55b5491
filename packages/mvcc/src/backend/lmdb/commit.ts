/**
 * Write transactions that keep clear of the faults in the binding's free list
 * (docs/decisions/0023-free-list-faults.md).
 *
 * The list is a tree with a record for each commit that has freed pages. A transaction loads records, newest
 * first, until it finds a hole of just the right size, and saves those that it has loaded as few large ones.
 */
import { statSync, truncateSync } from 'node:fs';
import { ABORT } from 'lmdb';
import { STATE } from '../../format/tables.ts';
import type { NativeStat, Table } from './access.ts';
import type { LmdbFile } from './open.ts';

/** So many leaves hold about 4,000 entries, which even a short list has room for. */
const MAX_NEW_LEAVES = 8;
/** Hardly any hole has just this size, or one of the next few. */
const PROBE_PAGES = 301;
const PROBE_KEY = Buffer.from('probe');
const MAX_ATTEMPTS = 4;
/** How a commit fails that loads records while it saves others. It has written nothing by then. */
const LOAD_IN_SAVE = /^MDB_(NOTFOUND|BAD_VALSIZE)/;

/**
 * Runs `work` as one transaction that loads the free list afresh.
 *
 * Of a list that it has kept, the binding saves only the part that it takes for changed. It overlooks pages
 * that come back while it saves, and then loses them or fails the commit. An abort makes it drop the list.
 */
export function transact<Result>(root: Table, work: () => Result): Result {
  root.transactionSync(() => ABORT);
  return root.transactionSync(work);
}

/** The transactions of a file in which pages are freed. */
export class Committer {
  readonly #file: LmdbFile;
  /** The fewest leaves that the tree has had since the last probe. */
  #leaves = 0;
  #probes = 0;

  constructor(file: LmdbFile) {
    this.#file = file;
  }

  /** Runs `work` as one transaction. If its commit fails for the free list, runs it again as another. */
  commit(work: () => void): void {
    const probesBefore = this.#probes;
    for (let attempt = 1, isDone = false; !isDone; attempt++) {
      let isCommitting = false;
      try {
        transact(this.#file.root, () => {
          work();
          if (this.#hasGrown() || attempt > 1) this.#probe();
          isCommitting = true;
        });
        isDone = true;
      } catch (error) {
        const mayPass = isCommitting && LOAD_IN_SAVE.test((error as Error).message);
        if (!mayPass || attempt === MAX_ATTEMPTS) throw error;
      }
    }
    if (this.#probes !== probesBefore) this.#extendFile();
  }

  /** A long removal adds record after record, and the binding is reliable only with a small tree. */
  #hasGrown(): boolean {
    const leaves = this.#stats().free!.treeLeafPageCount;
    const hasGrown = leaves >= this.#leaves + MAX_NEW_LEAVES;
    if (hasGrown || leaves < this.#leaves) this.#leaves = leaves;
    return hasGrown;
  }

  /** Asks for a hole that is not there, so that all records are loaded now, as far as the list has room. */
  #probe(): void {
    const table = this.#file.tables[STATE]!;
    // An earlier probe may have left a hole of its own size.
    const pages = PROBE_PAGES + (this.#probes++ % MAX_ATTEMPTS);
    table.putSync(PROBE_KEY, new Uint8Array(pages * this.#stats().pageSize));
    table.removeSync(PROBE_KEY);
  }

  /** A probe's pages are never written, and `checkLmdbFile` reads all of a file that lacks its last one. */
  #extendFile(): void {
    const { path, root } = this.#file;
    root.transactionSync(() => {
      const { lastPageNumber, pageSize } = this.#stats();
      const bytes = (lastPageNumber! + 1) * pageSize;
      try {
        if (statSync(path).size < bytes) truncateSync(path, bytes);
      } catch {
        // The commit is durable, and a short file only slows down the next start.
      }
      return ABORT;
    });
  }

  #stats(): NativeStat {
    return this.#file.root.getStats() as NativeStat;
  }
}

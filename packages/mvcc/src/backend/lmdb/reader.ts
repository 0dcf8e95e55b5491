import { TABLE_NAMES } from '../../format/tables.ts';
import {
  type BackendReader,
  type BackendStats,
  corruption,
  type MappedLog,
  type TableName,
} from '../backend.ts';
import {
  getFrom,
  LOG_TABLE_KEY,
  type NativeStat,
  pagesOf,
  type ReadTransaction,
  resetReads,
  scanOf,
} from './access.ts';
import { isDamage } from './errors.ts';
import type { LmdbFile } from './open.ts';
import type { PageLoader } from './page-loader.ts';
import type { FileMap } from './unsafe/file-map.ts';
import { LogTree } from './unsafe/log-tree.ts';
import { checkValueBuffer, expireValueBufferCheck } from './value-buffer.ts';

/** How long gets share a read transaction. Kept short, since it stops the writer from reusing freed pages. */
const HOLD_MS = 100;

export class LmdbReader implements BackendReader {
  onCorruption: BackendReader['onCorruption'];
  readonly #opened: LmdbFile;
  readonly #loader: PageLoader | null;
  readonly #onClosed: () => void;
  /**
   * The read transaction for gets. The binding's implicit one needs a timer per turn, which slows down a
   * single get and wakes an idle loop. Scans prefer the implicit one, where they can reuse a cursor (4 us).
   */
  #held: ReadTransaction | null = null;
  #release: NodeJS.Timeout | null = null;
  /** All reads in one turn must see the same snapshot, so the first read chooses it. */
  #source: 'held' | 'binding' | null = null;
  #tree: LogTree | null;
  /** Whether the tree is at the snapshot of this turn. */
  #isTreeCurrent = false;
  #stats: BackendStats | null = null;
  #damage: Error | null = null;
  #isClosed = false;
  readonly #endTurn = (): void => {
    this.#source = null;
    this.#isTreeCurrent = false;
    expireValueBufferCheck();
  };

  /** @param map must be null if `opened` also writes, since uncommitted pages are not in the file */
  constructor(
    opened: LmdbFile,
    loader: PageLoader | null = null,
    onClosed = (): void => {},
    map: FileMap | null = null,
  ) {
    this.#tree = map && new LogTree(map, (page) => corruption(this, `page ${page} is no part of the log`));
    this.#onClosed = onClosed;
    this.#opened = opened;
    this.#loader = loader;
  }

  get(table: TableName, key: Uint8Array): Uint8Array | undefined {
    this.#loader?.load(table, key);
    try {
      return getFrom(this.#opened.tables[table]!, key, this.#snapshot('held'));
    } catch (error) {
      throw this.#reported(error);
    }
  }

  mappedLog(): MappedLog | null {
    if (this.#tree !== null && !this.#isTreeCurrent) this.#updateTree(this.#tree);
    return this.#tree;
  }

  #updateTree(tree: LogTree): void {
    try {
      this.#isTreeCurrent = tree.adopt(getFrom(this.#opened.root, LOG_TABLE_KEY, this.#snapshot('held'))!);
    } catch (error) {
      throw this.#reported(error);
    }
    if (!this.#isTreeCurrent) this.#closeTree();
  }

  #closeTree(): void {
    this.#tree?.close();
    this.#tree = null;
  }

  #reported(error: unknown): unknown {
    const message = error instanceof Error ? error.message : '';
    if (isDamage(message)) this.#damage = corruption(this, message);
    else if (!message.startsWith('MDB_BAD_TXN')) return error;
    // Until the store has stopped, further reads may meet the transaction that the damage has spoilt.
    return this.#damage ?? error;
  }

  /** Returns undefined for the binding's implicit transaction. */
  #snapshot(wanted: 'held' | 'binding'): ReadTransaction | undefined {
    if (this.#source === null) {
      // The binding's may be the newer one, and a later turn must not go back in time.
      if (wanted === 'binding') this.#releaseHeld();
      checkValueBuffer(this.#opened.root, this.#transactionOf(wanted));
      this.#source = wanted;
      queueMicrotask(this.#endTurn);
    }
    return this.#transactionOf(this.#source);
  }

  #transactionOf(source: 'held' | 'binding'): ReadTransaction | undefined {
    return source === 'held' ? (this.#held ?? this.#hold()) : undefined;
  }

  #hold(): ReadTransaction {
    this.#held = { transaction: this.#opened.root.useReadTransaction() };
    this.#release = setTimeout(() => this.#releaseHeld(), HOLD_MS);
    this.#release.unref();
    return this.#held;
  }

  #releaseHeld(): void {
    if (this.#release !== null) clearTimeout(this.#release);
    this.#release = null;
    this.#held?.transaction.done();
    this.#held = null;
    this.#isTreeCurrent = false;
  }

  scan: BackendReader['scan'] = (table, range, visit) => {
    try {
      scanOf(this.#opened.tables, table, range, visit, this.#loader, this.#snapshot('binding'));
    } catch (error) {
      throw this.#reported(error);
    }
  };

  rowCount(table: TableName): number {
    return (this.#opened.tables[table]!.getStats() as NativeStat).entryCount;
  }

  refresh(): void {
    this.#stats = null;
    this.#loader?.refresh();
    this.#releaseHeld();
    resetReads(this.#opened.root);
  }

  stats(): BackendStats {
    this.#stats ??= statsOf(this.#opened);
    return this.#stats;
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#closeTree();
    this.#releaseHeld();
    this.#loader?.close();
    void this.#opened.root.close().then(this.#onClosed);
  }
}

const META_PAGES = 2;

/** Computes sizes from the trees' page counts in constant time. `usedBytes` costs more, so it is lazy. */
function statsOf({ root, tables, hasShortFreeList }: LmdbFile): BackendStats {
  const whole = root.getStats() as unknown as NativeStat;
  const usedPages = (): number =>
    TABLE_NAMES.reduce(
      (sum, name) => sum + pagesOf(tables[name]!.getStats() as unknown as NativeStat),
      META_PAGES + pagesOf(whole.root!) + pagesOf(whole.free!),
    );
  let used: number | undefined;
  return {
    fileBytes: (whole.lastPageNumber! + 1) * whole.pageSize,
    hasShortFreeList,
    get usedBytes() {
      used ??= usedPages();
      return used * whole.pageSize;
    },
  };
}

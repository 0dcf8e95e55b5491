/**
 * An in-memory backend for tests and the simulator, with LMDB's semantics: readers see a snapshot, the writer
 * sees its own changes, and a transaction that throws is rolled back.
 */

import { compareBytes } from '../bytes.ts';
import type { Callback } from '../callbacks.ts';
import {
  type AdoptStep,
  type Backend,
  type BackendCopy,
  BackendError,
  type BackendReader,
  type BackendStats,
  type BackendTransaction,
  type BackendWriter,
  type StagingDatabase,
  type TableName,
} from './backend.ts';
import { MemoryTable } from './memory-table.ts';

type Tables = ReadonlyMap<TableName, MemoryTable>;

const NO_ROWS = new MemoryTable();
const MAX_KEY_BYTES = 1_978;

/** A backend with hooks for tests. */
export interface MemoryBackend extends Backend {
  /** Called before each commit. If it throws, the transaction fails. */
  beforeCommit: ((transactionCount: number) => void) | null;
  /** Refreshes every open reader, as LMDB does on its own between turns. */
  moveReaders(): void;
  /** Opens the same data again, as after a restart. */
  reopen(): MemoryBackend;
  /** Opens a copy of the data as it is now. */
  clone(): MemoryBackend;
}

/** @param delayCopy calls `end` when a defragmentation's copy is to be done; by default at once */
export function memoryBackend(delayCopy: Disk['delayCopy'] = (end) => end()): MemoryBackend {
  return new MemoryDatabase({ contents: { current: new Map() }, staging: new Map(), delayCopy });
}

/** One generation's contents. */
interface Contents {
  current: Tables;
}

/** The state that survives `reopen`. Readers and writers stay on the generation they were opened on. */
interface Disk {
  contents: Contents;
  readonly staging: Map<string, Contents>;
  readonly delayCopy: (end: () => void) => void;
}

class MemoryDatabase implements MemoryBackend {
  beforeCommit: ((transactionCount: number) => void) | null = null;
  readonly #disk: Disk;
  readonly #readers = new Set<BackendReader>();
  #transactionCount = 0;
  #writerOpen = false;

  constructor(disk: Disk) {
    this.#disk = disk;
  }

  reopen(): MemoryBackend {
    this.#disk.staging.clear();
    return new MemoryDatabase(this.#disk);
  }

  clone(): MemoryBackend {
    return new MemoryDatabase({ ...this.#disk, contents: { ...this.#disk.contents }, staging: new Map() });
  }

  openReader(): BackendReader {
    const reader = memoryReader(this.#disk.contents, () => this.#readers.delete(reader));
    this.#readers.add(reader);
    return reader;
  }

  moveReaders(): void {
    for (const reader of this.#readers) reader.refresh();
  }

  openWriter(): BackendWriter {
    if (this.#writerOpen) throw new BackendError('BUSY', 'the backend has a writer already');
    this.#writerOpen = true;
    return this.#writerOf(this.#disk.contents, () => {
      this.#writerOpen = false;
    });
  }

  #writerOf(contents: Contents, closed: () => void): BackendWriter {
    return {
      write: (work) => {
        const changed = new Map<TableName, MemoryTable>();
        work(memoryTransaction(contents.current, changed));
        this.beforeCommit?.(++this.#transactionCount);
        contents.current = new Map([...contents.current, ...changed]);
      },
      close: closed,
    };
  }

  copyCompact(onCaughtUp: () => void, done: Callback<BackendCopy>): () => void {
    const copied: Contents = { current: this.#disk.contents.current };
    const copy: BackendCopy = {
      openWriter: () => new MemoryDatabase({ ...this.#disk, contents: copied }).openWriter(),
      adopt: (visit) => this.#adopt(copied, visit),
      discard: () => {},
    };
    onCaughtUp();
    let isCancelled = false;
    this.#disk.delayCopy(() => {
      if (isCancelled) done(new BackendError('CANCELLED', 'the copy was given up'), null);
      else done(null, copy);
    });
    return () => {
      isCancelled = true;
    };
  }

  createStaging(name: string): StagingDatabase {
    const contents: Contents = { current: new Map() };
    this.#disk.staging.set(name, contents);
    return {
      reader: memoryReader(contents, () => {}),
      writer: this.#writerOf(contents, () => {}),
      seal: (done) => done(null),
      discard: () => this.#disk.staging.delete(name),
    };
  }

  adoptStaging(name: string, visit: (step: AdoptStep) => void): Backend {
    const contents = this.#disk.staging.get(name);
    if (contents === undefined) throw new BackendError('ENOENT', `no fresh database ${name}`);
    const next = this.#adopt(contents, visit);
    this.#disk.staging.delete(name);
    return next;
  }

  #adopt(contents: Contents, visit: (step: AdoptStep) => void): MemoryDatabase {
    visit('beforeRename');
    this.#disk.contents = contents;
    visit('beforeDirectorySync');
    visit('afterDirectorySync');
    const next = new MemoryDatabase(this.#disk);
    next.beforeCommit = this.beforeCommit;
    return next;
  }
}

function memoryReader(contents: Contents, closed: () => void): BackendReader {
  let snapshot = contents.current;
  const rows = (table: TableName): MemoryTable => snapshot.get(table) ?? NO_ROWS;
  return {
    get: (table, key) => rows(table).get(key),
    scan: (table, range, visit) => rows(table).scan(range, visit),
    refresh() {
      snapshot = contents.current;
    },
    rowCount: (table) => rows(table).rowCount,
    stats: () => statsOf(snapshot),
    close() {
      snapshot = new Map();
      closed();
    },
  };
}

/** Copies each table from `base` into `changed` before its first write. */
function memoryTransaction(base: Tables, changed: Map<TableName, MemoryTable>): BackendTransaction {
  const rows = (table: TableName): MemoryTable => changed.get(table) ?? base.get(table) ?? NO_ROWS;
  const writable = (table: TableName): MemoryTable =>
    changed.getOrInsertComputed(table, () => rows(table).copy());
  return {
    get: (table, key) => rows(table).get(key),
    // Scans a copy, because the visitor may change the table.
    scan: (table, range, visit) => rows(table).copy().scan(range, visit),
    put(table, key, value) {
      checkKey(key);
      writable(table).set(key, value);
    },
    append(table, key, value) {
      checkKey(key);
      const { lastKey } = rows(table);
      if (lastKey !== undefined && compareBytes(lastKey, key) >= 0) {
        throw new BackendError('KEYEXIST', `append to ${table}: the key is not above the last one`);
      }
      writable(table).set(key, value);
    },
    remove: (table, key) => writable(table).set(key, undefined),
    repack(table, moved) {
      for (let row = 0; row < moved.count; row++) writable(table).set(moved.key(row), moved.value(row));
    },
  };
}

function checkKey(key: Uint8Array): void {
  if (key.length === 0 || key.length > MAX_KEY_BYTES) {
    throw new BackendError('BAD_VALSIZE', `a key has 1 to ${MAX_KEY_BYTES} bytes, this one ${key.length}`);
  }
}

function statsOf(tables: Tables): BackendStats {
  const bytes = tables.values().reduce((sum, table) => sum + table.bytes, 0);
  return { fileBytes: bytes, usedBytes: bytes };
}

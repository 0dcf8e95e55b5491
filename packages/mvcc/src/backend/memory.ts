/**
 * An in-memory backend for tests and the simulator, with LMDB's semantics: readers see a snapshot, the writer
 * sees its own changes, and a transaction that throws is rolled back. Tables are copy-on-write sorted arrays.
 */

import { compareBytes, copyBytes } from '../bytes.ts';
import type { Callback, RowVisitor } from '../callbacks.ts';
import { getRow, lowerBound, putRow, type Row, removeRow } from '../collections/sorted-rows.ts';
import { LOG } from '../format/tables.ts';
import {
  type AdoptStep,
  type Backend,
  type BackendCopy,
  BackendError,
  type BackendReader,
  type BackendStats,
  type BackendTransaction,
  type BackendWriter,
  type LogVisitor,
  type ScanRange,
  type StagingDatabase,
  type TableName,
} from './backend.ts';

type Tables = ReadonlyMap<TableName, readonly Row[]>;

const MAX_KEY_BYTES = 1_978;

/** A backend with hooks for tests. */
export interface MemoryBackend extends Backend {
  /** Called before each commit. If it throws, the transaction fails. */
  beforeCommit: ((transactionCount: number) => void) | null;
  /** Refreshes every open reader, as LMDB does on its own between turns. */
  moveReaders(): void;
  /** Opens the same data again, as after a restart. */
  reopen(): MemoryBackend;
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
        const changed = new Map<TableName, Row[]>();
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
  const rows = (table: TableName): readonly Row[] => snapshot.get(table) ?? [];
  return {
    get: (table, key) => getRow(rows(table), key),
    scan: (table, range, visit) => scanOf(rows(table), range, visit),
    scanLog: (range, visit) => scanInPlace(rows(LOG), range, visit),
    refresh() {
      snapshot = contents.current;
    },
    rowCount: (table) => rows(table).length,
    stats: () => statsOf(snapshot),
    close() {
      snapshot = new Map();
      closed();
    },
  };
}

/** Copies each table from `base` into `changed` before its first write. */
function memoryTransaction(base: Tables, changed: Map<TableName, Row[]>): BackendTransaction {
  const rows = (table: TableName): readonly Row[] => changed.get(table) ?? base.get(table) ?? [];
  const writable = (table: TableName): Row[] => {
    if (!changed.has(table)) changed.set(table, rows(table).slice());
    return changed.get(table)!;
  };
  return {
    get: (table, key) => getRow(rows(table), key),
    // Scans a copy, because the visitor may change the table.
    scan: (table, range, visit) => scanOf(rows(table).slice(), range, visit),
    scanLog: (range, visit) => scanInPlace(rows(LOG), range, visit),
    put(table, key, value) {
      checkKey(key);
      putRow(writable(table), key, value);
    },
    append(table, key, value) {
      checkKey(key);
      const last = rows(table).at(-1);
      if (last !== undefined && compareBytes(last.key, key) >= 0) {
        throw new BackendError('KEYEXIST', `append to ${table}: the key is not above the last one`);
      }
      writable(table).push({ key: copyBytes(key), value: copyBytes(value) });
    },
    remove: (table, key) => removeRow(writable(table), key),
    repack(table, moved) {
      for (let row = 0; row < moved.count; row++) putRow(writable(table), moved.key(row), moved.value(row));
    },
  };
}

function scanInPlace(rows: readonly Row[], range: ScanRange, visit: LogVisitor): void {
  scanOf(rows, range, (key, value) => visit(key, 0, value, value.length));
}

function checkKey(key: Uint8Array): void {
  if (key.length === 0 || key.length > MAX_KEY_BYTES) {
    throw new BackendError('BAD_VALSIZE', `a key has 1 to ${MAX_KEY_BYTES} bytes, this one ${key.length}`);
  }
}

function endOf(rows: readonly Row[], high: Uint8Array | null): number {
  return high === null ? rows.length : lowerBound(rows, high);
}

function scanOf(rows: readonly Row[], range: ScanRange, visit: RowVisitor): void {
  const first = lowerBound(rows, range.low);
  const end = endOf(rows, range.high);
  if (range.reverse === true) {
    for (let i = end - 1; i >= first; i--) if (!visit(rows[i]!.key, rows[i]!.value)) return;
  } else {
    for (let i = first; i < end; i++) if (!visit(rows[i]!.key, rows[i]!.value)) return;
  }
}

function statsOf(tables: Tables): BackendStats {
  let bytes = 0;
  for (const rows of tables.values())
    for (const { key, value } of rows) bytes += key.length + value.length + 16;
  return { fileBytes: bytes, usedBytes: bytes };
}

/**
 * Copies a file row by row, in slices between which it is written to. LMDB's own copy cannot be cancelled and
 * would block closing.
 *
 * `log` is nearly all of the file, and only grows meanwhile. So it comes first, and each of its slices reads
 * the newest commit. The other tables are read from the commit in which its end was reached.
 */
import { dirname } from 'node:path';
import { copyBytes, EMPTY } from '../../bytes.ts';
import { LOG, TABLE_NAMES } from '../../format/tables.ts';
import { BackendError, damageError, type TableName } from '../backend.ts';
import { deferWithExitLock, withExitLock } from '../exit-lock.ts';
import { appendTo, type NativeStat, pagesOf, resetReads } from './access.ts';
import { transact } from './commit.ts';
import { freeDiskBytes, syncPath } from './folder.ts';
import type { LmdbFile } from './open.ts';
import type { PageLoader } from './page-loader.ts';

/** Limits for one slice of the copy. */
const COPY_ROWS = 2_000;
const COPY_BYTES = 1 << 20;
/** The copy is synced in such steps. Gigabytes at once would keep the disk from the WAL for seconds. */
const SYNC_BYTES = 4 << 20;
/** This much may be appended to `log` at any speed. */
const FREE_GROWTH_BYTES = 64 << 20;
/**
 * Each further byte waits until so many are copied. The copy then ends before `log` has grown by an eighth.
 */
const MIN_PACE = 9;
/**
 * A write that finds the disk full is fatal, so the copy gives up first. It leaves writes twice as much as
 * they have added since it began, up to this. Without writes it may take all: it is how room is made.
 */
const MAX_RESERVE_BYTES = 96 << 20;

/**
 * See `Backend.copyCompact`.
 * @param loader that of `from`, which is closed with it
 * @param done called when both files are closed
 */
export function copyFile(
  from: LmdbFile,
  loader: PageLoader | null,
  to: LmdbFile,
  onCaughtUp: () => void,
  done: (error: unknown) => void,
): () => void {
  const tables: TableName[] = [LOG, ...TABLE_NAMES.filter((name) => name !== LOG)];
  const startBytes = logBytes(from);
  /** As of the commit in which `log` ended. */
  const expectedRows = new Map<TableName, number>();
  let transaction = from.root.useReadTransaction();
  let cancelled = false;
  let copiedBytes = 0;
  let syncedBytes = 0;
  let grownBytes = 0;
  let after: Uint8Array | null = null;

  /** @returns whether the table has ended */
  function copyRows(name: TableName): boolean {
    let rows = COPY_ROWS;
    const endBytes = copiedBytes + COPY_BYTES;
    const range = { start: after ?? undefined, exclusiveStart: after !== null, transaction };
    loader?.refresh();
    const passed = loader?.beginScan(name, after ?? EMPTY);
    for (const { key, value } of from.tables[name]!.getRange(range as never)) {
      // The binding builds a write in its buffer for keys, and leaves that for values alone.
      after = copyBytes(key);
      if (!appendTo(to.tables[name]!, after, value)) throw damageError(`table ${name} is out of order`);
      passed?.(after);
      copiedBytes += key.length + value.length;
      if (--rows === 0 || copiedBytes >= endBytes) return false;
    }
    return true;
  }

  function endTable(name: TableName): void {
    if (name === LOG)
      for (const table of TABLE_NAMES) expectedRows.set(table, statOf(from, table).entryCount);
    // The copy is about to replace the original, so a scan that ended early must not pass for complete.
    const { entryCount } = statOf(to, name);
    if (entryCount !== expectedRows.get(name))
      throw damageError(`found ${entryCount} of the ${expectedRows.get(name)} rows of table ${name}`);
    if (name === LOG) onCaughtUp();
  }

  function copySlice(): void {
    const reserveBytes = Math.min(2 * grownBytes, MAX_RESERVE_BYTES);
    if ((freeDiskBytes(dirname(to.path)) ?? reserveBytes) < reserveBytes)
      throw new BackendError('ENOSPC', 'the disk has no space for both the copy and the writes beside it');
    if (transact(to.root, () => copyRows(tables[0]!))) {
      after = null;
      endTable(tables.shift()!);
    }
    if (copiedBytes - syncedBytes < SYNC_BYTES) return;
    syncPath(to.path);
    syncedBytes = copiedBytes;
  }

  function followLog(): void {
    resetReads(from.root);
    const newest = from.root.useReadTransaction();
    transaction.done();
    transaction = newest;
    grownBytes = logBytes(from) - startBytes;
    const dueBytes = MIN_PACE * (grownBytes - FREE_GROWTH_BYTES);
    do copySlice();
    while (tables[0] === LOG && copiedBytes < dueBytes);
  }

  function step(): void {
    try {
      if (cancelled) throw new BackendError('CANCELLED', 'the copy was given up');
      if (tables[0] === LOG) followLog();
      else copySlice();
    } catch (error) {
      end(error);
      return;
    }
    if (tables.length === 0) end(null);
    else deferWithExitLock(step);
  }

  function end(error: unknown): void {
    transaction.done();
    loader?.close();
    Promise.all([from.root.close(), to.root.close()]).then(
      () => withExitLock(() => done(error)),
      (failure: unknown) => withExitLock(() => done(error ?? failure)),
    );
  }

  deferWithExitLock(step);
  return () => {
    cancelled = true;
  };
}

function statOf({ tables }: LmdbFile, name: TableName): NativeStat {
  return tables[name]!.getStats() as NativeStat;
}

function logBytes(file: LmdbFile): number {
  const stat = statOf(file, LOG);
  return pagesOf(stat) * stat.pageSize;
}

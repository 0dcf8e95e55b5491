/** Gets and scans on one table, in a read snapshot or in the current write transaction. */

import type { Database, Transaction } from 'lmdb';
import { copyInto, isEmptyRange } from '../../bytes.ts';
import type { RowVisitor } from '../../callbacks.ts';
import { LOG } from '../../format/tables.ts';
import type { ScanRange, TableName } from '../backend.ts';
import type { PageLoader } from './page-loader.ts';

export type Table = Database<Uint8Array, Uint8Array>;
export type Tables = Record<TableName, Table>;

/** The key of LMDB's description of `log` in the list of tables. Names are stored with their terminator. */
export const LOG_TABLE_KEY = new TextEncoder().encode(`${LOG}\0`);

export interface ReadTransaction {
  readonly transaction: Transaction;
}

/** Key encoder for lmdb-js: copies the key and returns its end offset. */
export function writeBytes(key: Uint8Array, target: Uint8Array, start: number): number {
  copyInto(target, start, key, 0, key.length);
  return start + key.length;
}

interface FastDatabase {
  getBinaryFast(
    key: Uint8Array,
    snapshot?: ReadTransaction,
  ): (Uint8Array & { isGlobal?: boolean }) | undefined;
  lastSize: number;
}

export function getFrom(
  database: Table,
  key: Uint8Array,
  snapshot?: ReadTransaction,
): Uint8Array | undefined {
  if (key.length === 0) return undefined;
  const fast = database as unknown as FastDatabase;
  const bytes = fast.getBinaryFast(key, snapshot);
  if (bytes === undefined) return undefined;
  // lmdb-js overrides `length` on its shared buffer, so use the size it reports.
  return new Uint8Array(bytes.buffer as ArrayBuffer, bytes.byteOffset, fast.lastSize);
}

export function scanOf(
  tables: Tables,
  table: TableName,
  range: ScanRange,
  visit: RowVisitor,
  loader: PageLoader | null,
  snapshot?: ReadTransaction,
): void {
  if (isEmptyRange(range.low, range.high)) return;
  const database = tables[table]!;
  const start = range.low.length === 0 ? undefined : range.low;
  const end = range.high ?? undefined;
  const options =
    range.reverse === true
      ? { ...snapshot, reverse: true, start: end, end: start, exclusiveStart: true, inclusiveEnd: true }
      : { ...snapshot, start, end };
  const passed = range.reverse === true ? null : loader?.beginScan(table, range.low);
  for (const { key, value } of database.getRange(options as Parameters<typeof database.getRange>[0])) {
    if (!visit(key, value)) return;
    passed?.(key);
  }
}

/** Appends a row. lmdb-js returns false for a key out of order, although its typings say void. */
export function appendTo(database: Table, key: Uint8Array, value: Uint8Array): boolean {
  return database.putSync(key, value, { append: true }) as unknown as boolean;
}

/** Makes the next read transaction see the newest commit. */
export function resetReads(root: Table): void {
  (root as unknown as { resetReadTxn(): void }).resetReadTxn();
}

/** What `getStats` returns. */
export interface NativeStat {
  pageSize: number;
  entryCount: number;
  treeBranchPageCount: number;
  treeLeafPageCount: number;
  overflowPages: number;
  root?: NativeStat;
  free?: NativeStat;
  lastPageNumber?: number;
  mapSize?: number;
}

export function pagesOf(stat: NativeStat): number {
  return stat.treeBranchPageCount + stat.treeLeafPageCount + stat.overflowPages;
}

/**
 * The v2 index and the most recent events, which `waitIndex` reads.
 *
 * They are replicated state in a table beside the keys: v3 clients can neither read nor forge them, and
 * compaction does not shorten them. Snapshot files do not carry the table, so the index is also copied to a
 * key, from which a restored cluster goes on with an empty history.
 */
import type { Store, WriteTransaction } from '@quorate/mvcc';
import { INDEX_KEY, textOf } from './layout.ts';
import type { V2Event } from './operations.ts';

const MAX_EVENTS = 1_000;
const MAX_HISTORY_BYTES = 32 * 1024 * 1024;

const TABLE = 'v2_history';
const BOUNDS_KEY = Buffer.from('bounds');

export type HistoryStore = Pick<Store, 'get' | 'getMeta'>;

export interface HistoryBounds {
  /** Of the newest change. */
  readonly index: number;
  /** The lowest index that can be waited for. */
  readonly oldest: number;
  readonly bytes: number;
}

/** Not 0, which clients take to mean "from now on". A new etcd of one member starts at 3 as well. */
const INITIAL: HistoryBounds = { index: 3, oldest: 1, bytes: 0 };

export function readBounds(store: HistoryStore): HistoryBounds {
  const row = store.getMeta(TABLE, BOUNDS_KEY);
  if (row !== null) return JSON.parse(textOf(row)) as HistoryBounds;
  const copy = store.get(INDEX_KEY);
  const text = copy === null ? '' : textOf(copy.value);
  return /^\d{1,15}$/.test(text) ? { index: Number(text), oldest: Number(text) + 1, bytes: 0 } : INITIAL;
}

/** @returns null when `index` has no event for watchers */
export function readEvent(store: HistoryStore, index: number): V2Event | null {
  const row = store.getMeta(TABLE, eventKey(index));
  return row === null ? null : (JSON.parse(textOf(row)) as V2Event);
}

/** Gives each of `events` the next index after `before`, and drops the oldest. Null stands for a refresh. */
export function appendEvents(
  store: HistoryStore,
  transaction: WriteTransaction,
  before: HistoryBounds,
  events: readonly (V2Event | null)[],
): void {
  let { index, oldest, bytes } = before;
  for (const event of events) {
    index++;
    if (event === null) continue;
    const row = Buffer.from(JSON.stringify(event));
    transaction.putMeta(TABLE, eventKey(index), row);
    bytes += row.length;
  }
  for (; oldest <= before.index && (index - oldest >= MAX_EVENTS || bytes > MAX_HISTORY_BYTES); oldest++) {
    bytes -= store.getMeta(TABLE, eventKey(oldest))?.length ?? 0;
    transaction.removeMeta(TABLE, eventKey(oldest));
  }
  transaction.putMeta(TABLE, BOUNDS_KEY, Buffer.from(JSON.stringify({ index, oldest, bytes })));
  transaction.put(INDEX_KEY, Buffer.from(String(index)), 0n);
}

/**
 * Drops the history and raises the index, so that a wait for one that a restore has lost fails as cleared.
 */
export function skipIndexes(store: HistoryStore, transaction: WriteTransaction, target: number): void {
  const before = readBounds(store);
  if (before === INITIAL) return;
  for (let index = before.oldest; index <= before.index; index++)
    transaction.removeMeta(TABLE, eventKey(index));
  const index = Math.max(before.index, target);
  transaction.putMeta(TABLE, BOUNDS_KEY, Buffer.from(JSON.stringify({ index, oldest: index + 1, bytes: 0 })));
}

function eventKey(index: number): Buffer {
  const key = Buffer.allocUnsafe(8);
  key.writeBigUInt64BE(BigInt(index));
  return key;
}

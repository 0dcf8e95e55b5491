/**
 * A write transaction changes the memtables in place and keeps an undo log for `abort`. It needs no
 * isolation, because nothing else runs until it ends. For large deletes, see `prepared-delete.ts`.
 */

import { assert } from './assert.ts';
import { type ByteRange, EMPTY, isEmptyRange } from './bytes.ts';
import type { HeadEntry } from './format/head-entry.ts';
import { RecordFields } from './format/log-record.ts';
import { linkRecord } from './memtable/link-record.ts';
import type { UndoLog } from './memtable/undo-log.ts';
import type { WriteCounts } from './options.ts';
import type { DeletePreparer, PreparedDelete, Selection } from './prepared-delete.ts';
import type { HeadScan } from './read/heads.ts';
import { readAtOnce } from './read/range-read.ts';
import { upperBound } from './read/range-scan.ts';
import { StoredEvent } from './read/stored-event.ts';
import { recordFromHead } from './read/stored-record.ts';
import type { ReadView } from './read/view.ts';
import {
  CompactedError,
  type EventBatch,
  FutureRevisionError,
  type KeyRange,
  type KeyRecord,
  type RangeOptions,
  type RangeResult,
  type WriteTransaction,
} from './types.ts';

type MetaChange = readonly [table: string, key: Uint8Array, value: Uint8Array | null];

const SCAN_KEYS = 256;

export class StoreTransaction implements WriteTransaction, WriteCounts {
  /** Of the log entry. */
  readonly index: number;
  readonly term: number;
  readonly revision: number;
  puts = 0;
  putBytes = 0;
  createdKeys = 0;
  deletedKeys = 0;
  readonly #view: ReadView;
  readonly #firstRecord: number;
  readonly #undo: UndoLog;
  readonly #preparer: DeletePreparer;
  readonly #end: (committed: StoreTransaction | null) => void;
  /** The source of the first changes, if any. */
  #adopted: PreparedDelete | null = null;
  #meta: MetaChange[] = [];
  #compactRevision: number;
  #open = true;

  constructor(
    view: ReadView,
    undo: UndoLog,
    preparer: DeletePreparer,
    index: number,
    term: number,
    end: (committed: StoreTransaction | null) => void,
  ) {
    this.index = index;
    this.term = term;
    this.#view = view;
    this.#undo = undo;
    this.#preparer = preparer;
    this.#end = end;
    this.#compactRevision = view.compactRevision;
    this.revision = view.revision + 1;
    this.#firstRecord = view.records.active.count;
  }

  get changeCount(): number {
    return this.puts + this.deletedKeys;
  }

  put(key: Uint8Array, value: Uint8Array, lease: bigint): void {
    assert(this.#open, 'a transaction ends once');
    assert(key.length > 0, 'a key has at least one byte');
    const { heads } = this.#view;
    const entry = heads.touch(key);
    const before = heads.active.head(entry);
    const alive = before !== null && !before.tombstone;
    const fields = new RecordFields();
    fields.value = value;
    fields.createRevision = alive ? before.createRevision : this.revision;
    fields.version = alive ? before.version + 1 : 1;
    fields.lease = lease;
    this.#append(key, entry, before, fields);
    this.puts++;
    this.putBytes += key.length + value.length;
    if (!alive) this.createdKeys++;
  }

  deleteRange(range: KeyRange, deleted?: KeyRecord[], loadBytes = 0): number {
    assert(this.#open, 'a transaction ends once');
    const { heads } = this.#view;
    if (range.end === null) {
      const head = heads.lookup(range.key);
      if (head === null || head.tombstone) return 0;
      this.#delete(range.key, head, deleted);
      return 1;
    }
    const selection = { low: range.key, high: upperBound(range) };
    if (isEmptyRange(selection.low, selection.high)) return 0;
    const before = this.deletedKeys;
    const prepared = this.#takePrepared(selection, deleted !== undefined);
    if (prepared === null) this.#deleteScanned(selection, deleted, loadBytes);
    else {
      if (deleted !== undefined) for (const record of prepared.previous!) deleted.push(record);
      this.#adopt(prepared);
    }
    return this.deletedKeys - before;
  }

  deleteLeased(lease: bigint): void {
    assert(this.#open, 'a transaction ends once');
    const prepared = this.#takePrepared(lease);
    if (prepared !== null) {
      this.#adopt(prepared);
      return;
    }
    const { heads } = this.#view;
    const keys = heads.leaseKeys(lease, EMPTY, this.#tooManyKeys);
    if (keys.length >= this.#tooManyKeys) this.#preparer.start(this.#view, lease);
    for (const key of keys) this.#delete(key, heads.lookup(key)!, undefined);
  }

  /** Only the first change can be prepared, because its memtables replace the active ones. */
  #takePrepared(selection: Selection, needsPrevious = false): PreparedDelete | null {
    return this.changeCount === 0 ? this.#preparer.take(selection, needsPrevious) : null;
  }

  /** From how many keys on a delete is prepared. */
  get #tooManyKeys(): number {
    return this.changeCount === 0 ? this.#preparer.minKeys : Number.POSITIVE_INFINITY;
  }

  #deleteScanned(range: ByteRange, deleted: KeyRecord[] | undefined, loadBytes: number): void {
    const { heads } = this.#view;
    for (let at: Uint8Array | null = range.low; at !== null; ) {
      const { items, next }: HeadScan = heads.scan(at, range.high, false, SCAN_KEYS);
      // Most deletes end with their first scan, and need no count.
      const mayBeLarge = next !== null && Number.isFinite(this.#tooManyKeys);
      const keys = mayBeLarge ? heads.count(at, range.high) : items.length;
      if (keys >= this.#tooManyKeys) this.#preparer.start(this.#view, range, deleted ? loadBytes : null);
      for (const { key, head } of items) this.#delete(key, head, deleted);
      at = next;
    }
  }

  #adopt(prepared: PreparedDelete): void {
    const { layer, segment, events } = prepared;
    const view = this.#view;
    view.heads.replaceActive(layer);
    view.records.replaceActive(segment);
    view.rangeCache.changedBetween(events[0]!.key, events.at(-1)!.key, this.revision);
    view.revision = view.deleteRevision = this.revision;
    this.deletedKeys = events.length;
    this.#adopted = prepared;
  }

  #delete(key: Uint8Array, before: HeadEntry, deleted: KeyRecord[] | undefined): void {
    const fields = new RecordFields();
    fields.tombstone = true;
    this.#view.deleteRevision = this.revision;
    this.#append(key, this.#view.heads.touch(key, before), before, fields);
    this.deletedKeys++;
    deleted?.push(recordFromHead(before, this.#view.records));
  }

  #append(key: Uint8Array, entry: number, before: HeadEntry | null, fields: RecordFields): void {
    const { heads, records, compactRevision } = this.#view;
    const layer = heads.active;
    this.#undo.note(layer, entry, before);
    // A tombstone below the compact revision may already be removed, so start a new chain.
    const chained = before !== null && !(before.tombstone && before.main < compactRevision) ? before : null;
    fields.key = key;
    fields.main = this.revision;
    fields.sub = this.changeCount;
    if (chained !== null) linkRecord(fields, chained, records);
    records.active.append(fields);
    layer.set(entry, fields);
    this.#view.rangeCache.changed(key, fields.main, fields.sub);
    this.#view.revision = this.revision;
  }

  range(options: RangeOptions): RangeResult {
    return readAtOnce(this.#view, options, null);
  }

  get(key: Uint8Array): KeyRecord | null {
    return this.#view.get(key);
  }

  putMeta(table: string, key: Uint8Array, value: Uint8Array): void {
    assert(this.#open, 'a transaction ends once');
    this.#meta.push([table, Buffer.from(key), Buffer.from(value)]);
  }

  removeMeta(table: string, key: Uint8Array): void {
    assert(this.#open, 'a transaction ends once');
    this.#meta.push([table, Buffer.from(key), null]);
  }

  compact(revision: number): void {
    assert(this.#open, 'a transaction ends once');
    if (revision <= this.#compactRevision) throw new CompactedError('the revision was compacted already');
    if (revision > this.#view.revision) throw new FutureRevisionError('the revision is in the future');
    this.#compactRevision = revision;
  }

  commit(fold?: (batch: EventBatch | null) => void): EventBatch | null {
    assert(this.#open, 'a transaction ends once');
    this.#open = false;
    this.#undo.clear();
    const batch = this.changeCount === 0 ? null : this.#batch();
    fold?.(batch);
    const view = this.#view;
    for (const [table, key, value] of this.#meta) view.meta.apply(table, key, value);
    view.compactRevision = view.records.compactRevision = this.#compactRevision;
    this.#end(this);
    return batch;
  }

  #batch(): EventBatch {
    const { revision } = this;
    if (this.#adopted === null) return { revision, events: this.#eventsFrom(this.#firstRecord) };
    let { events, eventBytes: lastingBytes } = this.#adopted;
    for (const event of this.#eventsFrom(events.length)) {
      events.push(event.retain());
      lastingBytes += event.length;
    }
    return { revision, events, lastingBytes };
  }

  #eventsFrom(first: number): StoredEvent[] {
    const segment = this.#view.records.active;
    const events = new Array<StoredEvent>(segment.count - first);
    for (let i = first; i < segment.count; i++)
      events[i - first] = new StoredEvent(segment.frame(i), segment.sub(i));
    return events;
  }

  abort(): void {
    assert(this.#open, 'a transaction ends once');
    this.#open = false;
    for (const { key } of this.#eventsFrom(this.#firstRecord)) this.#view.rangeCache.reverted(key);
    this.#undo.rollBack(this.#view.heads.active);
    if (this.#adopted !== null) this.#view.heads.discardActive();
    this.#view.records.active.truncate(this.#firstRecord);
    this.#view.revision = this.revision - 1;
    this.#end(null);
  }
}

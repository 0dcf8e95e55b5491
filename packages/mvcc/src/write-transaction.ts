/**
 * A write transaction changes the memtables in place and keeps an undo log for `abort`. It needs no
 * isolation, because nothing else runs until it ends.
 */

import { assert } from './assert.ts';
import { isEmptyRange } from './bytes.ts';
import type { HeadEntry } from './format/head-entry.ts';
import { RecordFields } from './format/log-record.ts';
import { linkRecord } from './memtable/link-record.ts';
import type { UndoLog } from './memtable/undo-log.ts';
import type { WriteCounts } from './options.ts';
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
  readonly #end: (committed: StoreTransaction | null) => void;
  #meta: MetaChange[] = [];
  #compactRevision: number;
  #open = true;

  constructor(
    view: ReadView,
    undo: UndoLog,
    index: number,
    term: number,
    end: (committed: StoreTransaction | null) => void,
  ) {
    this.index = index;
    this.term = term;
    this.#view = view;
    this.#undo = undo;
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

  deleteRange(range: KeyRange, deleted?: KeyRecord[]): number {
    assert(this.#open, 'a transaction ends once');
    const { heads } = this.#view;
    if (range.end === null) {
      const head = heads.lookup(range.key);
      if (head === null || head.tombstone) return 0;
      this.#delete(range.key, head, deleted);
      return 1;
    }
    const high = upperBound(range);
    if (isEmptyRange(range.key, high)) return 0;
    let count = 0;
    for (let at: Uint8Array | null = range.key; at !== null; ) {
      const { items, next } = heads.scan(at, high, false, SCAN_KEYS);
      for (const { key, head } of items) this.#delete(key, head, deleted);
      count += items.length;
      at = next;
    }
    return count;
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
    const batch = this.changeCount === 0 ? null : { revision: this.revision, events: this.#events() };
    fold?.(batch);
    const view = this.#view;
    for (const [table, key, value] of this.#meta) view.meta.apply(table, key, value);
    view.compactRevision = view.records.compactRevision = this.#compactRevision;
    this.#end(this);
    return batch;
  }

  #events(): StoredEvent[] {
    const segment = this.#view.records.active;
    const events = new Array<StoredEvent>(segment.count - this.#firstRecord);
    for (let i = this.#firstRecord; i < segment.count; i++) {
      events[i - this.#firstRecord] = new StoredEvent(segment.frame(i), segment.sub(i));
    }
    return events;
  }

  abort(): void {
    assert(this.#open, 'a transaction ends once');
    this.#open = false;
    for (const { key } of this.#events()) this.#view.rangeCache.reverted(key);
    this.#undo.rollBack(this.#view.heads.active);
    this.#view.records.active.truncate(this.#firstRecord);
    this.#view.revision = this.revision - 1;
    this.#end(null);
  }
}

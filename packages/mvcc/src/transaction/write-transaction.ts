/**
 * A write transaction changes the memtables in place and keeps an undo log for `abort`. It needs no
 * isolation, because nothing else runs until it ends. For long ones, see `transaction-slot.ts`.
 */

import { assert } from '../assert.ts';
import { copyBytes, EMPTY, isEmptyRange } from '../bytes.ts';
import type { HeadEntry } from '../format/head-entry.ts';
import { RecordFields } from '../format/log-record.ts';
import type { UndoLog } from '../memtable/undo-log.ts';
import type { StoreLimits, WriteCounts } from '../options.ts';
import { type HeadScan, LIVE_ONLY } from '../read/heads.ts';
import { beginRange, readAtOnce } from '../read/range-read.ts';
import { upperBound } from '../read/range-scan.ts';
import type { ReadView } from '../read/view.ts';
import { linkRecord } from '../records/link-record.ts';
import { StoredEvent } from '../records/stored-event.ts';
import { recordFromHead, valueLengthOf } from '../records/stored-record.ts';
import { GAPS_TABLE, gapRow } from '../revision-gaps.ts';
import { runToEnd, type Steps } from '../steps.ts';
import {
  CompactedError,
  type EventBatch,
  FutureRevisionError,
  type KeyMeter,
  type KeyRange,
  type KeyRecord,
  type MeasuredKeys,
  type RangeOptions,
  type RangeResult,
  type WriteTransaction,
} from '../types.ts';
import type { PrivateMemtables } from './private-memtables.ts';

type MetaChange = readonly [table: string, key: Uint8Array, value: Uint8Array | null];

/** Of deleted records that a caller may load in one step. */
const STEP_BYTES = 1024 * 1024;
/** On a fast machine. */
const DELETES_PER_MS = 400;
/** Counting a lease's keys means reading them. One that has so many is taken to have very many more. */
const LONG_LEASE_KEYS = 16_384;
/** The size of each may have to come from the disk. */
const MEASURED_PER_STEP = 128;
/** The caller visits them in one piece. Members act on the list, so all must have the same limit. */
const MAX_DETACHED_LEASES = 50_000;

export interface TransactionHost {
  readonly undo: UndoLog;
  readonly limits: StoreLimits;
  readonly monotonicMs: () => number;
  run<Result>(transaction: StoreTransaction, steps: Steps<Result>): Result;
  end(committed: StoreTransaction | null): void;
}

export class StoreTransaction implements WriteTransaction, WriteCounts {
  /** Of the log entry. */
  readonly index: number;
  readonly term: number;
  readonly revision: number;
  annotation: Uint8Array = EMPTY;
  puts = 0;
  putBytes = 0;
  createdKeys = 0;
  deletedKeys = 0;
  isResumed = false;
  meter: KeyMeter | null = null;
  readonly detachedLeases: bigint[] = [];
  /** An estimate of the time that its large deletes take, known as soon as they begin. */
  foreseenMs = 0;
  readonly #host: TransactionHost;
  readonly #view: ReadView;
  readonly #private: PrivateMemtables | null;
  /** Its place in the shared memtable, which a flush may replace while the transaction is suspended. */
  #firstRecord: number;
  #meta: MetaChange[] = [];
  #compactRevision: number;
  #open = true;

  /** @param memtables null to change those that all transactions share */
  constructor(
    host: TransactionHost,
    view: ReadView,
    memtables: PrivateMemtables | null,
    index: number,
    term: number,
  ) {
    this.index = index;
    this.term = term;
    this.#host = host;
    this.#view = view;
    this.#private = memtables;
    this.#compactRevision = view.compactRevision;
    this.revision = view.revision + 1;
    this.#firstRecord = view.records.active.count;
    memtables?.swap();
  }

  /** Whether a read would see changes if the transaction were suspended. */
  get hasSharedChanges(): boolean {
    return this.#private === null && this.changeCount > 0;
  }

  run<Result>(steps: Steps<Result>): Result {
    return this.#host.run(this, steps);
  }

  suspend(): void {
    this.#open = false;
    this.#private?.swap();
  }

  resume(): this {
    this.#open = this.isResumed = true;
    this.#firstRecord = this.#view.records.active.count;
    this.#private?.swap();
    return this;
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
    return runToEnd(this.deleteRangeInSteps(range, deleted && ((record) => deleted.push(record))));
  }

  *deleteRangeInSteps(range: KeyRange, visit?: (deleted: KeyRecord) => void): Steps<number> {
    assert(this.#open, 'a transaction ends once');
    const { heads, records } = this.#view;
    if (range.end === null) {
      const head = heads.lookup(range.key);
      if (head === null || head.tombstone) return 0;
      this.#delete(range.key, head, visit);
      return 1;
    }
    const high = upperBound(range);
    if (isEmptyRange(range.key, high)) return 0;
    const before = this.deletedKeys;
    for (let at: Uint8Array | null = range.key; at !== null;) {
      const { items, next }: HeadScan = heads.scan(at, high, LIVE_ONLY, this.#host.limits.deleteStepKeys);
      // Most deletes end with their first scan, and need no count.
      if (at === range.key && next !== null) this.#expectDeletes(heads.count(at, high));
      at = next;
      records.peekedBytes = 0;
      for (const { key, head } of items) {
        if (records.peekedBytes >= STEP_BYTES) {
          at = key;
          break;
        }
        this.#delete(key, head, visit);
      }
      if (at !== null) yield;
    }
    return this.deletedKeys - before;
  }

  #expectDeletes(count: number): void {
    const { active } = this.#view.heads;
    this.foreseenMs += count / DELETES_PER_MS;
    // A large layer would take long to double.
    if (this.#private !== null) active.reserve(active.count + count);
  }

  *deleteLeasedInSteps(leases: readonly bigint[], begin?: (lease: bigint) => boolean): Steps<void> {
    assert(this.#open, 'a transaction ends once');
    const { heads } = this.#view;
    const { deleteStepKeys } = this.#host.limits;
    for (const lease of leases) {
      if (begin?.(lease) === false) return;
      for (let at: Uint8Array | undefined = EMPTY; at !== undefined;) {
        const keys = heads.leaseKeys(lease, at, deleteStepKeys + 1);
        if (at === EMPTY && keys.length > deleteStepKeys) this.#expectLease(lease);
        at = keys.length > deleteStepKeys ? copyBytes(keys.pop()!) : undefined;
        for (const key of keys) this.#delete(key, heads.lookup(key)!);
        if (at !== undefined) yield;
      }
    }
  }

  #expectLease(lease: bigint): void {
    if (this.#private !== null) return;
    const { length } = this.#view.heads.leaseKeys(lease, EMPTY, LONG_LEASE_KEYS);
    if (length === LONG_LEASE_KEYS) this.foreseenMs = Number.MAX_VALUE;
  }

  #delete(key: Uint8Array, before: HeadEntry, visit?: (deleted: KeyRecord) => void): void {
    const fields = new RecordFields();
    fields.tombstone = true;
    this.#view.deleteRevision = this.revision;
    this.#append(key, this.#view.heads.touch(key, before), before, fields);
    this.deletedKeys++;
    visit?.(recordFromHead(before, this.#view.records));
  }

  #append(key: Uint8Array, entry: number, before: HeadEntry | null, fields: RecordFields): void {
    const { heads, records, pins, compactRevision } = this.#view;
    const layer = heads.active;
    if (before !== null && before.lease !== 0n && before.lease !== fields.lease)
      this.#noteDetached(before.lease);
    if (this.meter?.covers(key)) {
      const former = before === null || before.tombstone ? null : valueLengthOf(before, records);
      this.meter.change(key, former, fields.tombstone ? null : fields.value.length);
    }
    if (this.#private === null) this.#host.undo.note(layer, entry, before);
    // A compacted tombstone may already be removed, so start a new chain.
    const isForgotten = before?.tombstone && before.main < pins.keptRevision(compactRevision);
    fields.key = key;
    fields.annotation = this.annotation;
    fields.main = this.revision;
    fields.sub = this.changeCount;
    if (before !== null && !isForgotten) linkRecord(fields, before, records);
    records.active.append(fields);
    layer.set(entry, fields.asHeadAfter(before));
    if (this.#private === null) this.#view.rangeCache.changed(key, fields.main, fields.sub);
    else this.#private.noteChange();
    this.#view.revision = this.revision;
  }

  #noteDetached(lease: bigint): void {
    const leases = this.detachedLeases;
    if (leases.length < MAX_DETACHED_LEASES && leases.at(-1) !== lease) leases.push(lease);
  }

  range(options: RangeOptions): RangeResult {
    return readAtOnce(this.#view, options, null);
  }

  count(low: Uint8Array, high: Uint8Array): number {
    return this.#view.heads.count(low, high);
  }

  *rangeInSteps(options: RangeOptions): Steps<RangeResult> {
    if (options.end === null) return this.range(options);
    const scan = beginRange(this.#view, options, null);
    const { monotonicMs } = this.#host;
    for (;;) {
      // With its deadline reached, a scan reads one batch.
      const result = scan.step(monotonicMs, monotonicMs());
      if (result !== null) return result;
      yield;
    }
  }

  *measureInSteps(low: Uint8Array, high: Uint8Array | null, maxKeys: number): Steps<MeasuredKeys> {
    const { heads, records } = this.#view;
    let keys = 0;
    let bytes = 0;
    for (let at = isEmptyRange(low, high) ? null : low; at !== null;) {
      const { items, next }: HeadScan = heads.scan(at, high, LIVE_ONLY, MEASURED_PER_STEP);
      for (const { key, head } of items) {
        if (keys === maxKeys) return { keys, bytes, next: copyBytes(key) };
        keys++;
        bytes += key.length + valueLengthOf(head, records);
      }
      at = next;
      if (at !== null) yield;
    }
    return { keys, bytes, next: null };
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

  skipTo(revision: number): void {
    const view = this.#view;
    assert(this.changeCount === 0 && revision >= view.revision, 'revisions are skipped forward and alone');
    this.putMeta(GAPS_TABLE, ...gapRow(view.gaps.openAfter ?? view.revision, revision));
    view.revision = revision;
  }

  commit(fold?: (batch: EventBatch | null) => void): EventBatch | null {
    assert(this.#open, 'a transaction ends once');
    const batch = this.changeCount === 0 ? null : this.#batch();
    this.#open = false;
    this.#host.undo.clear();
    try {
      fold?.(batch);
    } finally {
      this.#finish();
    }
    return batch;
  }

  #finish(): void {
    const view = this.#view;
    for (const [table, key, value] of this.#meta) view.meta.apply(table, key, value);
    if (this.changeCount === 0 && this.#meta.some(([table]) => table === GAPS_TABLE))
      view.gaps = view.readGaps();
    view.compactRevision = view.records.compactRevision = this.#compactRevision;
    this.#host.end(this);
  }

  #batch(): EventBatch {
    return this.#private?.publish() ?? { revision: this.revision, events: this.#events() };
  }

  #events(): StoredEvent[] {
    const segment = this.#view.records.active;
    const first = this.#firstRecord;
    const events = new Array<StoredEvent>(segment.count - first);
    for (let i = first; i < segment.count; i++)
      events[i - first] = new StoredEvent(segment.frame(i), segment.sub(i));
    return events;
  }

  abort(): void {
    assert(this.#open, 'a transaction ends once');
    this.#open = false;
    if (this.#private === null) this.#rollBack();
    else this.#private.swap();
    this.#host.end(null);
  }

  #rollBack(): void {
    const { heads, records, rangeCache } = this.#view;
    for (const { key } of this.#events()) rangeCache.reverted(key);
    this.#host.undo.rollBack(heads.active);
    if (this.changeCount > 0) heads.reverted();
    records.active.truncate(this.#firstRecord);
    this.#view.revision = this.revision - 1;
  }
}

/**
 * Prepares a large delete over many turns, so that the event loop goes on, and reads of the revision before.
 *
 *   deleteRange ──too many keys──> StoreBusyError; the caller aborts, and tries the entry again and again
 *        meanwhile: the memtables are flushed, and the tombstones are written to new ones that no read sees
 *   deleteRange ──the same keys──> the new memtables take the place of the empty ones, in one step
 *
 * No other transaction can begin in between, so the keys stay the same. The result equals that of a delete in
 * one piece, and members may differ in which way they take.
 */
import { type ByteRange, copyBytes, EMPTY, equalBytes } from './bytes.ts';
import type { HeadEntry } from './format/head-entry.ts';
import { RecordFields } from './format/log-record.ts';
import { HeadLayer } from './memtable/head-layer.ts';
import { linkRecord } from './memtable/link-record.ts';
import { RecordSegment } from './memtable/record-segment.ts';
import type { HeadScan } from './read/heads.ts';
import { StoredEvent } from './read/stored-event.ts';
import { heldBytesOf, recordFromHead } from './read/stored-record.ts';
import type { ReadView } from './read/view.ts';
import { type Done, type KeyRecord, StoreBusyError } from './types.ts';

/** The keys in a range, or those attached to a lease. */
export type Selection = ByteRange | bigint;

/** The smallest prepared delete takes this many turns. */
const MIN_SLICES = 10;
/** Of deleted records that are loaded in one turn. */
const SLICE_BYTES = 8 * 1024 * 1024;

/** The tombstones of the next revision. */
export class PreparedDelete {
  readonly selection: Selection;
  readonly layer = new HeadLayer();
  readonly segment = new RecordSegment();
  /** They stay valid for good, so that nobody has to copy them all in the turn of the commit. */
  readonly events: StoredEvent[] = [];
  eventBytes = 0;
  /** The deleted records, if they are wanted. */
  readonly previous: KeyRecord[] | null;
  readonly #maxLoadedBytes: number;
  #loadedBytes = 0;
  readonly #view: ReadView;
  #next: Uint8Array | null;

  /** @param loadBytes the memory for loading the deleted records; null if they are not wanted */
  constructor(view: ReadView, selection: Selection, loadBytes: number | null) {
    this.previous = loadBytes === null ? null : [];
    this.#maxLoadedBytes = loadBytes ?? 0;
    this.#view = view;
    this.selection = selection;
    this.#next = typeof selection === 'bigint' ? EMPTY : selection.low;
    if (typeof selection !== 'bigint') this.layer.reserve(view.heads.count(selection.low, selection.high));
  }

  /** Writes up to `maxKeys` more tombstones. Returns whether those were the last. */
  step(maxKeys: number): boolean {
    const { layer, segment, events } = this;
    const { items, next } = this.#scan(this.#next!, maxKeys);
    const pauseAtBytes = this.#loadedBytes + SLICE_BYTES;
    for (const { key, head } of items) {
      if (this.#loadedBytes >= pauseAtBytes) {
        this.#next = key;
        return false;
      }
      this.previous?.push(this.#recordOf(head));
      const fields = new RecordFields();
      fields.tombstone = true;
      fields.key = key;
      fields.main = this.#view.revision + 1;
      fields.sub = events.length;
      linkRecord(fields, head, this.#view.records);
      segment.append(fields);
      layer.set(layer.add(key, head), fields);
      const frame = segment.frame(fields.sub);
      const event = new StoredEvent(frame, fields.sub);
      segment.share(frame.bytes);
      events.push(event);
      this.eventBytes += event.length;
    }
    this.#next = next;
    return next === null;
  }

  #recordOf(head: HeadEntry): KeyRecord {
    const record = recordFromHead(head, this.#view.records);
    if (this.#loadedBytes < this.#maxLoadedBytes) this.#loadedBytes += heldBytesOf(record);
    return record;
  }

  #scan(from: Uint8Array, maxKeys: number): HeadScan {
    const { selection } = this;
    const { heads } = this.#view;
    if (typeof selection !== 'bigint') return heads.scan(from, selection.high, false, maxKeys);
    const keys = heads.leaseKeys(selection, from, maxKeys + 1);
    const items = keys.slice(0, maxKeys).map((key) => ({ key, head: heads.lookup(key)! }));
    return { items, next: keys[maxKeys] ?? null };
  }
}

export interface DeletePreparerOptions {
  /** `StoreLimits.preparedDeleteKeys`. */
  readonly minKeys: number;
  readonly afterPoll: (callback: () => void) => void;
  /** Leaves both active memtables without changes. */
  readonly flush: (done: Done) => void;
  readonly fail: (error: Error) => void;
}

/** Holds the one delete that is being prepared, or is ready. */
export class DeletePreparer {
  readonly minKeys: number;
  readonly #options: DeletePreparerOptions;
  #delete: PreparedDelete | null = null;
  /** How many of the flush and the tombstones are still missing. */
  #missing = 0;

  constructor(options: DeletePreparerOptions) {
    this.#options = options;
    this.minKeys = options.minKeys;
  }

  /** @throws StoreBusyError while a delete is being prepared */
  admit(): void {
    if (this.#missing > 0) throw busy();
  }

  /** Starts to prepare a delete in the next turn. @throws StoreBusyError always */
  start(view: ReadView, selection: Selection, loadBytes: number | null = null): never {
    const prepared = new PreparedDelete(view, copyOf(selection), loadBytes);
    this.#delete = prepared;
    this.#missing = 2;
    this.#options.afterPoll(() => {
      if (this.#delete !== prepared) return;
      // The flush fails only if the store has failed or is closed.
      this.#options.flush((error) => {
        if (this.#delete !== prepared) return;
        if (error === null) this.#missing--;
        else this.discard();
      });
      this.#slice(prepared);
    });
    throw busy();
  }

  #slice(prepared: PreparedDelete): void {
    if (this.#delete !== prepared) return;
    try {
      if (prepared.step(Math.ceil(this.minKeys / MIN_SLICES))) this.#missing--;
      else this.#options.afterPoll(() => this.#slice(prepared));
    } catch (error) {
      this.discard();
      this.#options.fail(error as Error);
    }
  }

  /** Hands over the delete of `selection`, if that is ready. */
  take(selection: Selection, needsPrevious: boolean): PreparedDelete | null {
    const prepared = this.#delete;
    if (prepared === null || this.#missing > 0 || !isSame(prepared.selection, selection)) return null;
    if (needsPrevious && prepared.previous === null) return null;
    this.#delete = null;
    return prepared;
  }

  /** Call this whenever the store changes or closes. */
  discard(): void {
    this.#delete = null;
    this.#missing = 0;
  }
}

function busy(): StoreBusyError {
  return new StoreBusyError('a large delete is being prepared');
}

function copyOf(selection: Selection): Selection {
  if (typeof selection === 'bigint') return selection;
  return { low: copyBytes(selection.low), high: selection.high && copyBytes(selection.high) };
}

function isSame(one: Selection, other: Selection): boolean {
  if (typeof one === 'bigint' || typeof other === 'bigint') return one === other;
  const hasSameEnd = one.high && other.high ? equalBytes(one.high, other.high) : one.high === other.high;
  return hasSameEnd && equalBytes(one.low, other.low);
}

/**
 * An open snapshot. The meta tables are copied when it opens; records are read from `log` on demand.
 *
 * It holds every record at or above its compact revision C, and below C the newest record of each live key.
 * That makes it independent of physical removal, and so identical on all members. Superseded records that are
 * still on disk are found through their successors' pointers, as in `../read/hash.ts`.
 */

import { corruption } from '../backend/backend.ts';
import { copyBytes, EMPTY, equalBytes, fromLatin1, latin1 } from '../bytes.ts';
import { FrameReader, FrameWriter } from '../format/frames.ts';
import { META } from '../format/tables.ts';
import { RevisionMap } from '../read/revision-map.ts';
import type { SlicedWork } from '../read/sliced.ts';
import type { ReadView } from '../read/view.ts';
import { LogCursor } from '../records/log-cursor.ts';
import { retain, retainCopy } from '../records/retain.ts';
import { metaTable } from '../rows/key-codec.ts';
import { openMetaRow } from '../rows/meta-row.ts';
import type { MetaRow, SnapshotInfo, SnapshotRecord, StoreSnapshot } from '../snapshot-types.ts';
import { CHUNK_HEADER_BYTES } from './chunks.ts';

/** The rest of a slice is for the caller, who hashes and sends what was read. */
const READ_SHARE = 0.7;

/** Protects an open snapshot's data from flushes and removal. */
export interface SnapshotPin {
  readonly info: SnapshotInfo;
  /** The revision up to which removal had finished when the snapshot was opened. */
  readonly removalFinished: number;
  /** See `StoreSnapshot.markBrief`. */
  isBrief: boolean;
  /** Reports the bytes of records that a slice has given. */
  onRead(bytes: number): void;
  /** Allows the meta tables to be flushed again. */
  rowsCopied(): void;
  /** Allows removal to continue. Idempotent. */
  release(): void;
}

export interface SnapshotContext {
  readonly view: ReadView;
  readonly pin: SnapshotPin;
  readonly monotonicMs: () => number;
  /** How long a slice may take that begins now. */
  readonly sliceMs: () => number;
  /** @throws when the store was closed or replaced */
  readonly check: () => void;
}

/** Target size of a chunk. */
export const BLOCK_BYTES = 256 << 10;
const ROWS_PER_CLOCK_CHECK = 64;

/** Meta rows in chunk format, `{ table, key, value }*`, with room for the header in front. */
export interface RowBlock {
  readonly bytes: Uint8Array;
  readonly rows: number;
  readonly tables: ReadonlySet<string>;
}

export interface OpenSnapshot extends StoreSnapshot {
  readonly info: SnapshotInfo;
  /** The meta rows, ready to be sent. */
  readonly blocks: readonly RowBlock[];
  /** Throws if the snapshot is closed, or its store was closed or replaced. */
  check(): void;
}

/** Opens a snapshot in time slices, then serves its reads. */
export class SnapshotReader implements SlicedWork<OpenSnapshot> {
  readonly #context: SnapshotContext;
  readonly #blocks: RowBlock[] = [];
  readonly #tables: string[] = [];
  #block = newBlock();
  #blockTables = new Set<string>();
  #rows = 0;
  /** Where copying resumes; null when all tables are copied. */
  #tableFrom: Uint8Array | null = EMPTY;
  #rowFrom: Uint8Array = EMPTY;
  readonly #superseded = new RevisionMap();
  readonly #pointers: LogCursor;
  #records: LogCursor;
  #closed = false;

  constructor(context: SnapshotContext) {
    this.#context = context;
    const { view, pin } = context;
    this.#pointers = LogCursor.afterRemoval(view.records, pin.removalFinished, pin.info.compactRevision);
    this.#records = this.#allRecords();
  }

  #allRecords(): LogCursor {
    const { view, pin } = this.#context;
    return new LogCursor(view.records, 0, pin.info.revision);
  }

  step(clockMs: () => number, deadlineMs: number): OpenSnapshot | null {
    this.#context.check();
    while (this.#tableFrom !== null) {
      if (!this.#copyTable(this.#tableFrom, clockMs, deadlineMs)) return null;
    }
    if (this.#rows > 0) this.#endBlock();
    this.#context.pin.rowsCopied();
    if (!this.#findSuperseded(() => clockMs() >= deadlineMs)) return null;
    const { info } = this.#context.pin;
    return {
      ...info,
      info,
      metaTables: this.#tables,
      blocks: this.#blocks,
      metaRows: (table) => rowsOf(this.#blocks, table),
      readRecords: (maxBytes) => this.#readRecords(maxBytes),
      visitRecords: (maxBytes, visit) => this.#visitRecords(maxBytes, visit),
      rewind: () => {
        this.#records = this.#allRecords();
      },
      markBrief: () => {
        this.#context.pin.isBrief = true;
      },
      check: () => this.#check(),
      close: () => {
        this.#closed = true;
        this.#context.pin.release();
      },
    };
  }

  /** Copies rows of the first table at or above the table key `from`. @returns whether the table is done */
  #copyTable(from: Uint8Array, clockMs: () => number, deadlineMs: number): boolean {
    const { reader } = this.#context.view;
    let name: Uint8Array | null = null;
    reader.scan(META, { low: from, high: null }, (key, value) => {
      openMetaRow(reader, key, value);
      name = copyBytes(key.subarray(0, key.indexOf(0)));
      return false;
    });
    if (name === null) {
      // There may be more, since long keys share a row.
      const copied = this.#blocks.reduce((sum, { rows }) => sum + rows, this.#rows);
      if (copied < reader.rowCount(META)) throw corruption(reader, `rows of table ${META} are missing`);
      this.#tableFrom = null;
      return true;
    }
    const table = latin1(name);
    let untilClockCheck = ROWS_PER_CLOCK_CHECK;
    let ended = true;
    metaTable(table).scan(reader, this.#rowFrom, (key, value) => {
      if (untilClockCheck-- === 0) {
        if (clockMs() >= deadlineMs) {
          this.#rowFrom = copyBytes(key);
          ended = false;
          return false;
        }
        untilClockCheck = ROWS_PER_CLOCK_CHECK;
      }
      this.#addRow(name!, key, value);
      this.#blockTables.add(table);
      return true;
    });
    if (this.#tables[this.#tables.length - 1] !== table) this.#tables.push(table);
    this.#tableFrom = ended ? Buffer.from(`${table}\x01`, 'latin1') : from;
    if (ended) this.#rowFrom = EMPTY;
    return ended;
  }

  #addRow(name: Uint8Array, key: Uint8Array, value: Uint8Array): void {
    const size = 12 + name.length + key.length + value.length;
    if (this.#rows > 0 && this.#block.used + size > BLOCK_BYTES) this.#endBlock();
    this.#block.frame(name, 0, name.length);
    this.#block.frame(key, 0, key.length);
    this.#block.frame(value, 0, value.length);
    this.#rows++;
  }

  #endBlock(): void {
    this.#blocks.push({ bytes: this.#block.finish().slice(), rows: this.#rows, tables: this.#blockTables });
    this.#blockTables = new Set();
    this.#block = newBlock();
    this.#rows = 0;
  }

  /** Returns false if it ran out of time. */
  #findSuperseded(outOfTime: () => boolean): boolean {
    const { compactRevision } = this.#context.pin.info;
    return this.#pointers.scan(outOfTime, () => {
      const { previousMain: main, previousSub: sub } = this.#pointers.header;
      if (main !== 0 && main < compactRevision) this.#superseded.add(main, sub, true);
      return true;
    });
  }

  #check(): void {
    if (this.#closed) throw new Error('the snapshot is closed');
    this.#context.check();
  }

  #readRecords(maxBytes: number): SnapshotRecord[] {
    const records: SnapshotRecord[] = [];
    for (let hasEnded = false; !hasEnded && records.length === 0;) {
      hasEnded = this.#visitRecords(maxBytes, ({ main, sub, tombstone, encoded, annotation }) => {
        const record = { main, sub, tombstone, encoded: retain(encoded, 0, encoded.length, null) };
        records.push(annotation ? { ...record, annotation: retainCopy(annotation) } : record);
      });
    }
    return records;
  }

  #visitRecords(maxBytes: number, visit: (record: SnapshotRecord) => void): boolean {
    this.#check();
    const { pin, monotonicMs, sliceMs } = this.#context;
    const deadlineMs = monotonicMs() + READ_SHARE * sliceMs();
    let bytes = 0;
    const outOfTime = (): boolean => monotonicMs() >= deadlineMs;
    const hasEnded = this.#records.scan(outOfTime, (main, sub, frame) => {
      const { tombstone, annotationStart, eventStart, keyValueStart } = this.#records.header;
      if (main < pin.info.compactRevision && (tombstone || this.#superseded.get(main, sub))) return true;
      const encoded = frame.bytes.subarray(keyValueStart, frame.end);
      const annotation =
        annotationStart < eventStart ? frame.bytes.subarray(annotationStart, eventStart) : undefined;
      visit({ main, sub, tombstone, encoded, annotation });
      bytes += encoded.length + eventStart - annotationStart;
      return bytes < maxBytes;
    });
    pin.onRead(bytes);
    return hasEnded;
  }
}

function newBlock(): FrameWriter {
  const block = new FrameWriter(16 << 10);
  for (let i = 0; i < CHUNK_HEADER_BYTES; i++) block.byte(0);
  return block;
}

function* rowsOf(blocks: readonly RowBlock[], table: string): Generator<MetaRow> {
  const wanted = fromLatin1(table);
  for (const { bytes, tables } of blocks) {
    if (!tables.has(table)) continue;
    const frames = new FrameReader(bytes.subarray(CHUNK_HEADER_BYTES));
    while (!frames.ended) {
      const [name, key, value] = [frames.frame(), frames.frame(), frames.frame()];
      if (equalBytes(name, wanted)) yield { key, value };
    }
  }
}

/**
 * Converts a store of format 1 or 2, which have no checksums, by copying it into a new file. The index is
 * built anew on the way. Only the final rename changes what is in use, so after a crash the conversion starts
 * over, and after a failure the earlier release still opens the store.
 */

import {
  type Backend,
  BackendError,
  type BackendReader,
  corruption,
  type StagingDatabase,
} from './backend/backend.ts';
import { copyBytes, EMPTY, successor } from './bytes.ts';
import type { Row } from './collections/sorted-rows.ts';
import { KeyValueParts } from './format/key-value.ts';
import {
  CHECKSUM_BYTES,
  isWellFormed,
  RecordFields,
  RecordHeader,
  readRecordHeader,
} from './format/log-record.ts';
import { readMain, readSub, revisionKey } from './format/revision.ts';
import { LOG, META } from './format/tables.ts';
import { RecordSegment } from './memtable/record-segment.ts';
import type { Conversion } from './options.ts';
import { checkRowCount, readHead } from './recovery.ts';
import { sealMetaRow } from './rows/meta-row.ts';
import { FORMAT, type OlderState, readOlderState, writeApplied, writeRemoval } from './rows/state.ts';
import { readUntrustedKeyValue } from './snapshot/untrusted-record.ts';
import { appendRecords } from './writer/batches.ts';
import { IndexLoader, type LoadOptions } from './writer/index-loader.ts';

/** How much is copied in one transaction. */
const BATCH_BYTES = 4 << 20;
/** The memory of a row's objects. */
const ROW_COST_BYTES = 256;
/** The copy's size, relative to the pages in use. It has checksums, and building its index leaves holes. */
const GROWTH = 1.2;
const NAME = 'upgrade';

export interface UpgradeOptions extends LoadOptions {
  /** Null if that is not known. */
  readonly freeDiskBytes: () => number | null;
  readonly onConversion?: ((conversion: Conversion) => void) | undefined;
}

/**
 * Does nothing unless the store has an older format. The backend must not have a writer.
 * @returns the backend that takes its place, or null. `reader` is of no further use then
 * @throws BackendError, with code NO_ROOM_TO_CONVERT if the copy does not fit
 */
export function upgradeFormat(
  backend: Backend,
  reader: BackendReader,
  options: UpgradeOptions,
): Backend | null {
  const older = readOlderState(reader);
  if (older === null) return null;
  const conversion = { from: older.applied.format, to: FORMAT, bytes: reader.stats().usedBytes };
  if ((options.freeDiskBytes() ?? Number.POSITIVE_INFINITY) < GROWTH * conversion.bytes)
    throw noRoom(conversion);
  options.onConversion?.({ ...conversion, isComplete: false });
  let copy: StagingDatabase | undefined;
  try {
    copy = backend.createStaging(NAME);
    copyStore(reader, older, copy, options);
  } catch (error) {
    copy?.discard();
    const isFull = error instanceof BackendError && ['ENOSPC', 'EDQUOT'].includes(error.code);
    throw isFull ? noRoom(conversion, error) : error;
  }
  const converted = backend.adoptStaging(NAME, () => {});
  options.onConversion?.({ ...conversion, isComplete: true });
  return converted;
}

function noRoom({ from, to, bytes }: Omit<Conversion, 'isComplete'>, cause?: unknown): BackendError {
  const message =
    `the disk has no room to convert the store from format ${from} to ${to}, which needs about ` +
    `${Math.ceil((GROWTH * bytes) / 1e6)} MB for a copy. The store is unchanged, and the earlier release still opens it`;
  return new BackendError('NO_ROOM_TO_CONVERT', message, { cause });
}

function copyStore(
  reader: BackendReader,
  older: OlderState,
  copy: StagingDatabase,
  options: LoadOptions,
): void {
  const index = new IndexLoader(copy.reader, copy.writer, options);
  copyRecords(reader, copy, index, older.applied.revision);
  index.flush(older.applied.revision);
  copyMeta(reader, copy);
  copy.writer.write((transaction) => {
    writeApplied(transaction, { ...older.applied, format: FORMAT });
    writeRemoval(transaction, older.removal);
  });
  // A transaction waits for the sync of the one before it, and reports its failure.
  copy.writer.write(() => {});
  copy.writer.close();
}

function copyRecords(
  reader: BackendReader,
  copy: StagingDatabase,
  index: IndexLoader,
  revision: number,
): void {
  const parts = new KeyValueParts();
  let packed = new ArrayBuffer(0);
  let copied = 0;
  const next = { main: 0, sub: 0 };
  // Lookups in the index would overwrite the buffers of the scan, so the two take turns.
  for (let batch = readBatch(reader, next); batch.count > 0; batch = readBatch(reader, next)) {
    const records = batch.pack((bytes) => {
      if (bytes > packed.byteLength) packed = new ArrayBuffer(2 * bytes);
      return packed;
    });
    copy.writer.write((transaction) => appendRecords(transaction, records));
    for (let at = 0; at < batch.count; at++) {
      const frame = batch.frame(at);
      const head = new RecordFields();
      readHead(batch.main(at), batch.sub(at), frame, parts, head);
      const entry = index.touch(frame.bytes.subarray(parts.keyStart, parts.keyEnd));
      index.heads.active.set(entry, head);
      if (index.needsFlush) index.flush(revision);
    }
    copied += batch.count;
    batch.free();
  }
  // The copy is about to replace the original, so a scan that ended early must not pass for complete.
  checkRowCount(reader, LOG, copied);
}

/** Encodes some records in the present format, from `next` on, and moves that behind them. */
function readBatch(reader: BackendReader, next: { main: number; sub: number }): RecordSegment {
  const batch = new RecordSegment();
  const header = new RecordHeader();
  const parts = new KeyValueParts();
  const fields = new RecordFields();
  reader.scan(LOG, { low: revisionKey(next.main, next.sub), high: null }, (key, bytes) => {
    const end = bytes.length;
    const [main, sub] = [readMain(key, 0), readSub(key, 0)];
    const damaged = (): Error => corruption(reader, `the record at revision ${main} is malformed`);
    // An older record is a present one without its first field.
    const start = -CHECKSUM_BYTES;
    if ((main - next.main || sub - next.sub) < 0 || !isWellFormed(bytes, start, end)) throw damaged();
    readRecordHeader(bytes, start, header);
    // The last chance to notice damage, before it gets a checksum.
    const encoded = bytes.subarray(header.keyValueStart, end);
    if (readUntrustedKeyValue(encoded, parts) !== null || parts.modRevision !== main) throw damaged();
    fields.load(main, sub, header.tombstone, parts);
    fields.key = encoded.subarray(parts.keyStart, parts.keyEnd);
    fields.value = encoded.subarray(parts.valueStart, parts.valueEnd);
    fields.link(header);
    batch.append(fields);
    next.main = main;
    next.sub = sub + 1;
    return batch.bytes < BATCH_BYTES;
  });
  return batch;
}

function copyMeta(reader: BackendReader, copy: StagingDatabase): void {
  let copied = 0;
  for (let low: Uint8Array = EMPTY; ;) {
    const rows: Row[] = [];
    let bytes = 0;
    reader.scan(META, { low, high: null }, (key, value) => {
      rows.push({ key: copyBytes(key), value: sealMetaRow(key, value) });
      bytes += ROW_COST_BYTES + key.length + value.length;
      return bytes < BATCH_BYTES;
    });
    if (rows.length === 0) break;
    copy.writer.write((transaction) => {
      for (const { key, value } of rows) transaction.append(META, key, value);
    });
    copied += rows.length;
    low = successor(rows.at(-1)!.key);
  }
  checkRowCount(reader, META, copied);
}

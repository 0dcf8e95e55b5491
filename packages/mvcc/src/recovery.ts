/**
 * Startup recovery: rebuilds the unflushed heads by replaying `log` from the head watermark. The flush policy
 * bounds that tail, so startup time does not depend on the size of the store.
 */

import type { RecordFrame } from './backend/backend.ts';
import { BackendError, type BackendReader, corruption, damageError } from './backend/backend.ts';
import { EMPTY } from './bytes.ts';
import { KeyValueParts, readKeyValue } from './format/key-value.ts';
import { RecordFields, RecordHeader, readRecordHeader } from './format/log-record.ts';
import { FORMAT, readApplied, readManifest } from './format/state.ts';
import { META, STATE } from './format/tables.ts';
import { damageNear } from './read/checked-scan.ts';
import type { ReadView } from './read/view.ts';

/** Nothing refers to the rows of these tables, so one on a damaged page would simply seem not to exist. */
export function checkRowCounts(reader: BackendReader): void {
  for (const table of [STATE, META]) {
    const expected = reader.rowCount(table);
    let found = 0;
    reader.scan(table, { low: EMPTY, high: null }, () => ++found <= expected);
    if (found !== expected)
      throw corruption(reader, `found ${found} of the ${expected} rows of table ${table}`);
  }
}

export function checkFormat(reader: BackendReader): void {
  const applied = readApplied(reader);
  if (applied.format !== FORMAT) {
    throw new BackendError('FORMAT', `the store has format ${applied.format}, this version reads ${FORMAT}`);
  }
  if (readManifest(reader).watermark > applied.revision) {
    throw damageError('heads are newer than the records they point to');
  }
}

/** Returns the number of records replayed. */
export function replayLogTail(view: ReadView): number {
  const { watermark } = readManifest(view.reader);
  const layer = view.heads.active;
  const parts = new KeyValueParts();
  const head = new RecordFields();
  let walked = 0;
  // An empty store is at revision 1. Nothing above the watermark is removed, so each later one has a record
  // or lies in a gap.
  let lastMain = Math.max(1, watermark);
  const { gaps } = view;
  if (view.revision > watermark) layer.beginLoad(view.revision - gaps.reachedFrom(watermark));
  view.records.walk(watermark + 1, 0, view.revision, (main, sub, frame) => {
    if (main > gaps.reachedFrom(lastMain) + 1) return false;
    lastMain = main;
    walked++;
    readHead(main, sub, frame, parts, head);
    // If the key's first unflushed record is a delete or an update, the key is live on disk.
    const liveBelow = head.tombstone || head.version > 1;
    layer.set(layer.loadEntry(frame.bytes, parts.keyStart, parts.keyEnd, liveBelow), head);
    return true;
  });
  if (gaps.reachedFrom(lastMain) < view.revision) throw damageNear(view.reader, lastMain);
  return walked;
}

const header = new RecordHeader();

/** Decodes a stored record into `parts`, and the head that it stands for into `head`. */
export function readHead(
  main: number,
  sub: number,
  { bytes, start, end }: RecordFrame,
  parts: KeyValueParts,
  head: RecordFields,
): void {
  readRecordHeader(bytes, start, header);
  readKeyValue(bytes, header.keyValueStart, end, parts);
  head.load(main, sub, header.tombstone, parts);
  head.recreated = header.recreated;
  head.depth = header.depth;
  head.jumpMain = header.jumpMain;
  head.jumpSub = header.jumpSub;
}

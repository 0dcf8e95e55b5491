/** Links a new record into its key's version chain (see `../format/jump-pointers.ts`). */
import type { HeadEntry } from '../format/head-entry.ts';
import { ANCHOR_SPACING, jumpDepth } from '../format/jump-pointers.ts';
import { type RecordFields, RecordHeader, readRecordHeader } from '../format/log-record.ts';
import type { Records } from './records.ts';

const header = new RecordHeader();

/** Sets the chain fields of a new record whose predecessor is `previous`. */
export function linkRecord(fields: RecordFields, previous: HeadEntry, records: Records): void {
  fields.recreated = previous.tombstone || previous.recreated;
  fields.depth = previous.depth + 1;
  fields.previousMain = previous.main;
  fields.previousSub = previous.sub;
  const followsAnchor = previous.depth % ANCHOR_SPACING === 0;
  fields.jumpMain = followsAnchor ? previous.main : previous.jumpMain;
  fields.jumpSub = followsAnchor ? previous.sub : previous.jumpSub;
  if (fields.depth - jumpDepth(fields.depth) > ANCHOR_SPACING) {
    extendJump(fields, records);
    extendJump(fields, records);
  }
}

/** Moves the jump on to where its target jumps, unless no read can need that any more. */
function extendJump(fields: RecordFields, records: Records): void {
  if (fields.jumpMain <= records.compactRevision) return;
  const frame = records.skim(fields.jumpMain, fields.jumpSub)!;
  readRecordHeader(frame.bytes, frame.start, header);
  if (header.jumpMain === 0) return;
  fields.jumpMain = header.jumpMain;
  fields.jumpSub = header.jumpSub;
}

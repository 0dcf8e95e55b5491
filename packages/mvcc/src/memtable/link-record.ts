/** Links a new record into its key's version chain (see `../format/jump-pointers.ts`). */
import type { HeadEntry } from '../format/head-entry.ts';
import { jumpDepth } from '../format/jump-pointers.ts';
import { type RecordFields, RecordHeader, readRecordHeader } from '../format/log-record.ts';
import type { Records } from '../read/records.ts';

const header = new RecordHeader();

/** Sets the chain fields of a new record whose predecessor is `previous`. */
export function linkRecord(fields: RecordFields, previous: HeadEntry, records: Records): void {
  fields.recreated = previous.tombstone || previous.recreated;
  fields.depth = previous.depth + 1;
  fields.previousMain = fields.jumpMain = previous.main;
  fields.previousSub = fields.jumpSub = previous.sub;
  if (jumpDepth(fields.depth) === previous.depth || previous.jumpMain === 0) return;
  const frame = records.peek(previous.jumpMain, previous.jumpSub);
  // Compaction may have removed the jump target.
  if (frame === null) return;
  readRecordHeader(frame.bytes, frame.start, header);
  if (header.jumpMain === 0) return;
  fields.jumpMain = header.jumpMain;
  fields.jumpSub = header.jumpSub;
}

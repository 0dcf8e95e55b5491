/** Builds range cache entries from a page, or from an older entry and the changes since. */
import { compareBytes, equalBytes } from '../bytes.ts';
import { readVarint, varintEnd } from '../format/varint.ts';
import type { Records } from '../records/records.ts';
import { recordFromFrame, type StoredRecord } from '../records/stored-record.ts';
import { EncodedRange } from './encoded-range.ts';
import { PageBuilder } from './page-builder.ts';
import type { PagePool } from './page-pool.ts';

/** An entry ends with the record that exceeds this size. */
export const MAX_ENTRY_BYTES = 256 << 10;
/** An entry that patches have made this many times too large is built anew, which splits its span. */
const MAX_GROWTH = 2;

/** The revision of a put or a delete. */
export interface Change {
  readonly main: number;
  readonly sub: number;
}

/**
 * A copy of `old` with `changes`, which are in revision order.
 * @returns null if it would be too large, or if compaction has removed one of them
 */
export function patchRange(
  old: EncodedRange,
  changes: readonly Change[],
  records: Records,
  maxKeys: number,
  pool: PagePool,
): EncodedRange | null {
  const patches = readPatches(changes, records);
  if (patches === null) return null;
  const page = new PageBuilder(pool);
  let kept = 0;
  for (const { key, record } of patches) {
    const at = old.lowerBound(key);
    if (at > kept) page.share(old.slice(kept, at));
    if (!record.tombstone) page.record(record.encoded, 0, record.encoded.length);
    kept = at < old.count && equalBytes(old.key(at), key) ? at + 1 : at;
  }
  page.share(old.slice(kept, old.count));
  if (page.bytes > MAX_GROWTH * MAX_ENTRY_BYTES) return null;
  const patched = toEntry(page);
  return patched.count > MAX_GROWTH * maxKeys ? null : patched;
}

/** The last change of each key, in key order. */
function readPatches(changes: readonly Change[], records: Records) {
  const patches: { key: Uint8Array; record: StoredRecord }[] = [];
  let bytes = 0;
  for (const { main, sub } of changes) {
    const frame = records.peek(main, sub);
    if (frame === null) return null;
    bytes += frame.end - frame.start;
    if (bytes > MAX_ENTRY_BYTES) return null;
    const record = recordFromFrame(frame, sub);
    patches.push({ key: record.key, record });
  }
  // The sort is stable.
  patches.sort((a, b) => compareBytes(a.key, b.key));
  return patches.filter(({ key }, at) => at + 1 === patches.length || !equalBytes(key, patches[at + 1]!.key));
}

/** Copies of `range` in parts of `maxKeys` records; at least one. */
export function divideRange(range: EncodedRange, maxKeys: number): EncodedRange[] {
  return Array.from({ length: Math.max(1, Math.ceil(range.count / maxKeys)) }, (_, part) =>
    copyOf([range.slice(part * maxKeys, Math.min((part + 1) * maxKeys, range.count))]),
  );
}

export function toEntry(page: PageBuilder): EncodedRange {
  const entry = copyOf(page.finish());
  page.release?.();
  return entry;
}

/** Copies into one exactly sized buffer, since the entry is long-lived. */
function copyOf(chunks: readonly Uint8Array[]): EncodedRange {
  const length = chunks.reduce((sum, chunk) => sum + chunk.length, 0);
  const bytes = new Uint8Array(Buffer.allocUnsafeSlow(length).buffer);
  let used = 0;
  for (const chunk of chunks) {
    bytes.set(chunk, used);
    used += chunk.length;
  }
  const starts = [0];
  for (let at = 0; at < used; starts.push(at)) at = readVarint(bytes, at + 1) + varintEnd;
  return new EncodedRange(bytes, starts);
}

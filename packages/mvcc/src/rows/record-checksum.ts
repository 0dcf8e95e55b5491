/**
 * The checksums of a record in `log` (STORE-FORMAT.md). They are filled in on the way to the file, so records
 * in the memtable have none.
 *
 * A large value has a checksum of its own. A read that only follows pointers or looks at keys then leaves its
 * pages alone.
 */
import { crc32 } from '@node-rs/crc32';
import type { StoredFrame } from '../backend/backend.ts';
import { KeyValueParts, readKeyValue } from '../format/key-value.ts';
import {
  CHECKSUM_BYTES,
  FIXED_BYTES,
  hasLargeValue,
  isWellFormed,
  RecordHeader,
  readRecordHeader,
} from '../format/log-record.ts';
import { xxh32 } from '../format/xxh32.ts';
import { prefetchBytes } from '../prefetch.ts';

const header = new RecordHeader();
const parts = new KeyValueParts();

/** Ties a record to its revision, so that a changed key in `log` is noticed too. */
function seedOf(main: number, sub: number): number {
  return main ^ (main / 2 ** 32) ^ Math.imul(sub, 0x9e3779b1);
}

/** The checksum of all but a large value. It leaves the place of that value in `parts`. */
function checksumAroundValue({ bytes, view, start, end }: StoredFrame, seed: number): number {
  readRecordHeader(bytes, start, header);
  readKeyValue(bytes, header.keyValueStart, end, parts);
  return xxh32(view, parts.valueEnd, end, xxh32(view, start + CHECKSUM_BYTES, parts.valueStart, seed));
}

/** The checksum of the value in `parts`. A new view is cheaper to make than a `subarray`. */
function valueChecksum({ buffer, byteOffset }: Uint8Array): number {
  return crc32(new Uint8Array(buffer, byteOffset + parts.valueStart, parts.valueEnd - parts.valueStart));
}

export function sealRecord(frame: StoredFrame, main: number, sub: number): void {
  const { bytes, view, start, end } = frame;
  const seed = seedOf(main, sub);
  if (!hasLargeValue(bytes, start)) {
    view.setInt32(start, xxh32(view, start + CHECKSUM_BYTES, end, seed));
    return;
  }
  readRecordHeader(bytes, start, header);
  readKeyValue(bytes, header.keyValueStart, end, parts);
  view.setUint32(start + FIXED_BYTES, valueChecksum(bytes));
  view.setInt32(start, checksumAroundValue(frame, seed));
}

/**
 * Whether these are the bytes that were stored under that revision. Nothing outside the frame is read.
 * @param isValueWanted if not, a large value stays unchecked, and the caller must not use it
 */
export function isIntact(frame: StoredFrame, main: number, sub: number, isValueWanted: boolean): boolean {
  const { bytes, view, start, end } = frame;
  if (end - start <= FIXED_BYTES) return false;
  const seed = seedOf(main, sub);
  if (hasLargeValue(bytes, start)) return isLargeIntact(frame, seed, isValueWanted);
  prefetchBytes(bytes, start, end);
  return view.getInt32(start) === xxh32(view, start + CHECKSUM_BYTES, end, seed);
}

function isLargeIntact(frame: StoredFrame, seed: number, isValueWanted: boolean): boolean {
  const { bytes, view, start, end } = frame;
  if (!isWellFormed(bytes, start, end) || view.getInt32(start) !== checksumAroundValue(frame, seed))
    return false;
  if (!isValueWanted) return true;
  return view.getUint32(start + FIXED_BYTES) === valueChecksum(bytes);
}

/**
 * Distinguishes a torn write at the end of etcd's WAL from corruption inside it.
 *
 * Segments are preallocated with zeros and sectors are written atomically, so a torn record contains a zero
 * sector or extends past the end of the file. A corrupt length can look the same, and accepting it would
 * silently drop all later records. So the frame's length must also agree with the record's own header:
 *
 *     frame    3a 00 00 00 00 00 00 86     58 bytes, and 6 of padding
 *     record   08 02                       type 2
 *              10 9a f1 88 c4 07           checksum
 *              1a 30 ...                   48 bytes of data: 2 + 6 + 2 + 48 = 58
 */
import { WireReader } from '@quorate/proto';

export const FRAME_BYTES = 8;
const SECTOR_BYTES = 512;
/** Upper bound on a record's header: type, checksum and data length. */
const START_BYTES = 18;

const CHECKSUM_TYPE = 4;
const LAST_TYPE = 5;

/** A record occupies `[start, start + length)`, followed by padding up to `end`. */
export interface Frame {
  readonly start: number;
  readonly length: number;
  readonly end: number;
}

/** @returns null for zeros: nothing was written there */
export function readFrame(bytes: Buffer, at: number): Frame | null {
  const low = bytes.readUInt32LE(at);
  const high = bytes.readUInt32LE(at + 4);
  if (low === 0 && high === 0) return null;
  const length = low + (high & 0xff_ffff) * 2 ** 32;
  const padding = high >= 0x8000_0000 ? (high >>> 24) & 7 : 0;
  const start = at + FRAME_BYTES;
  return { start, length, end: start + length + padding };
}

/** Whether an unreadable record in the last segment is the result of a torn write. */
export function isTornTail(bytes: Buffer, frame: Frame): boolean {
  const { start, length, end } = frame;
  if (end <= bytes.length && !hasEmptySector(bytes, start, end)) return false;
  const own = declaredLength(bytes, start);
  return own === null ? !recordFollows(bytes, start) : own === length;
}

/** Whether a plausible record starts anywhere at or after `from`. */
export function recordFollows(bytes: Buffer, from: number): boolean {
  for (let at = from; at + FRAME_BYTES <= bytes.length; at += FRAME_BYTES) {
    const frame = readFrame(bytes, at);
    if (frame !== null && frame.end <= bytes.length && declaredLength(bytes, frame.start) === frame.length)
      return true;
  }
  return false;
}

function hasEmptySector(bytes: Buffer, start: number, end: number): boolean {
  for (let at = start; at < end;) {
    const next = Math.min(end, sectorAfter(at));
    if (isEmpty(bytes, at, next)) return true;
    at = next;
  }
  return false;
}

const sectorAfter = (at: number): number => (Math.floor(at / SECTOR_BYTES) + 1) * SECTOR_BYTES;

function isEmpty(bytes: Buffer, from: number, to: number): boolean {
  return bytes.subarray(from, to).every((byte) => byte === 0);
}

/** @returns the length that the record's header implies; null if it is unwritten, -1 if it is invalid */
function declaredLength(bytes: Buffer, start: number): number | null {
  const next = sectorAfter(start);
  if (isEmpty(bytes, start, next)) return null;
  if (start + START_BYTES > next && isEmpty(bytes, next, next + SECTOR_BYTES)) return null;
  const reader = new WireReader(bytes.subarray(start, start + START_BYTES));
  const field = (tag: number): number => (bytes[start + reader.position++] === tag ? reader.int64() : -1);
  try {
    const type = field(0x08);
    if (type < 1 || type > LAST_TYPE || field(0x10) < 0) return -1;
    if (type === CHECKSUM_TYPE) return reader.position;
    if (start + reader.position >= bytes.length) return null;
    const data = field(0x1a);
    return data < 0 ? -1 : reader.position + data;
  } catch {
    return -1;
  }
}

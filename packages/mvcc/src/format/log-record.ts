/**
 * A record in `log`: one change to one key, with pointers to older records of that key.
 *
 *   checksum   4 bytes  see `record-checksum.ts`
 *   flags      1 byte   1 tombstone, 2 has previous, 4 has jump, 8 recreated, 16 large value, 32 annotated
 *   depth      4 bytes  number of earlier records of this key (see `jump-pointers.ts`)
 *   value CRC  4 bytes  if the value is large
 *   previous   10 bytes revision of the predecessor, if any
 *   jump       10 bytes revision of the jump target, unless that is the predecessor
 *   annotation a varint length and bytes, if annotated (STORE-FORMAT.md)
 *   event      mvccpb.Event without prev_kv, ready to send: [08 01 for a delete] 12 length KeyValue
 *
 * A dangling pointer at or below the compact revision ends the chain. Above it, it means corruption.
 */

import { EMPTY } from '../bytes.ts';
import type { HeadEntry } from './head-entry.ts';
import { type KeyValueParts, keyValueBytes, writeKeyValue } from './key-value.ts';
import {
  POINTER_BYTES,
  readPointerMain,
  readPointerSub,
  readUint32,
  writePointer,
  writeUint32,
} from './revision.ts';
import { readVarint, varintBytes, varintEnd, writeVarint } from './varint.ts';

export const TOMBSTONE = 1;
export const HAS_PREVIOUS = 2;
export const HAS_JUMP = 4;
export const RECREATED = 8;
const LARGE_VALUE = 16;
export const ANNOTATED = 32;
export const CHECKSUM_BYTES = 4;
export const FIXED_BYTES = CHECKSUM_BYTES + 5;
/** From this size on, a value has its own checksum, and a call into a library computes that faster. */
const LARGE_VALUE_BYTES = 2_048;

/** A new record, which is also its key's next head. A pointer with main revision 0 means none. */
export class RecordFields implements HeadEntry {
  key: Uint8Array = EMPTY;
  value: Uint8Array = EMPTY;
  annotation: Uint8Array = EMPTY;
  main = 0;
  sub = 0;
  createRevision = 0;
  version = 0;
  lease = 0n;
  tombstone = false;
  recreated = false;
  depth = 0;
  previousMain = 0;
  previousSub = 0;
  jumpMain = 0;
  jumpSub = 0;

  /** Takes over the fields that a stored `KeyValue` and its revision determine, except key and value. */
  load(main: number, sub: number, tombstone: boolean, parts: KeyValueParts): void {
    this.main = main;
    this.sub = sub;
    this.tombstone = tombstone;
    this.createRevision = parts.createRevision;
    this.version = parts.version;
    this.lease = parts.lease;
  }

  /** Takes over the place in its key's chain that a stored record has. */
  link(header: RecordHeader): void {
    this.recreated = header.recreated;
    this.depth = header.depth;
    this.previousMain = header.previousMain;
    this.previousSub = header.previousSub;
    this.jumpMain = header.jumpMain;
    this.jumpSub = header.jumpSub;
  }

  /** Turns a record that has been written into its key's head, which for a tombstone holds more. */
  asHeadAfter(previous: HeadEntry | null): HeadEntry {
    if (this.tombstone && previous !== null) this.createRevision = previous.createRevision;
    return this;
  }
}

export function recordBytes(fields: RecordFields): number {
  const kvBytes = keyValueBytesOf(fields);
  return headerBytesOf(fields) + (fields.tombstone ? 3 : 1) + varintBytes(kvBytes) + kvBytes;
}

function keyValueBytesOf(f: RecordFields): number {
  return keyValueBytes(f.key.length, f.createRevision, f.main, f.version, f.value.length, f.lease);
}

function hasJump(f: RecordFields): boolean {
  return f.jumpMain !== 0 && (f.jumpMain !== f.previousMain || f.jumpSub !== f.previousSub);
}

function headerBytesOf(f: RecordFields): number {
  let bytes = f.value.length >= LARGE_VALUE_BYTES ? FIXED_BYTES + CHECKSUM_BYTES : FIXED_BYTES;
  if (f.annotation.length > 0) bytes += varintBytes(f.annotation.length) + f.annotation.length;
  if (f.previousMain === 0) return bytes;
  return bytes + POINTER_BYTES + (hasJump(f) ? POINTER_BYTES : 0);
}

/** Leaves the places of the checksums as they are. @returns the offset after the record */
export function writeRecord(target: Uint8Array, offset: number, f: RecordFields): number {
  let flags = 0;
  if (f.tombstone) flags |= TOMBSTONE;
  if (f.recreated) flags |= RECREATED;
  let at = offset + FIXED_BYTES;
  if (f.value.length >= LARGE_VALUE_BYTES) {
    flags |= LARGE_VALUE;
    at += CHECKSUM_BYTES;
  }
  if (f.previousMain !== 0) {
    flags |= HAS_PREVIOUS;
    writePointer(target, at, f.previousMain, f.previousSub);
    at += POINTER_BYTES;
    if (hasJump(f)) {
      flags |= HAS_JUMP;
      writePointer(target, at, f.jumpMain, f.jumpSub);
      at += POINTER_BYTES;
    }
  }
  if (f.annotation.length > 0) {
    flags |= ANNOTATED;
    at = writeVarint(target, at, f.annotation.length);
    target.set(f.annotation, at);
    at += f.annotation.length;
  }
  target[offset + CHECKSUM_BYTES] = flags;
  writeUint32(target, offset + CHECKSUM_BYTES + 1, f.depth);
  if (f.tombstone) {
    target[at++] = 0x08;
    target[at++] = 0x01;
  }
  target[at++] = 0x12;
  at = writeVarint(target, at, keyValueBytesOf(f));
  return writeKeyValue(target, at, f.key, f.createRevision, f.main, f.version, f.value, f.lease);
}

/** A decoded record header, reusable to avoid allocation. */
export class RecordHeader {
  tombstone = false;
  recreated = false;
  depth = 0;
  previousMain = 0;
  previousSub = 0;
  /** Equal to the previous pointer if the record has no jump. */
  jumpMain = 0;
  jumpSub = 0;
  /** The annotation reaches from here to the event. */
  annotationStart = 0;
  /** Offsets of the event and of the `KeyValue` inside it. */
  eventStart = 0;
  keyValueStart = 0;
}

export function hasLargeValue(source: Uint8Array, start: number): boolean {
  return (source[start + CHECKSUM_BYTES]! & LARGE_VALUE) !== 0;
}

export function readRecordHeader(source: Uint8Array, start: number, into: RecordHeader): void {
  const flags = source[start + CHECKSUM_BYTES]!;
  into.tombstone = (flags & TOMBSTONE) !== 0;
  into.recreated = (flags & RECREATED) !== 0;
  into.depth = readUint32(source, start + CHECKSUM_BYTES + 1);
  into.previousMain = into.previousSub = into.jumpMain = into.jumpSub = 0;
  let at = start + FIXED_BYTES;
  if (flags & LARGE_VALUE) at += CHECKSUM_BYTES;
  if (flags & HAS_PREVIOUS) {
    into.previousMain = into.jumpMain = readPointerMain(source, at);
    into.previousSub = into.jumpSub = readPointerSub(source, at);
    at += POINTER_BYTES;
    if (flags & HAS_JUMP) {
      into.jumpMain = readPointerMain(source, at);
      into.jumpSub = readPointerSub(source, at);
      at += POINTER_BYTES;
    }
  }
  into.annotationStart = at;
  if (flags & ANNOTATED) {
    at = readVarint(source, at) + varintEnd;
    into.annotationStart = varintEnd;
  }
  into.eventStart = at;
  at += into.tombstone ? 3 : 1;
  readVarint(source, at);
  into.keyValueStart = varintEnd;
}

/** Whether `source[start, end)` is framed as a record, so that decoding it stays within those bounds. */
export function isWellFormed(source: Uint8Array, start: number, end: number): boolean {
  let at = start + FIXED_BYTES;
  if (at >= end) return false;
  const flags = source[start + CHECKSUM_BYTES]!;
  if (flags & LARGE_VALUE) at += CHECKSUM_BYTES;
  if (flags & HAS_PREVIOUS) at += flags & HAS_JUMP ? 2 * POINTER_BYTES : POINTER_BYTES;
  if (flags & ANNOTATED && at < end) at = readVarint(source, at, end) + varintEnd;
  if (flags & TOMBSTONE) at += 2;
  if (!(at + 1 < end) || source[at] !== 0x12) return false;
  return readVarint(source, at + 1, end) === end - varintEnd && varintEnd < end;
}

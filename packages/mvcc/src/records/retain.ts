/** Copies records out of the memtable and LMDB's map or buffer, whose memory is freed or reused. */

import type { RecordFrame } from '../backend/backend.ts';
import { copyBytes, copyInto, EMPTY, freeBuffer } from '../bytes.ts';

/** Small copies share a slab, because an `ArrayBuffer` each would cost more than the read. */
const SLAB_BYTES = 32 << 10;
const MAX_SHARED_BYTES = SLAB_BYTES / 4;
const MAX_HEADER_BYTES = 36;

let slab = EMPTY;
/** That of `slab`. A view of it is cheaper to make than a `subarray`. */
let memory = slab.buffer;
let used = 0;

function makeRoom(length: number): void {
  if (slab.length - used >= length) return;
  slab = new Uint8Array(SLAB_BYTES);
  memory = slab.buffer;
  used = 0;
}

/**
 * Like `new Uint8Array(length)`, which calls malloc above 64 bytes. The result keeps its whole slab alive.
 */
export function allocate(length: number): Uint8Array {
  if (length > MAX_SHARED_BYTES) return new Uint8Array(length);
  makeRoom(length);
  used += length;
  return new Uint8Array(memory, used - length, length);
}

/** Frees a result of `retain` or `allocate`, unless it is part of a slab or of the memtable. */
export function release(bytes: Uint8Array): void {
  if (bytes.length > MAX_SHARED_BYTES && bytes.length === bytes.buffer.byteLength) freeBuffer(bytes.buffer);
}

export function retainCopy(bytes: Uint8Array): Uint8Array {
  return retain(bytes, 0, bytes.length, null);
}

/** Returns `bytes[start, end)` in memory that stays valid. */
export function retain(
  bytes: Uint8Array,
  start: number,
  end: number,
  owner: RecordFrame['owner'],
): Uint8Array {
  if (owner !== null) {
    owner.share(bytes);
    return bytes.subarray(start, end);
  }
  const length = end - start;
  if (length > MAX_SHARED_BYTES) return copyBytes(bytes.subarray(start, end));
  makeRoom(length);
  // Taking a record's header along is cheaper than making a view without it.
  const isWhole = end === bytes.length && start <= MAX_HEADER_BYTES && end <= slab.length - used;
  if (isWhole) slab.set(bytes, used);
  else copyInto(slab, used, bytes, start, end);
  used += isWhole ? end : length;
  return new Uint8Array(memory, used - length, length);
}

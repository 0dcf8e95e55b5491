/** Copies records out of the memtable and LMDB's buffer, whose memory is freed or reused. */
import { copyBytes, copyInto, EMPTY } from '../bytes.ts';
import type { RecordFrame } from './stored-record.ts';

/** Small copies share a slab, because an `ArrayBuffer` each would cost more than the read. */
const SLAB_BYTES = 32 << 10;
const MAX_SHARED_BYTES = SLAB_BYTES / 4;

let slab = EMPTY;
let used = 0;

/** Returns a frame that stays valid. */
export function retain(frame: RecordFrame): RecordFrame {
  if (frame.stable) return frame;
  const { bytes, start, end } = frame;
  const length = end - start;
  if (length > MAX_SHARED_BYTES)
    return { bytes: copyBytes(bytes.subarray(start, end)), start: 0, end: length, stable: true };
  if (slab.length - used < length) {
    slab = new Uint8Array(SLAB_BYTES);
    used = 0;
  }
  if (length === bytes.length) slab.set(bytes, used);
  else copyInto(slab, used, bytes, start, end);
  used += length;
  return { bytes: slab, start: used - length, end: used, stable: true };
}

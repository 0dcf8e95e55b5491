/**
 * The lowest layer of the format: 512-byte blocks with stamps, which tell torn writes from corruption.
 *
 * A disk writes at best one sector atomically, so a torn write leaves a mix of new and old sectors. Every
 * block therefore starts with a 4-byte stamp derived from its segment and frame, and frames are
 * block-aligned. If a frame fails its checksum and a stamp is wrong, that block was never written and the
 * frame is torn. If all stamps are right, it is corrupt. The checksum excludes the stamps, so a flipped bit
 * in one is harmless.
 *
 * The content is laid out contiguously after the first stamp, so that it can be built in place. The words
 * that later stamps overwrite move to the end, like the update sequence array of NTFS. For 1,200 bytes:
 *
 *   block 0            block 1            block 2
 *   [S][0 ... 508)     [S][512 ... 1020)  [S][1024 ... 1200)[508..512)[1020..1024) 0 ...
 *
 * A full disk or a network file system can also cut a write short within a sector. To detect that, the stamp
 * is repeated in the frame's last word, if that is free (it is for all but 4 in 508 lengths).
 *
 * Read next: `frame.ts`.
 */
import { assert } from '../assert.ts';

export const BLOCK_BYTES = 512;
export const STAMP_BYTES = 4;
export const PAYLOAD_BYTES = BLOCK_BYTES - STAMP_BYTES;

/** Number of blocks needed for `contentBytes` of frame content. */
export function blockCount(contentBytes: number): number {
  return Math.ceil(contentBytes / PAYLOAD_BYTES);
}

/** The stamp for a frame's blocks: a well-mixed hash, and never 0, which marks an unwritten block. */
export function stampOf(segment: number, sequence: number): number {
  let mixed = mix(segment >>> 0) ^ mix(Math.floor(segment / 0x1_0000_0000) + 0x9e3779b9);
  mixed = mix(mixed ^ (sequence >>> 0)) ^ Math.floor(sequence / 0x1_0000_0000);
  mixed = mix(mixed);
  return mixed === 0 ? 1 : mixed;
}

/** The 32-bit finalizer of MurmurHash3. */
function mix(value: number): number {
  let x = value >>> 0;
  x = Math.imul(x ^ (x >>> 16), 0x85ebca6b);
  x = Math.imul(x ^ (x >>> 13), 0xc2b2ae35);
  return (x ^ (x >>> 16)) >>> 0;
}

/** Offset of a frame's content in its first block. */
export const CONTENT_AT = STAMP_BYTES;
const WORD_BYTES = STAMP_BYTES;

/** Stamps a frame whose content is at `CONTENT_AT`, relocating the overwritten words and zeroing the rest. */
export function stampBlocks(blocks: Buffer, contentBytes: number, stamp: number): void {
  const usedBytes = blockCount(contentBytes) * BLOCK_BYTES;
  assert(blocks.length >= usedBytes, 'there is room for all blocks', blocks.length, usedBytes);
  blocks.fill(0, CONTENT_AT + contentBytes, usedBytes);
  // A DataView is ten times faster than Buffer's methods here.
  const words = new DataView(blocks.buffer, blocks.byteOffset, usedBytes);
  const contentEnd = wordAfter(contentBytes);
  let free = contentEnd;
  for (let at = 0; at < usedBytes; at += BLOCK_BYTES) {
    if (at > 0 && at < contentEnd) {
      if (free % BLOCK_BYTES === 0) free += STAMP_BYTES;
      words.setUint32(free, words.getUint32(at, true), true);
      free += WORD_BYTES;
    }
    words.setUint32(at, stamp, true);
  }
  if (hasEndStamp(contentBytes)) words.setUint32(usedBytes - STAMP_BYTES, stamp, true);
}

/** Whether a frame of this length has room for a stamp in its last word. */
export function hasEndStamp(contentBytes: number): boolean {
  return blockCount(contentBytes) * PAYLOAD_BYTES > Math.ceil(contentBytes / WORD_BYTES) * WORD_BYTES;
}

/** Whether the end stamp is present, which shows that the last block was written completely. */
export function endsWithStamp(blocks: Buffer, stamp: number): boolean {
  return blocks.readUInt32LE(blocks.length - STAMP_BYTES) === stamp;
}

/** Copies `content` into stamped blocks in `target`. Returns the bytes used, a multiple of 512. */
export function encodeBlocks(content: Buffer, target: Buffer, stamp: number): number {
  content.copy(target, CONTENT_AT);
  stampBlocks(target, content.length, stamp);
  return blockCount(content.length) * BLOCK_BYTES;
}

/**
 * The inverse of `encodeBlocks`: the content of a frame whose blocks are in `source`.
 * @param scratch holds the result if it is large enough; otherwise a new buffer does
 */
export function decodeBlocks(source: Buffer, contentBytes: number, scratch?: Buffer): Buffer {
  assert(
    source.length >= blockCount(contentBytes) * BLOCK_BYTES,
    'the source holds all blocks',
    source.length,
  );
  const fits = scratch !== undefined && scratch.length >= contentBytes;
  const content = fits ? scratch.subarray(0, contentBytes) : Buffer.allocUnsafeSlow(contentBytes);
  source.copy(content, 0, CONTENT_AT, CONTENT_AT + contentBytes);
  const contentEnd = wordAfter(contentBytes);
  let free = contentEnd;
  for (let at = BLOCK_BYTES; at < contentEnd; at += BLOCK_BYTES) {
    if (free % BLOCK_BYTES === 0) free += STAMP_BYTES;
    // The last word may extend past the content.
    const to = at - CONTENT_AT;
    for (let i = 0; i < WORD_BYTES && to + i < contentBytes; i++) content[to + i] = source[free + i]!;
    free += WORD_BYTES;
  }
  return content;
}

/** The first word boundary at or after the end of the content. */
function wordAfter(contentBytes: number): number {
  return Math.ceil((CONTENT_AT + contentBytes) / WORD_BYTES) * WORD_BYTES;
}

/**
 * Reads a segment frame by frame and classifies its end. Where frame `n` with stamp `S` is expected:
 *
 *   header   stamp   body         other stamps   result
 *   valid    S       valid        all S          a complete frame; one byte of each stamp may differ
 *   valid    any     valid        one is not S   torn: the checksum matches by chance or by design
 *   valid    any     invalid      one is not S   torn: that block was never written
 *   valid    any     invalid      all S          corrupt body, or torn if the end stamp is missing
 *   valid    any     past the end of the file    torn: the file was truncated
 *   invalid  S       -            -              corrupt header, or torn if the end stamp is missing
 *   invalid  not S   -            -              no frame: the end
 *
 * The end stamp is only expected if the previous frame has one, since older versions did not write it. A
 * later frame (`inspectTail`) proves that frame `n` was durable, and turns "torn" or "end" into corruption.
 */
import { crc32c } from '@node-rs/crc32';
import type { DiskFile } from '../disk.ts';
import type { CorruptionKind } from '../errors.ts';
import {
  BLOCK_BYTES,
  blockCount,
  decodeBlocks,
  endsWithStamp,
  hasEndStamp,
  PAYLOAD_BYTES,
  STAMP_BYTES,
  stampOf,
} from '../format/blocks.ts';
import {
  bodyMatches,
  FRAME_HEADER_BYTES,
  type FrameHeader,
  FrameKind,
  parseFrameHeader,
} from '../format/frame.ts';

export interface ScannedFrame {
  readonly header: FrameHeader;
  /** Valid until the next frame is read. */
  readonly body: Buffer;
  readonly offset: number;
  readonly bytes: number;
}

export type SegmentEnd =
  | { readonly kind: 'end'; readonly offset: number }
  | { readonly kind: 'torn'; readonly offset: number; readonly detail: string }
  | {
      readonly kind: 'damaged';
      readonly offset: number;
      readonly as: CorruptionKind;
      readonly detail: string;
    };

/** Reads ahead in windows, so that small frames cost no system call each. */
const WINDOW_BYTES = 256 * 1024;

export class WindowReader {
  readonly #file: DiskFile;
  readonly #size: number;
  readonly #memory: Buffer;
  /** Room to decode a frame that fits in a window. */
  readonly scratch: Buffer;
  #window: Buffer = Buffer.alloc(0);
  #at = 0;

  constructor(file: DiskFile) {
    this.#file = file;
    this.#size = file.size();
    this.#memory = Buffer.allocUnsafeSlow(Math.min(WINDOW_BYTES, this.#size));
    this.scratch = Buffer.allocUnsafeSlow(this.#memory.length);
  }

  /** Bytes `[offset, offset + length)`, fewer at the end of the file; valid until the next call. */
  read(offset: number, length: number): Buffer {
    if (offset < this.#at || offset + length > this.#at + this.#window.length) {
      // Cap at the file size, so that a corrupt length cannot cause a huge allocation.
      const wanted = Math.min(Math.max(length, WINDOW_BYTES), Math.max(this.#size - offset, 0));
      const bytes = this.#file.read(offset, wanted, wanted <= this.#memory.length ? this.#memory : undefined);
      this.#window = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
      this.#at = offset;
    }
    return this.#window.subarray(offset - this.#at, offset - this.#at + length);
  }
}

/** Yields the frames of `segment`. `expected` comes from the previous frame; null for the oldest segment. */
export function* scanSegment(
  file: DiskFile,
  segment: number,
  expected: { sequence: number; chain: number } | null,
): Generator<ScannedFrame, SegmentEnd> {
  const reader = new WindowReader(file);
  let offset = 0;
  let previous = expected;
  let marksEnds = false;
  for (;;) {
    const result = readFrame(reader, segment, offset, previous, marksEnds);
    if (result.kind !== 'frame') return result;
    marksEnds = result.marksEnd ?? marksEnds;
    yield result.frame;
    previous = { sequence: result.frame.header.sequence + 1, chain: result.frame.header.chain };
    offset += result.frame.bytes;
  }
}

/** `marksEnd`: whether it ends with its stamp; null where it has no room for one. */
type FrameResult =
  { readonly kind: 'frame'; readonly frame: ScannedFrame; readonly marksEnd: boolean | null } | SegmentEnd;

function readFrame(
  reader: WindowReader,
  segment: number,
  offset: number,
  expected: { sequence: number; chain: number } | null,
  marksEnds: boolean,
): FrameResult {
  const first = reader.read(offset, BLOCK_BYTES);
  const header = first.length < BLOCK_BYTES ? null : parseFrameHeader(first, STAMP_BYTES);
  const isExpected = header !== null && (expected === null || header.sequence === expected.sequence);
  if (!isExpected) {
    if (first.length < BLOCK_BYTES || expected === null) return { kind: 'end', offset };
    const stamp = stampOf(segment, expected.sequence);
    if (first.readUInt32LE(0) !== stamp) return { kind: 'end', offset };
    if (marksEnds && isTornInHeader(first, stamp)) {
      const next = reader.read(offset + BLOCK_BYTES, STAMP_BYTES);
      if (next.length < STAMP_BYTES || next.readUInt32LE(0) !== stamp)
        return { kind: 'torn', offset, detail: `frame ${expected.sequence} ends within its header` };
    }
    return damaged(offset, 'damaged-header', `frame ${expected.sequence} has a header that fails its check`);
  }
  if (expected !== null && header.previous !== expected.chain) {
    // A reused file holds old values, in which a client may have stored what looks like a header.
    if (offset > 0 && first.readUInt32LE(0) !== stampOf(segment, expected.sequence))
      return { kind: 'end', offset };
    return damaged(offset, 'broken-chain', `frame ${header.sequence} does not follow the frame before it`);
  }
  const wantedKind = offset === 0 ? FrameKind.segmentHeader : FrameKind.log;
  if (header.kind !== wantedKind) {
    return damaged(offset, 'impossible-content', `frame ${header.sequence} is of kind ${header.kind}`);
  }
  return readBody(reader, segment, offset, header, marksEnds);
}

/**
 * Whether an invalid header can be explained by a write that ended within the first block. It cannot if the
 * block has its end stamp, or if the frame may be of a length that has none.
 */
function isTornInHeader(first: Buffer, stamp: number): boolean {
  if (endsWithStamp(first, stamp)) return false;
  const content = first.subarray(STAMP_BYTES);
  for (let bytes = PAYLOAD_BYTES; !hasEndStamp(bytes); bytes--) {
    const saysSo = content.readUInt32LE(0) === bytes - FRAME_HEADER_BYTES;
    if (saysSo || crc32c(content.subarray(FRAME_HEADER_BYTES, bytes)) === content.readUInt32LE(32))
      return false;
  }
  return true;
}

function readBody(
  reader: WindowReader,
  segment: number,
  offset: number,
  header: FrameHeader,
  marksEnds: boolean,
): FrameResult {
  const contentBytes = FRAME_HEADER_BYTES + header.bodyBytes;
  const bytes = blockCount(contentBytes) * BLOCK_BYTES;
  const blocks = reader.read(offset, bytes);
  if (blocks.length < bytes) {
    return { kind: 'torn', offset, detail: `frame ${header.sequence} reaches beyond the end of the file` };
  }
  const content = decodeBlocks(blocks, contentBytes, reader.scratch);
  const stamp = stampOf(segment, header.sequence);
  const marksEnd = hasEndStamp(contentBytes) ? endsWithStamp(blocks, stamp) : null;
  // The first frame is synced before the file gets its name. Other stamps there mean that the name is wrong.
  if (bodyMatches(content, header) && (offset === 0 || areAllWritten(blocks, stamp))) {
    const frame = { header, body: content.subarray(FRAME_HEADER_BYTES), offset, bytes };
    return { kind: 'frame', frame, marksEnd };
  }
  const missing = foreignBlocks(blocks, stamp);
  if (missing > 0) {
    const detail = `frame ${header.sequence} lacks ${missing} of its ${bytes / BLOCK_BYTES} blocks`;
    return { kind: 'torn', offset, detail };
  }
  if (marksEnds && marksEnd === false) {
    return { kind: 'torn', offset, detail: `frame ${header.sequence} ends within its last block` };
  }
  return damaged(offset, 'damaged-body', `frame ${header.sequence} fails its checksum`);
}

/** A client can choose a value whose CRC stays the same when some of its blocks are left unwritten. */
function areAllWritten(blocks: Buffer, stamp: number): boolean {
  for (let at = 0; at < blocks.length; at += BLOCK_BYTES) {
    let wrongBytes = 0;
    for (let byte = 0; byte < STAMP_BYTES; byte++)
      if (blocks[at + byte] !== ((stamp >>> (8 * byte)) & 0xff)) wrongBytes++;
    // A flipped bit must not cost an acknowledged frame.
    if (wrongBytes > 1) return false;
  }
  return true;
}

function foreignBlocks(blocks: Buffer, stamp: number): number {
  let foreign = 0;
  for (let at = 0; at < blocks.length; at += BLOCK_BYTES) if (blocks.readUInt32LE(at) !== stamp) foreign++;
  return foreign;
}

function damaged(offset: number, as: CorruptionKind, detail: string): SegmentEnd {
  return { kind: 'damaged', offset, as, detail };
}

/** A copy from a failing disk may leave blocks out, which moves the later frames closer. */
const MAX_DROPPED_BLOCKS = 4_096;

export interface Tail {
  /** Offset of a frame later than `sequence`, or null. */
  readonly laterFrameAt: number | null;
  /** End of the last block that frame `sequence` wrote, or `from` when it wrote none. */
  readonly residueEnd: number;
}

/** Scans the rest of the file from `from`, where frame `sequence` was expected but not found. */
export function inspectTail(file: DiskFile, segment: number, from: number, sequence: number): Tail {
  const reader = new WindowReader(file);
  const stamp = stampOf(segment, sequence);
  let residueEnd = from;
  let window: Buffer = Buffer.alloc(0);
  let words = new DataView(window.buffer);
  for (let at = from; ; at += BLOCK_BYTES) {
    const inWindow = (at - from) % WINDOW_BYTES;
    if (inWindow === 0) {
      window = reader.read(at, WINDOW_BYTES);
      words = new DataView(window.buffer, window.byteOffset, window.length);
    }
    if (window.length - inWindow < BLOCK_BYTES) return { laterFrameAt: null, residueEnd };
    const found = words.getUint32(inWindow, true);
    if (found === 0) continue;
    if (found === stamp) {
      residueEnd = at + BLOCK_BYTES;
      continue;
    }
    const header = parseFrameHeader(window, inWindow + STAMP_BYTES);
    if (header === null || found !== stampOf(segment, header.sequence)) continue;
    // An old value may look like a header, and any old stamp fits some sequence. But a frame takes a block.
    const framesAhead = header.sequence - sequence;
    if (framesAhead > 0 && framesAhead <= MAX_DROPPED_BLOCKS + (at - from) / BLOCK_BYTES)
      return { laterFrameAt: at, residueEnd };
  }
}

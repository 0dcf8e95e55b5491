/**
 * Collects outgoing frames in chunks, for a single socket write.
 *
 * The first chunk is sized by recent turns, and later ones grow to 64 KiB. Only DATA payloads span
 * chunks. No memory is held after `flushTo`, so an idle connection costs nothing.
 */
import { DEFAULT_MAX_FRAME_BYTES, Flag, FRAME_HEADER_BYTES, FrameType } from './frame.ts';
import type { Wire } from './wire.ts';

const MIN_CHUNK_BYTES = 512;
const MAX_CHUNK_BYTES = 64 * 1024;
/** From this size on, a separate buffer in the write is cheaper than a copy. */
const LARGE_PAYLOAD_BYTES = 4 * 1024;
/** Up to this size, a loop copies faster than a native call. For a part, that call needs a view too. */
const MAX_LOOP_BYTES = { whole: 12, part: 32 };
/** gRPC's five bytes in front of a message: compressed flag and length. */
export const MESSAGE_PREFIX_BYTES = 5;

const none = Buffer.alloc(0);

export class FrameWriter {
  #full: Uint8Array[] = [];
  #fullBytes = 0;
  #onWritten: (() => void)[] | null = null;
  /** The part of `#fullBytes` that is referenced instead of copied. */
  #largeBytes = 0;
  #chunk: Buffer = none;
  /** The part of the current chunk that is not in `#full` yet. */
  #start = 0;
  #used = 0;
  /**
   * A decaying maximum of the bytes copied per turn. It sizes the first chunk, so that one usually suffices.
   */
  #recentTurnBytes = MIN_CHUNK_BYTES;
  /** Limit of the peer, SETTINGS_MAX_FRAME_SIZE. */
  maxFrameBytes = DEFAULT_MAX_FRAME_BYTES;

  /** Bytes appended since the last `flushTo`. */
  get length(): number {
    return this.#fullBytes + this.#used - this.#start;
  }

  /** Writes the pending output. @returns as `Wire.write` does */
  flushTo(wire: Pick<Wire, 'write'>): boolean {
    this.#recentTurnBytes = Math.max(this.length - this.#largeBytes, (this.#recentTurnBytes * 7) >>> 3);
    this.#closePiece();
    const pieces = this.#full;
    const onWritten = this.#onWritten;
    this.#onWritten = null;
    this.#full = [];
    this.#chunk = none;
    this.#fullBytes = this.#largeBytes = this.#start = this.#used = 0;
    return wire.write(pieces, () => {
      if (onWritten !== null) for (const callback of onWritten) callback();
    });
  }

  /** Calls back when the wire no longer needs any of the output so far, of which some must be pending. */
  afterWrite(callback: () => void): void {
    this.#onWritten ??= [];
    this.#onWritten.push(callback);
  }

  /** Writes HEADERS, plus CONTINUATION frames if the block needs them (§6.10). */
  headers(streamId: number, block: Uint8Array, endStream: boolean): void {
    // A copied frame must fit in one chunk, even if the peer allows larger frames.
    const max = Math.min(this.maxFrameBytes, DEFAULT_MAX_FRAME_BYTES);
    const endStreamFlag = endStream ? Flag.END_STREAM : 0;
    if (block.length <= max) {
      this.#frame(FrameType.HEADERS, Flag.END_HEADERS | endStreamFlag, streamId, block, 0, block.length);
      return;
    }
    this.#frame(FrameType.HEADERS, endStreamFlag, streamId, block, 0, max);
    for (let at = max; at < block.length; at += max) {
      const end = Math.min(at + max, block.length);
      const flags = end === block.length ? Flag.END_HEADERS : 0;
      this.#frame(FrameType.CONTINUATION, flags, streamId, block, at, end);
    }
  }

  /** Begins a DATA frame of `length` bytes, which `payload` and `messagePrefix` must then fill exactly. */
  dataHeader(streamId: number, length: number, endStream: boolean): void {
    const at = this.#reserve(FRAME_HEADER_BYTES);
    writeFrameHeader(this.#chunk, at, length, FrameType.DATA, endStream ? Flag.END_STREAM : 0, streamId);
  }

  /** Writes the gRPC message prefix. */
  messagePrefix(compressed: number, length: number): void {
    const at = this.#reserve(MESSAGE_PREFIX_BYTES);
    const chunk = this.#chunk;
    chunk[at] = compressed;
    writeUint32(chunk, at + 1, length);
  }

  /** Adds payload to the current DATA frame. Large payloads are not copied and must not change afterwards. */
  payload(bytes: Uint8Array, start: number, end: number): void {
    if (end - start >= LARGE_PAYLOAD_BYTES) {
      this.#closePiece();
      this.#full.push(end - start === bytes.length ? bytes : bytes.subarray(start, end));
      this.#fullBytes += end - start;
      this.#largeBytes += end - start;
      return;
    }
    let from = start;
    while (from < end) {
      if (this.#used === this.#chunk.length) this.#nextChunk(end - from);
      const length = Math.min(end - from, this.#chunk.length - this.#used);
      copyBytes(bytes, from, from + length, this.#chunk, this.#used);
      this.#used += length;
      from += length;
    }
  }

  rstStream(streamId: number, code: number): void {
    const at = this.#begin(4, FrameType.RST_STREAM, 0, streamId);
    writeUint32(this.#chunk, at, code);
  }

  /** @param pairs alternating identifiers and values */
  settings(pairs: readonly number[]): void {
    let at = this.#begin((pairs.length / 2) * 6, FrameType.SETTINGS, 0, 0);
    for (let index = 0; index < pairs.length; index += 2) {
      this.#chunk[at] = pairs[index]! >>> 8;
      this.#chunk[at + 1] = pairs[index]!;
      writeUint32(this.#chunk, at + 2, pairs[index + 1]!);
      at += 6;
    }
  }

  settingsAck(): void {
    this.#begin(0, FrameType.SETTINGS, Flag.ACK, 0);
  }

  ping(opaque: Uint8Array, ack: boolean): void {
    this.#frame(FrameType.PING, ack ? Flag.ACK : 0, 0, opaque, 0, 8);
  }

  goaway(lastStreamId: number, code: number, debug: string): void {
    const text = Buffer.from(debug, 'latin1');
    const at = this.#begin(8 + text.length, FrameType.GOAWAY, 0, 0);
    writeUint32(this.#chunk, at, lastStreamId);
    writeUint32(this.#chunk, at + 4, code);
    text.copy(this.#chunk, at + 8);
  }

  windowUpdate(streamId: number, increment: number): void {
    const at = this.#begin(4, FrameType.WINDOW_UPDATE, 0, streamId);
    writeUint32(this.#chunk, at, increment);
  }

  #frame(type: number, flags: number, streamId: number, bytes: Uint8Array, start: number, end: number): void {
    // Reserve first, because that may replace `#chunk`.
    const at = this.#begin(end - start, type, flags, streamId);
    copyBytes(bytes, start, end, this.#chunk, at);
  }

  /** Writes a frame header and reserves its payload. @returns where in the chunk the payload goes */
  #begin(length: number, type: number, flags: number, streamId: number): number {
    const at = this.#reserve(FRAME_HEADER_BYTES + length);
    writeFrameHeader(this.#chunk, at, length, type, flags, streamId);
    return at + FRAME_HEADER_BYTES;
  }

  /** Makes room for `length` bytes in one piece. @returns their offset in the chunk */
  #reserve(length: number): number {
    if (this.#chunk.length - this.#used < length) this.#nextChunk(length);
    const at = this.#used;
    this.#used = at + length;
    return at;
  }

  #nextChunk(atLeastBytes: number): void {
    this.#closePiece();
    const copiedBytes = this.#fullBytes - this.#largeBytes;
    const expected = copiedBytes === 0 ? this.#recentTurnBytes : copiedBytes;
    // A slab of Node's would stay alive for as long as the peer does not read this chunk.
    this.#chunk = Buffer.allocUnsafeSlow(
      Math.min(Math.max(MIN_CHUNK_BYTES, atLeastBytes, expected), MAX_CHUNK_BYTES),
    );
    this.#start = 0;
    this.#used = 0;
  }

  /** Moves the written part of the chunk to `#full`. The rest of the chunk stays in use. */
  #closePiece(): void {
    if (this.#used === this.#start) return;
    this.#full.push(this.#chunk.subarray(this.#start, this.#used));
    this.#fullBytes += this.#used - this.#start;
    this.#start = this.#used;
  }
}

function copyBytes(from: Uint8Array, start: number, end: number, to: Buffer, offset: number): void {
  const length = end - start;
  const isWhole = length === from.length;
  const maxLoopBytes = isWhole ? MAX_LOOP_BYTES.whole : MAX_LOOP_BYTES.part;
  if (length > maxLoopBytes) to.set(isWhole ? from : from.subarray(start, end), offset);
  else for (let index = 0; index < length; index++) to[offset + index] = from[start + index]!;
}

function writeFrameHeader(
  out: Buffer,
  at: number,
  length: number,
  type: number,
  flags: number,
  streamId: number,
): void {
  out[at] = length >>> 16;
  out[at + 1] = length >>> 8;
  out[at + 2] = length;
  out[at + 3] = type;
  out[at + 4] = flags;
  writeUint32(out, at + 5, streamId);
}

export function writeUint32(out: Uint8Array, at: number, value: number): void {
  out[at] = value >>> 24;
  out[at + 1] = value >>> 16;
  out[at + 2] = value >>> 8;
  out[at + 3] = value;
}

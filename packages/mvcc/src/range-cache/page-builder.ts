/**
 * Builds the `kvs` field of a `RangeResponse` as a list of immutable chunks. Records read from the store are
 * copied once; slices of cached ranges are not copied at all.
 */
import { copyInto } from '../bytes.ts';
import { varintBytes, writeVarint } from '../format/varint.ts';

/** Field 2 of `RangeResponse`, length-delimited. */
const RECORD_TAG = 0x12;
const FIRST_CHUNK_BYTES = 8 << 10;
const CHUNK_BYTES = 64 << 10;

export class PageBuilder {
  readonly #chunks: Uint8Array[] = [];
  #chunk: Buffer;
  /** The current chunk is in `#chunks` up to this offset. */
  #start = 0;
  #used = 0;
  #closedBytes = 0;

  /** @param scratch takes the first records, which are then valid only until it is used again */
  constructor(scratch: Buffer = NOTHING) {
    this.#chunk = scratch;
  }

  get bytes(): number {
    return this.#closedBytes + this.#used - this.#start;
  }

  /** Appends a copy of the `KeyValue` in `source[start, end)`. Returns its size as a field. */
  record(source: Uint8Array, start: number, end: number): number {
    const length = end - start;
    const size = 1 + varintBytes(length) + length;
    if (this.#chunk.length - this.#used < size) this.#nextChunk(size);
    const chunk = this.#chunk;
    chunk[this.#used] = RECORD_TAG;
    const at = writeVarint(chunk, this.#used + 1, length);
    copyInto(chunk, at, source, start, end);
    this.#used += size;
    return size;
  }

  /** Appends immutable bytes without copying them. */
  share(bytes: Uint8Array): void {
    this.#close();
    this.#chunks.push(bytes);
    this.#closedBytes += bytes.length;
  }

  finish(): readonly Uint8Array[] {
    this.#close();
    return this.#chunks;
  }

  #close(): void {
    if (this.#used === this.#start) return;
    this.#chunks.push(this.#chunk.subarray(this.#start, this.#used));
    this.#closedBytes += this.#used - this.#start;
    this.#start = this.#used;
  }

  #nextChunk(size: number): void {
    this.#close();
    const usual = Math.min(Math.max(FIRST_CHUNK_BYTES, 3 * this.#chunk.length), CHUNK_BYTES);
    this.#chunk = Buffer.allocUnsafeSlow(Math.max(usual, size));
    this.#start = this.#used = 0;
  }
}

const NOTHING = Buffer.alloc(0);

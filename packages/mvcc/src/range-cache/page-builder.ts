/**
 * Builds the `kvs` field of a `RangeResponse` as a list of immutable chunks. Records read from the store are
 * copied once; slices of cached ranges are not copied at all.
 */
import { copyInto, EMPTY } from '../bytes.ts';
import { keyValueBytes, writeKeyValue } from '../format/key-value.ts';
import { varintBytes, writeVarint } from '../format/varint.ts';
import type { KeyRecord } from '../types.ts';

/** Field 2 of `RangeResponse`, length-delimited. */
const RECORD_TAG = 0x12;
const FIRST_CHUNK_BYTES = 8 << 10;
const CHUNK_BYTES = 64 << 10;

export class PageBuilder {
  readonly #chunks: Uint8Array[] = [];
  #chunk: Uint8Array;
  /** The current chunk is in `#chunks` up to this offset. */
  #start = 0;
  #used = 0;
  #closedBytes = 0;

  /** @param scratch takes the first records, which are then valid only until it is used again */
  constructor(scratch: Uint8Array = EMPTY) {
    this.#chunk = scratch;
  }

  get bytes(): number {
    return this.#closedBytes + this.#used - this.#start;
  }

  /** Appends a copy of the `KeyValue` in `source[start, end)`. */
  record(source: Uint8Array, start: number, end: number): void {
    const at = this.#reserve(end - start);
    copyInto(this.#chunk, at, source, start, end);
  }

  recordWithoutValue(key: Uint8Array, { createRevision, modRevision, version, lease }: KeyRecord): void {
    const at = this.#reserve(keyValueBytes(key.length, createRevision, modRevision, version, 0, lease));
    writeKeyValue(this.#chunk, at, key, createRevision, modRevision, version, EMPTY, lease);
  }

  /** Begins a field of `length` bytes, and returns where in the current chunk they go. */
  #reserve(length: number): number {
    const size = 1 + varintBytes(length) + length;
    if (this.#chunk.length - this.#used < size) this.#nextChunk(size);
    const start = this.#used;
    this.#used += size;
    this.#chunk[start] = RECORD_TAG;
    return writeVarint(this.#chunk, start + 1, length);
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
    // Not a `Buffer`, because the writers are faster if they only ever see one class.
    this.#chunk = new Uint8Array(Buffer.allocUnsafeSlow(Math.max(usual, size)).buffer);
    this.#start = this.#used = 0;
  }
}

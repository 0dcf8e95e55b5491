/**
 * Builds the `kvs` field of a `RangeResponse` as a list of chunks. Records read from the store are
 * copied once; slices of cached ranges are not copied at all.
 */
import { copyInto, EMPTY } from '../bytes.ts';
import { keyValueBytes, writeKeyValue } from '../format/key-value.ts';
import { varintBytes, writeVarint } from '../format/varint.ts';
import type { KeyRecord } from '../types.ts';
import type { PagePool } from './page-pool.ts';

/** Field 2 of `RangeResponse`, length-delimited. */
const RECORD_TAG = 0x12;

export class PageBuilder {
  readonly #chunks: Uint8Array[] = [];
  readonly #pool: PagePool;
  /** What it has taken from the pool. */
  #buffers: Uint8Array[] | null = null;
  #chunk: Uint8Array = EMPTY;
  /** The current chunk is in `#chunks` up to this offset. */
  #start = 0;
  #used = 0;
  #closedBytes = 0;

  constructor(pool: PagePool) {
    this.#pool = pool;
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

  /** See `RangePage.release`. */
  get release(): (() => void) | undefined {
    const buffers = this.#buffers;
    if (buffers === null) return undefined;
    return () => {
      for (const buffer of buffers.splice(0)) this.#pool.release(buffer);
    };
  }

  #close(): void {
    if (this.#used === this.#start) return;
    this.#chunks.push(this.#chunk.subarray(this.#start, this.#used));
    this.#closedBytes += this.#used - this.#start;
    this.#start = this.#used;
  }

  #nextChunk(size: number): void {
    this.#close();
    this.#buffers ??= [];
    this.#chunk = this.#pool.take(size, this.#buffers.length);
    this.#buffers.push(this.#chunk);
    this.#start = this.#used = 0;
  }
}

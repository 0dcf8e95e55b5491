/**
 * The memtable of records: consecutive records in a few large chunks, indexed by typed arrays.
 *
 * A segment is first active, then sealed while the writer flushes it, then kept for a while as a cache.
 * Its memory is then freed at once: it has lived too long for a minor garbage collection, and major ones are
 * tens of megabytes apart. So callers keep copies of small records, and `share` the chunks of large ones.
 */

import type { RecordFrame } from '../backend/backend.ts';
import { freeBuffer, grown } from '../bytes.ts';
import { type RecordFields, recordBytes, writeRecord } from '../format/log-record.ts';
import { REVISION_KEY_BYTES, writeRevisionKey, writeUint32 } from '../format/revision.ts';

const FIRST_CHUNK_BYTES = 16 << 10;
const CHUNK_BYTES = 256 << 10;
/** Records this large get their own chunk if they do not fit, to avoid wasting space. */
const LARGE_RECORD_BYTES = 32 << 10;
/** Each record is prefixed with its revision key and length, the format that the writer expects. */
const FRAME_BYTES = REVISION_KEY_BYTES + 4;
/** Index overhead per record. */
const INDEX_BYTES = 24;
const MAX_RESERVED = 4_096;

export class RecordSegment {
  #chunks: Uint8Array[] = [];
  #chunk: Uint8Array = new Uint8Array(0);
  readonly #shared = new Set<Uint8Array>();
  #used = 0;
  #count = 0;
  #bytes = 0;
  #main: Float64Array;
  #sub: Uint32Array;
  #chunkOf: Uint32Array;
  #start: Uint32Array;
  #end: Uint32Array;

  /** @param expected about how many records it will get, which saves growing the index */
  constructor(expected = 0) {
    const capacity = 64 + Math.min(expected, MAX_RESERVED);
    this.#main = new Float64Array(capacity);
    this.#sub = new Uint32Array(capacity);
    this.#chunkOf = new Uint32Array(capacity);
    this.#start = new Uint32Array(capacity);
    this.#end = new Uint32Array(capacity);
  }

  get count(): number {
    return this.#count;
  }

  /** Memory that the records take, index included. */
  get bytes(): number {
    return this.#bytes;
  }

  get firstMain(): number {
    return this.#count === 0 ? 0 : this.#main[0]!;
  }

  get lastMain(): number {
    return this.#count === 0 ? 0 : this.#main[this.#count - 1]!;
  }

  main(index: number): number {
    return Math.trunc(this.#main[index]!);
  }

  sub(index: number): number {
    return this.#sub[index]!;
  }

  frame(index: number): RecordFrame {
    return {
      bytes: this.#chunks[this.#chunkOf[index]!]!,
      start: this.#start[index]!,
      end: this.#end[index]!,
      owner: this.#end[index]! - this.#start[index]! >= LARGE_RECORD_BYTES ? this : null,
    };
  }

  /** Leaves a chunk to the garbage collector, so that views of it stay valid. */
  share(chunk: Uint8Array): void {
    this.#shared.add(chunk);
  }

  /** Copies all records, `{ revision key, 4-byte length, record }*`, into a buffer from `bufferOf`. */
  pack(bufferOf: (bytes: number) => ArrayBuffer): Uint8Array<ArrayBuffer> {
    const length = this.#bytes - this.#count * INDEX_BYTES;
    const packed = new Uint8Array(bufferOf(length), 0, length);
    let at = 0;
    for (let chunk = 0, index = 0; chunk < this.#chunks.length; chunk++) {
      // The last record of a chunk tells how much of it is used.
      let end = 0;
      for (; index < this.#count && this.#chunkOf[index] === chunk; index++) end = this.#end[index]!;
      packed.set(this.#chunks[chunk]!.subarray(0, end), at);
      at += end;
    }
    return packed;
  }

  append(fields: RecordFields): void {
    const length = recordBytes(fields);
    const size = FRAME_BYTES + length;
    if (this.#chunk.length - this.#used < size) this.#addChunk(size);
    if (this.#count === this.#main.length) this.#grow();
    const index = this.#count++;
    this.#main[index] = fields.main;
    this.#sub[index] = fields.sub;
    this.#chunkOf[index] = this.#chunks.length - 1;
    writeRevisionKey(this.#chunk, this.#used, fields.main, fields.sub);
    writeUint32(this.#chunk, this.#used + REVISION_KEY_BYTES, length);
    this.#start[index] = this.#used + FRAME_BYTES;
    this.#used = writeRecord(this.#chunk, this.#used + FRAME_BYTES, fields);
    this.#end[index] = this.#used;
    this.#bytes += size + INDEX_BYTES;
  }

  /** Drops the records from index `count` on when a transaction aborts. Views of them become invalid. */
  truncate(count: number): void {
    while (this.#count > count) {
      const index = --this.#count;
      this.#bytes -= this.#end[index]! - this.#start[index]! + FRAME_BYTES + INDEX_BYTES;
      this.#chunks.length = this.#chunkOf[index]! + 1;
      this.#chunk = this.#chunks[this.#chunks.length - 1]!;
      this.#used = this.#start[index]! - FRAME_BYTES;
    }
  }

  /** The segment must not be used afterwards. */
  free(): void {
    for (const chunk of this.#chunks) if (!this.#shared.has(chunk)) freeBuffer(chunk.buffer);
    for (const column of [this.#main, this.#sub, this.#chunkOf, this.#start, this.#end])
      freeBuffer(column.buffer);
  }

  /** Index of the first record at or above a revision: `count` when there is none. */
  lowerBound(main: number, sub: number): number {
    let low = 0;
    let high = this.#count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const at = this.#main[middle]!;
      if (at < main || (at === main && this.#sub[middle]! < sub)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** @returns -1 when it is not here */
  find(main: number, sub: number): number {
    const index = this.lowerBound(main, sub);
    return index < this.#count && this.#main[index] === main && this.#sub[index] === sub ? index : -1;
  }

  #addChunk(size: number): void {
    const usual = this.#chunks.length === 0 ? FIRST_CHUNK_BYTES : CHUNK_BYTES;
    const bytes = size >= LARGE_RECORD_BYTES ? size : Math.max(usual, size);
    // Uninitialised memory is safe here, because only written bytes are read.
    this.#chunk = new Uint8Array(Buffer.allocUnsafeSlow(bytes).buffer);
    this.#chunks.push(this.#chunk);
    this.#used = 0;
  }

  #grow(): void {
    const capacity = this.#main.length * 2;
    this.#main = grown(this.#main, capacity);
    this.#sub = grown(this.#sub, capacity);
    this.#chunkOf = grown(this.#chunkOf, capacity);
    this.#start = grown(this.#start, capacity);
    this.#end = grown(this.#end, capacity);
  }
}

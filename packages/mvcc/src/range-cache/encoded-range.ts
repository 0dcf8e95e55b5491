/**
 * An immutable range cache entry: consecutive live records in wire format, with an index.
 *
 *   bytes   12 len KeyValue | 12 len KeyValue | 12 len KeyValue
 *   start   0                 58                117               175
 *   word    "a/01"            "a/07"            "b/00"
 *
 * A word is the four key bytes after the common prefix. Searches use the words, which are contiguous in
 * memory, and compare full keys only on ties. Reading a subrange takes two searches and no copy.
 */
import { commonPrefixLength, latin1 } from '../bytes.ts';
import { readVarint, varintEnd } from '../format/varint.ts';

/** Estimated memory overhead per instance. */
const OBJECT_BYTES = 400;
const LARGE_SLICE_BYTES = 64 << 10;
const WORD_BYTES = 4;

export class EncodedRange {
  readonly count: number;
  readonly #bytes: Uint8Array;
  /** Start and word of each record, then the end. A search is mostly cache misses, so they lie together. */
  readonly #index: Uint32Array;
  /** The keys' common prefix, a character for each byte. */
  readonly #prefix: string;
  /** The second result of `#keyStart`. */
  #keyEnd = 0;
  #lastSlice: { readonly first: number; readonly end: number; readonly bytes: Uint8Array } | null = null;

  /** @param start the offset of each record, followed by the length of `bytes` */
  constructor(bytes: Uint8Array, start: ArrayLike<number>) {
    this.#bytes = bytes;
    this.count = start.length - 1;
    this.#index = new Uint32Array(2 * this.count + 1);
    for (let i = 0; i <= this.count; i++) this.#index[2 * i] = start[i]!;
    this.#prefix = this.count === 0 ? '' : commonPrefix(this.key(0), this.key(this.count - 1));
    for (let i = 0; i < this.count; i++) {
      const at = this.#keyStart(i);
      this.#index[2 * i + 1] = wordAt(bytes, at + this.#prefix.length, this.#keyEnd);
    }
  }

  /** Memory used, in bytes. */
  get size(): number {
    return this.#bytes.length + this.#index.byteLength + this.#prefix.length + OBJECT_BYTES;
  }

  /** The first record whose key is not below `key`; `count` when there is none. */
  lowerBound(key: Uint8Array): number {
    const { count } = this;
    if (count === 0) return 0;
    const index = this.#index;
    const order = this.#compareCommon(key);
    if (order !== 0) return order < 0 ? count : 0;
    const word = wordAt(key, this.#prefix.length, key.length);
    // Then every key with that word begins with `key`. A last byte of zero could be another key's padding.
    const isWholeWord = key.length <= this.#prefix.length + WORD_BYTES && key[key.length - 1] !== 0;
    let low = 0;
    let high = count;
    while (low < high) {
      const middle = (low + high) >>> 1;
      const at = index[2 * middle + 1]!;
      if (at < word || (at === word && !isWholeWord && this.#compare(middle, key) < 0)) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /**
   * Records `[first, end)` as they go on the wire. Those who ask for the same large slice in a row get the
   * same view, which tells a transport that they can share it.
   */
  slice(first: number, end: number): Uint8Array {
    if (end - first === this.count) return this.#bytes;
    if (this.#lastSlice?.first === first && this.#lastSlice.end === end) return this.#lastSlice.bytes;
    const bytes = this.#bytes.subarray(this.#index[2 * first]!, this.#index[2 * end]!);
    if (bytes.length >= LARGE_SLICE_BYTES) this.#lastSlice = { first, end, bytes };
    return bytes;
  }

  key(index: number): Uint8Array {
    const start = this.#keyStart(index);
    return this.#bytes.subarray(start, this.#keyEnd);
  }

  /** Leaves the end in `#keyEnd`. Every key has at least one byte, so each `KeyValue` begins with its key. */
  #keyStart(index: number): number {
    readVarint(this.#bytes, this.#index[2 * index]! + 1);
    const keyBytes = readVarint(this.#bytes, varintEnd + 1);
    this.#keyEnd = varintEnd + keyBytes;
    return varintEnd;
  }

  /** Compares the common prefix with `key`. Returns 0 if `key` starts with it. */
  #compareCommon(key: Uint8Array): number {
    for (let i = 0; i < this.#prefix.length; i++) {
      const difference = this.#prefix.charCodeAt(i) - (key[i] ?? -1);
      if (difference !== 0) return difference;
    }
    return 0;
  }

  #compare(index: number, key: Uint8Array): number {
    const bytes = this.#bytes;
    const start = this.#keyStart(index);
    const length = this.#keyEnd - start;
    const shorter = Math.min(length, key.length);
    for (let i = this.#prefix.length; i < shorter; i++) {
      const difference = bytes[start + i]! - key[i]!;
      if (difference !== 0) return difference;
    }
    return length - key.length;
  }
}

function commonPrefix(a: Uint8Array, b: Uint8Array): string {
  return latin1(a.subarray(0, commonPrefixLength(a, b)));
}

/** Four bytes starting at `at`, big-endian and zero-padded. */
function wordAt(bytes: Uint8Array, at: number, end: number): number {
  let word = 0;
  for (let i = 0; i < WORD_BYTES; i++) word = word * 256 + (at + i < end ? bytes[at + i]! : 0);
  return word;
}

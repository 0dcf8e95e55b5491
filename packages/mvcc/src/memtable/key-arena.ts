/**
 * An arena of numbered keys with an open-addressing hash index.
 *
 * To resist hash flooding, a lookup gives up after `MAX_PROBES` and returns `UNKNOWN`. The caller then uses
 * binary search, so the worst case is logarithmic.
 */
import { copyInto, freeBuffer, matchLength, regrown } from '../bytes.ts';

const CHUNK_BYTES = 64 << 10;
const MAX_PROBES = 32;
const NONE = 0;
export const UNKNOWN = -2;

const CHUNK = 0;
const START = 1;
const LENGTH = 2;
const HASH = 3;
const ROW = 4;

export interface KeyTarget {
  /** Keeps the first `kept` bytes of its key and appends `source[start, end)`. */
  stepTo(source: Uint8Array, start: number, end: number, kept: number): void;
}

export class KeyArena {
  /** Total length of the keys. */
  bytes = 0;
  #chunks: Uint8Array[] = [];
  /** The same chunks, to compare four bytes at a time. */
  #words: DataView[] = [];
  #chunk: Uint8Array = new Uint8Array(0);
  #used = 0;
  #count = 0;
  /** One row for each key. A lookup needs all of its words, so they share a cache line. */
  #rows = new Int32Array(256 * ROW);
  /** Entry + 1 per slot; always at most half full. */
  #slots = new Int32Array(1024);
  /** Some key found no slot within the probe limit. */
  #overflowed = false;

  get count(): number {
    return this.#count;
  }

  /** Forgets all keys. The chunks are not reused, because callers may hold views of them. */
  clear(): void {
    this.#chunks = [];
    this.#words = [];
    this.#chunk = new Uint8Array(0);
    this.bytes = this.#used = this.#count = 0;
    this.#slots.fill(NONE);
    this.#overflowed = false;
  }

  /** Returns the key's number, -1 if it is absent, or `UNKNOWN`. */
  find(key: Uint8Array): number {
    return this.#find(key, 0, key.length, hashKey(key, 0, key.length));
  }

  /** Copies `key`, which is not here yet. @returns its number */
  add(key: Uint8Array): number {
    return this.#add(key, 0, key.length, hashKey(key, 0, key.length));
  }

  /** Returns the number of the key in `source[start, end)`, adding it if absent, or `UNKNOWN`. */
  findOrAdd(source: Uint8Array, start: number, end: number): number {
    const hash = hashKey(source, start, end);
    const entry = this.#find(source, start, end, hash);
    return entry === -1 ? this.#add(source, start, end, hash) : entry;
  }

  #find(source: Uint8Array, start: number, end: number, hash: number): number {
    const mask = this.#slots.length - 1;
    for (let probe = 0, slot = hash & mask; probe < MAX_PROBES; slot = (slot + ++probe) & mask) {
      const entry = this.#slots[slot]! - 1;
      if (entry < 0) return -1;
      if (this.#rows[entry * ROW + HASH] === hash && this.#equals(entry, source, start, end)) return entry;
    }
    return this.#overflowed ? UNKNOWN : -1;
  }

  #add(source: Uint8Array, start: number, end: number, hash: number): number {
    const length = end - start;
    // Even an empty key needs a chunk to lie in.
    if (this.#chunk.length - this.#used < length || this.#count === 0) {
      this.#chunk = new Uint8Array(Math.max(CHUNK_BYTES, length));
      this.#chunks.push(this.#chunk);
      this.#words.push(new DataView(this.#chunk.buffer));
      this.#used = 0;
    }
    if (this.#count * ROW === this.#rows.length) this.#growEntries(this.#count * 2);
    const entry = this.#count++;
    this.#rows[entry * ROW + CHUNK] = this.#chunks.length - 1;
    this.#rows[entry * ROW + START] = this.#used;
    this.#rows[entry * ROW + LENGTH] = length;
    this.#rows[entry * ROW + HASH] = hash;
    copyInto(this.#chunk, this.#used, source, start, end);
    this.#used += length;
    this.bytes += length;
    if (this.#count * 2 > this.#slots.length) this.#rehash(this.#slots.length * 2);
    else this.#place(entry);
    return entry;
  }

  #equals(entry: number, source: Uint8Array, start: number, end: number): boolean {
    const length = end - start;
    if (this.#rows[entry * ROW + LENGTH] !== length) return false;
    const chunk = this.#chunks[this.#rows[entry * ROW + CHUNK]!]!;
    return matchLength(chunk, this.#rows[entry * ROW + START]!, source, start, length) === length;
  }

  /** A view of the key: it never changes. */
  key(entry: number): Uint8Array {
    const start = this.#rows[entry * ROW + START]!;
    return this.#chunks[this.#rows[entry * ROW + CHUNK]!]!.subarray(
      start,
      start + this.#rows[entry * ROW + LENGTH]!,
    );
  }

  /** @param previous the entry whose key `target` holds, or -1 */
  copyTo(entry: number, target: KeyTarget, previous: number): void {
    const chunk = this.#chunks[this.#rows[entry * ROW + CHUNK]!]!;
    const start = this.#rows[entry * ROW + START]!;
    const kept = previous === -1 ? 0 : this.#commonWords(entry, previous);
    target.stepTo(chunk, start + kept, start + this.#rows[entry * ROW + LENGTH]!, kept);
  }

  /** Length of the common prefix found by the last comparison. */
  common = 0;

  /** Below 0 when the entry's key is less than `key`. */
  compare(entry: number, key: Uint8Array): number {
    return this.compareFrom(entry, key, 0);
  }

  /** Like `compare`, for keys known to share their first `from` bytes. */
  compareFrom(entry: number, key: Uint8Array, from: number): number {
    const chunk = this.#chunks[this.#rows[entry * ROW + CHUNK]!]!;
    const start = this.#rows[entry * ROW + START]!;
    const length = this.#rows[entry * ROW + LENGTH]!;
    const shorter = Math.min(length, key.length);
    const i = from + matchLength(chunk, start + from, key, from, shorter - from);
    this.common = i;
    return i < shorter ? chunk[start + i]! - key[i]! : length - key.length;
  }

  /** Length of the common prefix with `key`, known to be at least `from` and capped at `max`. */
  commonPrefix(entry: number, key: Uint8Array, from: number, max: number): number {
    const chunk = this.#chunks[this.#rows[entry * ROW + CHUNK]!]!;
    const start = this.#rows[entry * ROW + START]!;
    const shorter = Math.min(this.#rows[entry * ROW + LENGTH]!, key.length, max);
    return from + matchLength(chunk, start + from, key, from, shorter - from);
  }

  /** Length of the common prefix of two entries, or up to three bytes less. */
  #commonWords(one: number, other: number): number {
    const rows = this.#rows;
    const a = this.#words[rows[one * ROW + CHUNK]!]!;
    const b = this.#words[rows[other * ROW + CHUNK]!]!;
    const startA = rows[one * ROW + START]!;
    const startB = rows[other * ROW + START]!;
    const shorter = Math.min(rows[one * ROW + LENGTH]!, rows[other * ROW + LENGTH]!);
    let at = 0;
    while (at + 4 <= shorter && a.getInt32(startA + at, true) === b.getInt32(startB + at, true)) at += 4;
    return at;
  }

  /** `keyWord` of the entry's key. */
  word(entry: number, from: number): number {
    const start = this.#rows[entry * ROW + START]!;
    return keyWord(
      this.#chunks[this.#rows[entry * ROW + CHUNK]!]!,
      start,
      start + this.#rows[entry * ROW + LENGTH]!,
      from,
    );
  }

  /** Preallocates `count` keys. Untouched pages use no physical memory. */
  reserve(count: number): void {
    if (count * ROW > this.#rows.length) this.#growEntries(2 ** Math.ceil(Math.log2(count)));
    if (count * 2 > this.#slots.length) this.#rehash(2 ** Math.ceil(Math.log2(count * 2)));
  }

  #place(entry: number): void {
    const mask = this.#slots.length - 1;
    let slot = this.#rows[entry * ROW + HASH]! & mask;
    for (let probe = 0; probe < MAX_PROBES; slot = (slot + ++probe) & mask) {
      if (this.#slots[slot] === NONE) {
        this.#slots[slot] = entry + 1;
        return;
      }
    }
    this.#overflowed = true;
  }

  #rehash(slots: number): void {
    const former = this.#slots;
    this.#slots = new Int32Array(slots);
    freeBuffer(former.buffer);
    this.#overflowed = false;
    for (let entry = 0; entry < this.#count; entry++) this.#place(entry);
  }

  #growEntries(capacity: number): void {
    this.#rows = regrown(this.#rows, capacity * ROW);
  }
}

/** Number of key bytes in a `keyWord`. */
export const WORD_BYTES = 5;

/**
 * Packs five bytes of the key `bytes[start, end)`, starting at offset `from`, into an order-preserving
 * number. The digits are base 257: the byte plus one, or 0 past the end of the key.
 */
export function keyWord(bytes: Uint8Array, start: number, end: number, from: number): number {
  const at = start + from;
  if (end - at >= WORD_BYTES) {
    const high = ((bytes[at]! + 1) * 257 + bytes[at + 1]! + 1) * 257 + bytes[at + 2]! + 1;
    return high * (257 * 257) + (bytes[at + 3]! + 1) * 257 + bytes[at + 4]! + 1;
  }
  let word = 0;
  for (let i = at; i < at + WORD_BYTES; i++) word = word * 257 + (i < end ? bytes[i]! + 1 : 0);
  return word;
}

/** The hash is never stored, so it may change between releases. */
export function hashKey(source: Uint8Array, start: number, end: number): number {
  let hash = mix(source, start, end);
  hash ^= hash >>> 15;
  hash = Math.imul(hash, 0x85ebca6b);
  hash ^= hash >>> 13;
  return hash;
}

/** Takes four bytes at a time, because each multiplication has to wait for the one before. */
function mix(source: Uint8Array, start: number, end: number): number {
  let hash = Math.imul(end - start, 0x9e3779b1);
  let at = start;
  for (; at + 4 <= end; at += 4) {
    const word = source[at]! | (source[at + 1]! << 8) | (source[at + 2]! << 16) | (source[at + 3]! << 24);
    hash = Math.imul(hash ^ word, 0x9e3779b1);
    hash ^= hash >>> 15;
  }
  for (; at < end; at++) hash = Math.imul(hash ^ source[at]!, 0x01000193);
  return hash;
}

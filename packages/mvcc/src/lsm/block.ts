/**
 * A block holds sorted entries with prefix-compressed keys. Read next: `run.ts`, `tree.ts`, `merge.ts`,
 * `merge-policy.ts`.
 *
 *   entry    varint bytes shared with the previous key, varint length of the rest, the rest,
 *            1 byte (value length << 2 | state), value
 *   restart  4 bytes offset of an entry that shares nothing, 4 bytes sum of the deltas before it
 *   block    entry*, restart*, 4 bytes number of restarts
 *
 * A search bisects the restarts and walks on from there.
 */
import { copyInto, EMPTY, grown, matchLength } from '../bytes.ts';
import { writeUint32 } from '../format/revision.ts';
import { readVarint, varintEnd, writeVarint } from '../format/varint.ts';

/** State bits: the key exists according to this entry, and according to the older runs. */
const PRESENT = 1;
const PRESENT_BELOW = 2;
const RESTART_BYTES = 8;
/** The most that an entry takes besides its key and value. */
const ENTRY_OVERHEAD_BYTES = 11 + RESTART_BYTES;

const readInt32 = (bytes: Uint8Array, at: number): number =>
  (bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!;

/**
 * A reusable entry: its key is `key[0, keyLength)`, its value `bytes[valueStart, valueEnd)`, up to 63 bytes.
 */
export class Entry {
  key: Uint8Array = new Uint8Array(64);
  keyLength = 0;
  /** After `stepTo`: the length of the prefix that the key has in common with the one before. */
  shared = 0;
  /** False for a deletion marker. */
  present = false;
  /** What the entry adds to the number of keys in the older runs: -1, 0 or 1. */
  delta = 0;
  bytes: Uint8Array = EMPTY;
  valueStart = 0;
  valueEnd = 0;
  #words = new DataView(this.key.buffer);
  #borrowed: Uint8Array = EMPTY;

  /** Keeps the first `kept` bytes of the key and appends `source[start, end)`. */
  setKey(source: Uint8Array, start = 0, end = source.length, kept = 0): void {
    this.keyLength = kept + end - start;
    if (this.keyLength > this.key.length) {
      this.key = grown(this.key, this.keyLength + 64);
      this.#words = new DataView(this.key.buffer);
      this.#borrowed = EMPTY;
    }
    copyInto(this.key, kept, source, start, end);
  }

  /** Like `setKey`, and sets `shared`. */
  stepTo(source: Uint8Array, start: number, end: number, kept: number): void {
    const more = matchLength(source, start, this.key, kept, Math.min(end - start, this.keyLength - kept));
    this.shared = kept + more;
    this.setKey(source, start + more, end, kept + more);
  }

  /** A view of the key, valid until that changes. */
  borrowKey(): Uint8Array {
    if (this.#borrowed.length !== this.keyLength) this.#borrowed = this.key.subarray(0, this.keyLength);
    return this.#borrowed;
  }

  /** Length of the prefix that both keys have in common, known to be at least `from`. */
  sharedWith(other: Entry, from = 0): number {
    const shorter = Math.min(this.keyLength, other.keyLength);
    let at = from;
    while (at + 4 <= shorter && this.#words.getInt32(at, true) === other.#words.getInt32(at, true)) at += 4;
    return at + matchLength(this.key, at, other.key, at, shorter - at);
  }

  /** The order of two keys whose common prefix ends at `at`. */
  compareAt(other: Entry, at: number): number {
    if (at < this.keyLength && at < other.keyLength) return this.key[at]! - other.key[at]!;
    return this.keyLength - other.keyLength;
  }
}

/** Builds blocks, one after the other, from entries in key order. */
export class BlockWriter {
  /** Entries in the current block. */
  count = 0;
  /** Sum of the deltas so far, over all blocks. */
  delta = 0;
  /** Holds the key that was added last. */
  readonly last = new Entry();
  readonly #restartInterval: number;
  readonly #restarts: number[] = [];
  #bytes = new Uint8Array(1024);
  #used = 0;

  constructor(restartInterval: number) {
    this.#restartInterval = restartInterval;
  }

  /** An upper bound of the block's size after adding `entry`. */
  bytesWith({ keyLength, valueStart, valueEnd }: Entry): number {
    return (
      this.#used + 4 * this.#restarts.length + 4 + ENTRY_OVERHEAD_BYTES + keyLength + valueEnd - valueStart
    );
  }

  add(entry: Entry): void {
    const needed = this.bytesWith(entry);
    if (needed > this.#bytes.length) this.#bytes = grown(this.#bytes, 2 * needed);
    const bytes = this.#bytes;
    const { key, keyLength, valueStart, valueEnd } = entry;
    let shared = 0;
    if (this.count++ % this.#restartInterval === 0) this.#restarts.push(this.#used, this.delta);
    else shared = entry.sharedWith(this.last);
    let at = writeVarint(bytes, writeVarint(bytes, this.#used, shared), keyLength - shared);
    copyInto(bytes, at, key, shared, keyLength);
    at += keyLength - shared;
    const present = entry.present ? PRESENT : 0;
    bytes[at++] = ((valueEnd - valueStart) << 2) | (entry.delta === present ? 0 : PRESENT_BELOW) | present;
    copyInto(bytes, at, entry.bytes, valueStart, valueEnd);
    this.#used = at + valueEnd - valueStart;
    this.delta += entry.delta;
    this.last.setKey(key, shared, keyLength, shared);
  }

  /** Returns the block, which is valid until the next `add`, and starts a new one. */
  finish(): Uint8Array {
    let at = this.#used;
    this.#restarts.push(this.#restarts.length / 2);
    for (const number of this.#restarts) {
      writeUint32(this.#bytes, at, number);
      at += 4;
    }
    this.count = this.#used = this.#restarts.length = 0;
    return this.#bytes.subarray(0, at);
  }
}

export const restartCount = (block: Uint8Array): number => readInt32(block, block.length - 4);
const restartsOf = (block: Uint8Array): number => block.length - 4 - RESTART_BYTES * restartCount(block);

/** A view of the key at a restart. */
export function restartKey(block: Uint8Array, restart: number): Uint8Array {
  const length = readVarint(block, readInt32(block, restartsOf(block) + RESTART_BYTES * restart) + 1);
  return block.subarray(varintEnd, varintEnd + length);
}

/**
 * What a search knows: the lengths of the prefixes that its key shares with a bound below and one above. All
 * keys between those share the shorter prefix, which needs no comparing.
 */
export class Bracket {
  sharedLow = 0;
  sharedHigh = 0;
}

/**
 * The last restart whose key is at most `key`, or 0 if there is none.
 * @param bracket holds all keys of the block, and is narrowed to those from that restart to the next
 */
export function findRestart(block: Uint8Array, key: Uint8Array, bracket: Bracket): number {
  const restarts = restartsOf(block);
  let low = 1;
  let high = restartCount(block);
  let { sharedLow, sharedHigh } = bracket;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const length = readVarint(block, readInt32(block, restarts + RESTART_BYTES * middle) + 1);
    const start = varintEnd;
    const shorter = Math.min(length, key.length);
    let at = Math.min(sharedLow, sharedHigh);
    at += matchLength(block, start + at, key, at, shorter - at);
    if (at < shorter ? block[start + at]! < key[at]! : length <= key.length) {
      low = middle + 1;
      sharedLow = at;
    } else {
      high = middle;
      sharedHigh = at;
    }
  }
  bracket.sharedLow = sharedLow;
  bracket.sharedHigh = sharedHigh;
  return low - 1;
}

/** Reads a block. The cursor itself is the current entry. */
export class BlockCursor extends Entry {
  /** After `find`: the sum of the deltas of all smaller keys. */
  deltaBefore = 0;
  #next = 0;
  #end = 0;

  /** Moves in front of the block's first entry. */
  open(block: Uint8Array): void {
    this.bytes = block;
    this.#next = 0;
    this.#end = restartsOf(block);
  }

  /** Moves to the next entry. Returns false at the end. */
  next(): boolean {
    if (this.#next >= this.#end) return false;
    const shared = readVarint(this.bytes, this.#next);
    const rest = readVarint(this.bytes, varintEnd);
    this.stepTo(this.bytes, varintEnd, varintEnd + rest, shared);
    this.#readValue(varintEnd + rest);
    this.#next = this.valueEnd;
    return true;
  }

  /** Moves in front of the first entry whose key is at least `key`. */
  seek(key: Uint8Array, bracket: Bracket): void {
    this.find(key, bracket);
    // That entry shares with `key` all that it shares with its predecessor.
    this.setKey(key);
  }

  /** Returns whether the block has `key`, and loads its state and value if so. Builds no keys on the way. */
  find(key: Uint8Array, bracket: Bracket): boolean {
    const { bytes } = this;
    const restart = this.#end + RESTART_BYTES * findRestart(bytes, key, bracket);
    const known = Math.min(bracket.sharedLow, bracket.sharedHigh);
    this.deltaBefore = readInt32(bytes, restart + 4);
    let matched = 0;
    for (this.#next = readInt32(bytes, restart); this.#next < this.#end; this.#next = this.valueEnd) {
      const shared = readVarint(bytes, this.#next);
      // The entry exceeds its predecessor at a byte in which that still agreed with `key`.
      if (shared < matched) return false;
      const length = shared + readVarint(bytes, varintEnd);
      const start = varintEnd - shared;
      this.#readValue(start + length);
      if (shared === matched) {
        const shorter = Math.min(length, key.length);
        matched = Math.max(matched, known);
        matched += matchLength(bytes, start + matched, key, matched, shorter - matched);
        const order = matched < shorter ? bytes[start + matched]! - key[matched]! : length - key.length;
        if (order >= 0) return order === 0;
      }
      this.deltaBefore += this.delta;
    }
    return false;
  }

  #readValue(at: number): void {
    const tag = this.bytes[at]!;
    this.present = (tag & PRESENT) !== 0;
    this.delta = (tag & PRESENT) - ((tag & PRESENT_BELOW) >> 1);
    this.valueStart = at + 1;
    this.valueEnd = at + 1 + (tag >> 2);
  }
}

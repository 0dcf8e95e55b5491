/**
 * The current records of recently read keys, in memory that all threads share. The main thread writes it, and
 * connection threads read it without locks.
 *
 *     generation │ index: buckets of 16 (hash, offset) │ arena: (revision, lengths, key, record)...
 *
 * An entry is written before the index points to it, and never changes. Removing a key only clears its
 * offset. Space comes back by emptying the whole cache, which raises the generation; a reader discards what
 * it copied unless the generation stayed the same (a sequence lock).
 *
 * Records are moved with `Buffer`'s `copy`, because `set` copies shared memory byte by byte.
 */

/** Longer keys must not be added. */
export const MAX_KEY_BYTES = 1024;
/**
 * Of a larger record, only a note that it is too large is kept. That outlasts changes of the key, or the next
 * get would wait for a permit and then be confirmed again. Notes count as garbage, so that old ones go.
 */
const MAX_RECORD_BYTES = 8 * 1024;
const TOO_LARGE = 0xffff;

/** A double for the revision, and 16 bits each for the lengths of key and record. */
const ENTRY_HEADER_BYTES = 12;
/** Keys that overflow a bucket evict each other without end, and each miss wakes the main thread. */
const BUCKET_WORDS = 32;
const BYTES_PER_BUCKET = 4096;
const GENERATION = 0;
/** Leaves the generation a cache line of its own. */
const INDEX_START = 16;

class KeyCache {
  readonly memory: SharedArrayBuffer;
  protected readonly words: Int32Array;
  protected readonly bytes: Buffer;
  protected readonly view: DataView;
  protected readonly arenaStart: number;
  readonly #buckets: number;

  /** @param memory at least 16 KiB, and a multiple of 4 KiB */
  constructor(memory: SharedArrayBuffer) {
    this.memory = memory;
    // Views without a length would follow that of a growable buffer, which is slower.
    this.words = new Int32Array(memory, 0, memory.byteLength / 4);
    this.bytes = Buffer.from(memory, 0, memory.byteLength);
    this.view = new DataView(memory, 0, memory.byteLength);
    this.#buckets = memory.byteLength / BYTES_PER_BUCKET;
    this.arenaStart = 4 * (INDEX_START + this.#buckets * BUCKET_WORDS);
  }

  /** In a reader this is only a hint, since the writer may change it at any time. */
  state(key: Uint8Array): 'cached' | 'missing' | 'too-large' {
    const entry = this.find(key);
    return entry === 0 ? 'missing' : this.recordBytes(entry) === TOO_LARGE ? 'too-large' : 'cached';
  }

  protected bucketOf(hash: number): number {
    return INDEX_START + (hash % this.#buckets) * BUCKET_WORDS;
  }

  /** The word that holds `hash`, which no other in its bucket does; 0 if there is none. */
  protected slotOf(hash: number): number {
    const bucket = this.bucketOf(hash);
    // A bucket fills from its start, and a removal leaves the hash in place.
    for (let slot = bucket; slot < bucket + BUCKET_WORDS && this.words[slot] !== 0; slot += 2)
      if (this.words[slot] === hash) return slot;
    return 0;
  }

  /** The offset of the key's entry, or 0. */
  protected find(key: Uint8Array): number {
    const slot = this.slotOf(hashOf(key));
    const entry = slot === 0 ? 0 : Atomics.load(this.words, slot + 1);
    if (entry === 0 || this.keyBytes(entry) !== key.length) return 0;
    const start = entry + ENTRY_HEADER_BYTES;
    for (let at = 0; at < key.length; at++) if (this.bytes[start + at] !== key[at]) return 0;
    return entry;
  }

  protected keyBytes(entry: number): number {
    return this.view.getUint16(entry + 8, true);
  }

  protected recordBytes(entry: number): number {
    return this.view.getUint16(entry + 10, true);
  }
}

export class KeyCacheReader extends KeyCache {
  /**
   * @param copy gets the `KeyValue` bytes, empty if the key does not exist, and the revision at which they
   *   were added. It must only copy them, since they may be overwritten meanwhile.
   * @returns the result of `copy`; null if the record is not cached
   */
  read<T>(key: Uint8Array, copy: (record: Buffer, revision: number) => T): T | null {
    const generation = Atomics.load(this.words, GENERATION);
    const entry = (generation & 1) === 0 ? this.find(key) : 0;
    if (entry === 0) return null;
    const revision = this.view.getFloat64(entry, true);
    const length = this.recordBytes(entry);
    if (length === TOO_LARGE || !this.#isCurrent(generation)) return null;
    const start = entry + ENTRY_HEADER_BYTES + key.length;
    const result = copy(this.bytes.subarray(start, start + length), revision);
    return this.#isCurrent(generation) ? result : null;
  }

  /** A read-modify-write, because a processor may move earlier plain reads past a mere atomic load. */
  #isCurrent(generation: number): boolean {
    return Atomics.add(this.words, GENERATION, 0) === generation;
  }
}

export class KeyCacheWriter extends KeyCache {
  /** The most that was ever in use. Emptying the cache does not return its pages. */
  touchedBytes = 0;
  #usedBytes = 0;
  #liveBytes = 0;
  #evictions = 0;

  /** Whether it holds no records. */
  get isEmpty(): boolean {
    return this.#liveBytes === 0;
  }

  /** @param record the key's `KeyValue` bytes at `revision`, empty if it does not exist */
  add(key: Uint8Array, record: Uint8Array, revision: number): void {
    const recordBytes = record.length > MAX_RECORD_BYTES ? TOO_LARGE : record.length;
    const size = entryBytes(key.length, recordBytes);
    // Pages take memory once they are touched, so an arena that is mostly garbage starts over early.
    const isWasteful = this.#usedBytes > 2 * this.#liveBytes + this.bytes.length / 32;
    if (isWasteful || this.arenaStart + this.#usedBytes + size > this.bytes.length) this.clear();
    const entry = this.arenaStart + this.#usedBytes;
    this.view.setFloat64(entry, revision, true);
    this.view.setUint16(entry + 8, key.length, true);
    this.view.setUint16(entry + 10, recordBytes, true);
    this.bytes.set(key, entry + ENTRY_HEADER_BYTES);
    if (recordBytes !== TOO_LARGE)
      Buffer.prototype.copy.call(record, this.bytes, entry + ENTRY_HEADER_BYTES + key.length);
    this.#usedBytes += size;
    if (recordBytes !== TOO_LARGE) this.#liveBytes += size;
    this.touchedBytes = Math.max(this.touchedBytes, entry + size);
    const hash = hashOf(key);
    const slot = this.slotOf(hash) || this.#slotToFill(this.bucketOf(hash));
    this.#vacate(slot);
    this.words[slot] = hash;
    Atomics.store(this.words, slot + 1, entry);
  }

  /** Removes the key `bytes[start, end)`, or another with the same hash, which is harmless. */
  remove(bytes: Uint8Array, start = 0, end = bytes.length): void {
    const slot = end - start > MAX_KEY_BYTES ? 0 : this.slotOf(hashOf(bytes, start, end));
    if (slot !== 0) this.#vacate(slot);
  }

  clear(): void {
    if (this.#usedBytes === 0) return;
    // The generation is odd meanwhile.
    Atomics.add(this.words, GENERATION, 1);
    this.words.fill(0, INDEX_START, this.arenaStart / 4);
    Atomics.add(this.words, GENERATION, 1);
    this.#usedBytes = 0;
    this.#liveBytes = 0;
  }

  #slotToFill(bucket: number): number {
    for (let slot = bucket; slot < bucket + BUCKET_WORDS; slot += 2)
      if (this.words[slot + 1] === 0) return slot;
    return bucket + ((2 * this.#evictions++) % BUCKET_WORDS);
  }

  #vacate(slot: number): void {
    const entry = this.words[slot + 1]!;
    if (entry === 0 || this.recordBytes(entry) === TOO_LARGE) return;
    Atomics.store(this.words, slot + 1, 0);
    this.#liveBytes -= entryBytes(this.keyBytes(entry), this.recordBytes(entry));
  }
}

function entryBytes(keyBytes: number, recordBytes: number): number {
  return ENTRY_HEADER_BYTES + keyBytes + (recordBytes === TOO_LARGE ? 0 : recordBytes);
}

/** FNV-1a, folded to a positive integer. Chosen collisions can only cause misses. */
function hashOf(bytes: Uint8Array, start = 0, end = bytes.length): number {
  let hash = 0x811c9dc5 | 0;
  for (let at = start; at < end; at++) hash = Math.imul(hash ^ bytes[at]!, 0x01000193);
  return ((hash ^ (hash >>> 15)) & 0x3fffffff) | 0x40000000;
}

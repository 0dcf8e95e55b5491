/**
 * Writes and reads the fields of a log entry.
 *
 * Flags are one byte. Texts and bytes have their length in front. Numbers are zigzag varints of up to 53 bits
 * (the API layer narrows what clients send). A `bigint` is 8 bytes, little endian, in two's complement.
 *
 * Entries come from peers and from disk, so the reader does not trust them: it throws `EntryError`, and never
 * allocates according to a claimed length. Decoded bytes are views into the entry, so copy them to keep them.
 */

/** The entry is malformed or has an unknown format. */
export class EntryError extends Error {
  override readonly name = 'EntryError';
  readonly code = 'BAD_ENTRY';
}

export function flags(a: boolean, b = false, c = false, d = false): number {
  return (a ? 1 : 0) | (b ? 2 : 0) | (c ? 4 : 0) | (d ? 8 : 0);
}

/** The argument of `flags` at `position`. */
export function flag(bits: number, position: number): boolean {
  return ((bits >> position) & 1) === 1;
}

// A leading byte order mark is part of a name: dropping it would make one user another.
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export function decodeText(bytes: Uint8Array): string {
  try {
    return decoder.decode(bytes);
  } catch {
    throw new EntryError('text is not UTF-8');
  }
}

const SLAB_BYTES = 64 * 1024;
/** Room for what usually follows a large value: the rest of a txn. */
const SLACK_BYTES = 256;

/**
 * Writes entries one after the other into slabs, where they stay. In Node's shared buffer pool, each entry
 * could keep many times its size alive.
 */
export class Writer {
  #buffer = Buffer.alloc(0);
  /** That of `#buffer`, kept because the getter is a call into the runtime. */
  #memory = this.#buffer.buffer;
  /** The entry being written is `[#start, #end)`. */
  #start = 0;
  #end = 0;

  /** Discards what a failed encoding has left. */
  reset(): void {
    this.#end = this.#start;
  }

  /** Ends the entry. Its bytes never change again. */
  take(): Uint8Array {
    const entry = new Uint8Array(this.#memory, this.#start, this.#end - this.#start);
    this.#start = this.#end;
    return entry;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#buffer[this.#end++] = value;
  }

  uint32(value: number): void {
    this.#reserve(4);
    const buffer = this.#buffer;
    const at = this.#end;
    buffer[at] = value;
    buffer[at + 1] = value >>> 8;
    buffer[at + 2] = value >>> 16;
    buffer[at + 3] = value >>> 24;
    this.#end = at + 4;
  }

  /** Accepts signed and unsigned values. The reader chooses the interpretation. */
  int64(value: bigint): void {
    word.setBigInt64(0, value, true);
    this.uint32(word.getUint32(0, true));
    this.uint32(word.getUint32(4, true));
  }

  /** A safe integer. Zigzag done by multiplication: shifts would cut it to 32 bits. */
  number(value: number): void {
    if ((value & 63) === value) this.byte(value << 1);
    else this.#longNumber(value);
  }

  #longNumber(value: number): void {
    if (!Number.isSafeInteger(value)) throw new EntryError('number is not a safe integer');
    this.#reserve(9);
    const negative = value < 0;
    let rest = negative ? -(value + 1) : value;
    let byte = ((rest % 64) << 1) | (negative ? 1 : 0);
    rest = Math.floor(rest / 64);
    while (rest > 0) {
      this.#buffer[this.#end++] = byte | 0x80;
      byte = rest % 128;
      rest = Math.floor(rest / 128);
    }
    this.#buffer[this.#end++] = byte;
  }

  bytes(value: Uint8Array): void {
    this.number(value.length);
    if (value.length === 0) return;
    this.#reserve(value.length);
    this.#buffer.set(value, this.#end);
    this.#end += value.length;
  }

  /** Bytes after their length in two bytes, so that they begin at a fixed offset. */
  shortBytes(value: Uint8Array): void {
    this.#reserve(2 + value.length);
    this.#buffer[this.#end] = value.length;
    this.#buffer[this.#end + 1] = value.length >>> 8;
    this.#buffer.set(value, this.#end + 2);
    this.#end += 2 + value.length;
  }

  list<T>(items: readonly T[], element: (item: T) => void): void {
    this.number(items.length);
    for (const item of items) element(item);
  }

  text(value: string): void {
    const length = Buffer.byteLength(value);
    this.number(length);
    this.#reserve(length);
    this.#end += this.#buffer.write(value, this.#end);
  }

  #reserve(count: number): void {
    if (this.#end + count > this.#buffer.length) this.#moveToNewSlab(count);
  }

  #moveToNewSlab(count: number): void {
    const written = this.#end - this.#start;
    // A large value gets just the room it needs, and an entry of many values grows by doubling.
    const bytes = 2 * written + count + SLACK_BYTES;
    const next = Buffer.allocUnsafeSlow(bytes > SLAB_BYTES / 4 ? bytes : SLAB_BYTES);
    this.#buffer.copy(next, 0, this.#start, this.#end);
    this.#buffer = next;
    this.#memory = next.buffer;
    this.#start = 0;
    this.#end = written;
  }
}

const NO_BYTES = new Uint8Array(0);
/** Converts 64-bit numbers, which is faster than arithmetic on bigints. */
const word = new DataView(new ArrayBuffer(8));

export class Reader {
  readonly #data: Uint8Array;
  /** That of `#data`. A view of it is cheaper to make than a `subarray`. */
  #memory: ArrayBufferLike | null = null;
  #at = 0;

  constructor(data: Uint8Array) {
    this.#data = data;
  }

  byte(): number {
    this.#need(1);
    return this.#data[this.#at++]!;
  }

  uint16(): number {
    return this.byte() | (this.byte() << 8);
  }

  uint32(): number {
    this.#need(4);
    const data = this.#data;
    const at = this.#at;
    this.#at += 4;
    return (data[at]! | (data[at + 1]! << 8) | (data[at + 2]! << 16) | (data[at + 3]! << 24)) >>> 0;
  }

  int64(): bigint {
    word.setUint32(0, this.uint32(), true);
    word.setUint32(4, this.uint32(), true);
    return word.getBigInt64(0, true);
  }

  uint64(): bigint {
    return BigInt.asUintN(64, this.int64());
  }

  number(): number {
    const first = this.byte();
    return (first & 0x81) === 0 ? first >> 1 : this.#longNumber(first);
  }

  #longNumber(first: number): number {
    const negative = (first & 1) !== 0;
    let value = (first & 0x7f) >> 1;
    let scale = 64;
    let byte = first;
    while ((byte & 0x80) !== 0) {
      byte = this.byte();
      value += (byte & 0x7f) * scale;
      scale *= 128;
      if (scale > 2 ** 62) throw new EntryError('number is too long');
    }
    if (value > Number.MAX_SAFE_INTEGER) throw new EntryError('number is not a safe integer');
    return negative ? -value - 1 : value;
  }

  bytes(): Uint8Array {
    const length = this.number();
    if (length < 0) throw new EntryError('negative length');
    return length === 0 ? NO_BYTES : this.#view(length);
  }

  shortBytes(): Uint8Array {
    return this.#view(this.uint16());
  }

  /** A protobuf message in a field of bytes. @param what names it in an error */
  message<T>(what: string, decode: (bytes: Uint8Array) => T): T {
    try {
      return decode(this.bytes());
    } catch (error) {
      throw new EntryError(`${what} cannot be decoded`, { cause: error });
    }
  }

  #view(length: number): Uint8Array {
    this.#need(length);
    this.#memory ??= this.#data.buffer;
    const value = new Uint8Array(this.#memory, this.#data.byteOffset + this.#at, length);
    this.#at += length;
    return value;
  }

  text(): string {
    return decodeText(this.bytes());
  }

  /** Every element takes at least one byte, which bounds the count. */
  list<T>(element: () => T): T[] {
    const count = this.number();
    if (count < 0 || count > this.#data.length - this.#at)
      throw new EntryError('list is longer than the entry');
    // Most lists of a txn have one element, and the first `push` would allocate room for seventeen.
    if (count === 1) return [element()];
    const items: T[] = [];
    for (let i = 0; i < count; i++) items.push(element());
    return items;
  }

  expectEnd(): void {
    if (this.#at !== this.#data.length) throw new EntryError('bytes are left over');
  }

  #need(count: number): void {
    if (count > this.#data.length - this.#at) throw new EntryError('entry ends too early');
  }
}

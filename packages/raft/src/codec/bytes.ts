/**
 * Primitives of the byte formats. Numbers are base-128 varints in their shortest form, so each value has one
 * encoding. The reader checks every length against the remaining input before it allocates.
 */
import { CodecError } from '../errors.ts';

/** Returns `length` bytes that nothing else uses. They need not be zero. */
export type Allocate = (length: number) => Uint8Array;

/** Appends to a buffer that grows by doubling. */
export class ByteWriter {
  #bytes: Uint8Array;
  #length = 0;
  readonly #sharedBytes: number;
  /** Blocks that were not copied, and where in `#bytes` they belong. */
  readonly #shared: { readonly at: number; readonly data: Uint8Array }[] = [];

  /** @param sharedBytes blocks of at least this size are not copied; end with `parts` if it is given */
  constructor(
    capacityBytes = 256,
    sharedBytes = Number.POSITIVE_INFINITY,
    allocate: Allocate = (length) => new Uint8Array(length),
  ) {
    this.#sharedBytes = sharedBytes;
    this.#bytes = allocate(capacityBytes);
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#bytes[this.#length++] = value;
  }

  /** A safe integer, zero or more. */
  varint(value: number): void {
    this.#reserve(8);
    let rest = value;
    while (rest >= 0x80) {
      this.#bytes[this.#length++] = (rest & 0x7f) | 0x80;
      rest = Math.floor(rest / 0x80);
    }
    this.#bytes[this.#length++] = rest;
  }

  /** An unsigned 64-bit integer. */
  varint64(value: bigint): void {
    if (value <= MAX_SAFE) {
      this.varint(Number(value));
      return;
    }
    // Arithmetic on a bigint allocates. After two bytes, the rest is a safe integer.
    const low = Number(value & 0x3fffn);
    this.byte(low | 0x80);
    this.byte((low >> 7) | 0x80);
    this.varint(Number(value >> 14n));
  }

  /** Length, then the bytes. */
  block(data: Uint8Array): void {
    this.varint(data.byteLength);
    if (data.byteLength >= this.#sharedBytes) {
      this.#shared.push({ at: this.#length, data });
      return;
    }
    this.#reserve(data.byteLength);
    this.#bytes.set(data, this.#length);
    this.#length += data.byteLength;
  }

  /** Returns the bytes written. The writer must not be used afterwards. */
  finish(): Uint8Array {
    return this.#bytes.subarray(0, this.#length);
  }

  /** Like `finish`, in parts of which every second is a shared block. */
  parts(): Uint8Array[] {
    const parts: Uint8Array[] = [];
    let from = 0;
    for (const { at, data } of this.#shared) {
      parts.push(this.#bytes.subarray(from, at), data);
      from = at;
    }
    if (from < this.#length) parts.push(this.#bytes.subarray(from, this.#length));
    return parts;
  }

  #reserve(count: number): void {
    if (this.#length + count <= this.#bytes.length) return;
    const grown = new Uint8Array(Math.max(this.#bytes.length * 2, this.#length + count));
    grown.set(this.#bytes.subarray(0, this.#length));
    this.#bytes = grown;
  }
}

const MAX_SAFE = BigInt(Number.MAX_SAFE_INTEGER);

/** Reads what `ByteWriter` wrote. Every method throws `CodecError` on invalid input. */
export class ByteReader {
  readonly #bytes: Uint8Array;
  #position = 0;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes;
  }

  get left(): number {
    return this.#bytes.byteLength - this.#position;
  }

  byte(): number {
    const value = this.#bytes[this.#position];
    if (value === undefined) throw new CodecError('the input ends too early');
    this.#position += 1;
    return value;
  }

  /** A safe integer, zero or more. */
  varint(): number {
    let value = 0;
    let scale = 1;
    for (let count = 0; ; count += 1) {
      const byte = this.byte();
      if (count === 7 && byte > 0x0f) throw new CodecError('the number exceeds 2^53 - 1');
      value += (byte & 0x7f) * scale;
      if (byte < 0x80) {
        if (byte === 0 && count > 0) throw new CodecError('the number is not in its shortest form');
        return value;
      }
      scale *= 0x80;
    }
  }

  /** Unsigned 64 bits. */
  varint64(): bigint {
    // The first four bytes and the others, as numbers.
    let low = 0;
    let high = 0;
    for (let count = 0, scale = 1; ; count += 1) {
      const byte = this.byte();
      if (count === 9 && byte > 1) throw new CodecError('the number exceeds 2^64 - 1');
      if (count < 4) low |= (byte & 0x7f) << (7 * count);
      else {
        high += (byte & 0x7f) * scale;
        scale *= 0x80;
      }
      if (byte < 0x80) {
        if (byte === 0 && count > 0) throw new CodecError('the number is not in its shortest form');
        return high === 0 ? BigInt(low) : (BigInt(high) << 28n) | BigInt(low);
      }
    }
  }

  boolean(): boolean {
    const byte = this.byte();
    if (byte > 1) throw new CodecError('a truth value is 0 or 1');
    return byte === 1;
  }

  /** A view of the input, not a copy. */
  block(): Uint8Array {
    const length = this.varint();
    if (length > this.left) throw new CodecError('a length exceeds the input');
    const start = this.#position;
    this.#position += length;
    return this.#bytes.subarray(start, this.#position);
  }

  /**
   * How many items follow, each of at least `minimumBytes`.
   * @throws CodecError before anything is allocated for more items than the input can hold
   */
  count(minimumBytes: number): number {
    const count = this.varint();
    if (count * minimumBytes > this.left) throw new CodecError('a count exceeds the input');
    return count;
  }

  end(): void {
    if (this.left > 0) throw new CodecError('bytes are left over');
  }
}

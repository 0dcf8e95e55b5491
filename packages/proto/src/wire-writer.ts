/**
 * Writes protobuf's wire format, for hand-written encoders. Callers measure a message with the `size...`
 * functions and then write it into one buffer, which never grows. Tags must fit in one byte.
 */

/** Largest number that the 32-bit path of `varint` may take. */
const MAX_INT31 = 0x7fff_ffff;
const NEGATIVE_VARINT_BYTES = 10;

/** Bytes of `value` as a varint; negative numbers take ten, as int64 does. */
export function sizeVarint(value: number): number {
  if (value < 0) return NEGATIVE_VARINT_BYTES;
  if (value < 0x80) return 1;
  if (value < 0x4000) return 2;
  if (value < 0x20_0000) return 3;
  if (value < 0x1000_0000) return 4;
  let size = 5;
  for (let rest = Math.floor(value / 0x8_0000_0000); rest > 0; rest = Math.floor(rest / 0x80)) size++;
  return size;
}

/** Splits a `bigint` into two 32-bit halves. Shifting it instead would allocate for every byte. */
const halves = new DataView(new ArrayBuffer(8));

export function sizeUint64(value: bigint): number {
  halves.setBigUint64(0, value);
  const high = halves.getUint32(0);
  return high === 0 ? sizeVarint(halves.getUint32(4)) : Math.ceil((64 - Math.clz32(high)) / 7);
}

/** Bytes of a length-delimited field whose tag takes one byte. */
export function sizeDelimited(length: number): number {
  return 1 + sizeVarint(length) + length;
}

/** Bytes of a number field whose tag takes one byte; 0 when the value is zero. */
export function sizeNumberField(value: number): number {
  return value === 0 ? 0 : 1 + sizeVarint(value);
}

/** Like `sizeNumberField`, for any 64-bit value. */
export function sizeBigintField(value: bigint): number {
  return value === 0n ? 0 : 1 + sizeUint64(value);
}

export class WireWriter {
  readonly buffer: Buffer;
  position = 0;

  constructor(size: number) {
    this.buffer = Buffer.allocUnsafe(size);
  }

  byte(value: number): void {
    this.buffer[this.position++] = value;
  }

  /** A safe integer as int64 or uint64. */
  varint(value: number): void {
    const { buffer } = this;
    let rest = value;
    if (rest < 0) {
      this.uint64(BigInt.asUintN(64, BigInt(rest)));
      return;
    }
    while (rest > MAX_INT31) {
      buffer[this.position++] = (rest % 0x80) | 0x80;
      rest = Math.floor(rest / 0x80);
    }
    while (rest >= 0x80) {
      buffer[this.position++] = (rest & 0x7f) | 0x80;
      rest >>>= 7;
    }
    buffer[this.position++] = rest;
  }

  uint64(value: bigint): void {
    halves.setBigUint64(0, value);
    let high = halves.getUint32(0);
    let low = halves.getUint32(4);
    while (high !== 0 || low >= 0x80) {
      this.buffer[this.position++] = (low & 0x7f) | 0x80;
      low = ((low >>> 7) | (high << 25)) >>> 0;
      high >>>= 7;
    }
    this.buffer[this.position++] = low;
  }

  /** Writes a tag and a safe integer, or nothing for zero, as proto3 prescribes. */
  numberField(tag: number, value: number): void {
    if (value === 0) return;
    this.byte(tag);
    this.varint(value);
  }

  /** Like `numberField`, for any 64-bit value. */
  bigintField(tag: number, value: bigint): void {
    if (value === 0n) return;
    this.byte(tag);
    this.uint64(value);
  }

  /** Writes the tag and length of a length-delimited field; the caller writes the content next. */
  beginDelimited(tag: number, length: number): void {
    this.byte(tag);
    this.varint(length);
  }

  raw(bytes: Uint8Array): void {
    this.buffer.set(bytes, this.position);
    this.position += bytes.length;
  }

  delimited(tag: number, bytes: Uint8Array): void {
    this.beginDelimited(tag, bytes.length);
    this.raw(bytes);
  }
}

/**
 * Protobuf's base-128 numbers, for revisions (safe integers) and leases (any int64).
 *
 * A negative int64 travels as its two's complement in ten bytes, as every protobuf writer does.
 */

export function varintBytes(value: number): number {
  if (value < 0x4000) return value < 0x80 ? 1 : 2;
  if (value < 0x1000_0000) return value < 0x20_0000 ? 3 : 4;
  let bytes = 5;
  for (let limit = 2 ** 35; value >= limit; limit *= 128) bytes++;
  return bytes;
}

/** @returns the offset after the number */
export function writeVarint(target: Uint8Array, offset: number, value: number): number {
  let rest = value;
  let at = offset;
  while (rest > 0x7fffffff) {
    target[at++] = (rest % 128) | 0x80;
    rest = Math.floor(rest / 128);
  }
  while (rest >= 128) {
    target[at++] = (rest & 0x7f) | 0x80;
    rest >>>= 7;
  }
  target[at++] = rest;
  return at;
}

/** Splits and joins 64-bit numbers. Shifting a `bigint` would allocate for every byte. */
const halves = new DataView(new ArrayBuffer(8));

export function varintBytes64(value: bigint): number {
  halves.setBigInt64(0, value);
  const high = halves.getUint32(0);
  return high === 0 ? varintBytes(halves.getUint32(4)) : Math.ceil((64 - Math.clz32(high)) / 7);
}

export function writeVarint64(target: Uint8Array, offset: number, value: bigint): number {
  halves.setBigInt64(0, value);
  let low = halves.getInt32(4);
  let at = offset;
  for (let high = halves.getInt32(0); high !== 0; high >>>= 7) {
    target[at++] = low | 0x80;
    low = (low >>> 7) | (high << 25);
  }
  return writeVarint(target, at, low >>> 0);
}

/** Where the last `readVarint` ended: returning a pair would allocate on the hottest path. */
export let varintEnd = 0;

const NO_END = -1;

/** Reads a safe integer. @param end lies after `offset`, and cuts off a number that would pass it */
export function readVarint(source: Uint8Array, offset: number, end = NO_END): number {
  let at = offset;
  let byte = source[at++]!;
  let value = byte & 0x7f;
  let scale = 128;
  while (byte & 0x80 && at !== end) {
    byte = source[at++]!;
    value += (byte & 0x7f) * scale;
    scale *= 128;
  }
  varintEnd = at;
  return value;
}

/** @param end as for `readVarint` */
export function readVarint64(source: Uint8Array, offset: number, end = NO_END): bigint {
  let last = offset;
  while (source[last]! & 0x80 && last + 1 !== end) last++;
  let high = 0;
  let low = 0;
  for (let at = last; at >= offset; at--) {
    high = (high << 7) | (low >>> 25);
    low = (low << 7) | (source[at]! & 0x7f);
  }
  varintEnd = last + 1;
  halves.setInt32(0, high);
  halves.setInt32(4, low);
  return halves.getBigInt64(0);
}

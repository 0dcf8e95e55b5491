/**
 * Revision encodings, big-endian so that byte order is revision order. A `log` key has 8 bytes of main and 4
 * of sub revision; a pointer inside a record has 6 and 4.
 */

export const REVISION_KEY_BYTES = 12;
export const POINTER_BYTES = 10;
/** Compaction sorts main revisions in 43 bits. They last 28 years at 10,000 writes a second. */
export const MAX_REVISION = 2 ** 43 - 1;
const TWO_32 = 2 ** 32;

/** Writes a safe integer in 8 bytes. */
export function writeUint64(target: Uint8Array, offset: number, value: number): void {
  writeUint32(target, offset, Math.floor(value / TWO_32));
  writeUint32(target, offset + 4, value >>> 0);
}

export function writeRevisionKey(target: Uint8Array, offset: number, main: number, sub: number): void {
  writeUint64(target, offset, main);
  writeUint32(target, offset + 8, sub);
}

export function revisionKey(main: number, sub: number): Uint8Array {
  const key = new Uint8Array(REVISION_KEY_BYTES);
  writeRevisionKey(key, 0, main, sub);
  return key;
}

/** Multiplying would turn even a small revision into a double, which V8 stores in a box of its own. */
export function joinWords(high: number, low: number): number {
  return high === 0 ? low : high * TWO_32 + low;
}

export function readMain(source: Uint8Array, offset: number): number {
  return joinWords(readUint32(source, offset), readUint32(source, offset + 4));
}

export function readSub(source: Uint8Array, offset: number): number {
  return readUint32(source, offset + 8);
}

export function writePointer(target: Uint8Array, offset: number, main: number, sub: number): void {
  const high = Math.floor(main / TWO_32);
  target[offset] = high >>> 8;
  target[offset + 1] = high;
  writeUint32(target, offset + 2, main >>> 0);
  writeUint32(target, offset + 6, sub);
}

export function readPointerMain(source: Uint8Array, offset: number): number {
  return joinWords(source[offset]! * 256 + source[offset + 1]!, readUint32(source, offset + 2));
}

export function readPointerSub(source: Uint8Array, offset: number): number {
  return readUint32(source, offset + 6);
}

export function writeUint32(target: Uint8Array, offset: number, value: number): void {
  target[offset] = value >>> 24;
  target[offset + 1] = value >>> 16;
  target[offset + 2] = value >>> 8;
  target[offset + 3] = value;
}

export function readUint32(source: Uint8Array, offset: number): number {
  return (
    source[offset]! * 0x1000000 +
    ((source[offset + 1]! << 16) | (source[offset + 2]! << 8) | source[offset + 3]!)
  );
}

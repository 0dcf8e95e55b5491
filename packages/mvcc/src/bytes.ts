/** Helpers for byte strings and typed arrays. */

export const EMPTY = new Uint8Array(0);
/** The keys `[low, high)`. A null `high` means no upper bound. */
export interface ByteRange {
  readonly low: Uint8Array;
  readonly high: Uint8Array | null;
}

export function isEmptyRange(low: Uint8Array, high: Uint8Array | null): boolean {
  return high !== null && compareBytes(low, high) >= 0;
}

const NATIVE_COMPARE_FROM = 64;

/** Unsigned byte order; a prefix comes first. */
export function compareBytes(a: Uint8Array, b: Uint8Array): number {
  const shorter = Math.min(a.length, b.length);
  const quick = Math.min(shorter, NATIVE_COMPARE_FROM);
  for (let i = 0; i < quick; i++) {
    const difference = a[i]! - b[i]!;
    if (difference !== 0) return difference;
  }
  if (quick < shorter) return Buffer.compare(a, b);
  return a.length - b.length;
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && compareBytes(a, b) === 0;
}

/** The number of leading bytes in which `a` and `b` agree, up to `maxLength`. */
export function commonPrefixLength(a: Uint8Array, b: Uint8Array, maxLength = a.length): number {
  return matchLength(a, 0, b, 0, Math.min(a.length, b.length, maxLength));
}

/** How many bytes agree from `a[atA]` and `b[atB]` on, up to `max`. Both must have that many. */
export function matchLength(a: Uint8Array, atA: number, b: Uint8Array, atB: number, max: number): number {
  let length = 0;
  while (length < max && a[atA + length] === b[atB + length]) length++;
  return length;
}

/** The smallest byte string greater than `key`. */
export function successor(key: Uint8Array): Uint8Array {
  const next = new Uint8Array(key.length + 1);
  next.set(key);
  return next;
}

export function concat(a: Uint8Array, b: Uint8Array): Uint8Array {
  const joined = new Uint8Array(a.length + b.length);
  joined.set(a);
  joined.set(b, a.length);
  return joined;
}

/** Copies into a new buffer, so that long-lived bytes do not retain a whole socket chunk. */
export function copyBytes(bytes: Uint8Array): Uint8Array {
  // Unlike `slice`, this does not clear the memory first.
  return new Uint8Array(bytes);
}

/** One character per byte: a map key that compares like the bytes. */
export function latin1(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1');
}

/** A copy of a typed array with a larger capacity. */
export function grown<T extends { set(from: T): void }>(from: T, capacity: number): T {
  const to = new (from.constructor as new (length: number) => T)(capacity);
  to.set(from);
  return to;
}

/** Frees the memory now instead of at the next garbage collection. */
export function freeBuffer(buffer: ArrayBufferLike): void {
  (buffer as ArrayBuffer).transfer(0);
}

/**
 * Moves a typed array into a new one of `capacity` elements, and detaches the old buffer. For long-lived
 * arrays, which only a full collection would free. Unlike `transfer`, it leaves the new pages untouched.
 */
export function regrown<T extends { buffer: ArrayBufferLike; set(from: T): void }>(
  from: T,
  capacity: number,
): T {
  const to = grown(from, capacity);
  freeBuffer(from.buffer);
  return to;
}

/** Below this length a loop is faster than a native copy. */
const NATIVE_COPY_FROM = 48;

/** Copies `source[start, end)` to `target` at `at`. */
export function copyInto(
  target: Uint8Array,
  at: number,
  source: Uint8Array,
  start: number,
  end: number,
): void {
  if (end - start >= NATIVE_COPY_FROM) copyNatively(target, at, source, start, end);
  else for (let i = start, to = at; i < end; i++, to++) target[to] = source[i]!;
}

/** Unlike `set`, Node's copy needs no view of the source. But it would drop what does not fit. */
function copyNatively(target: Uint8Array, at: number, source: Uint8Array, start: number, end: number): void {
  if (Buffer.prototype.copy.call(source, target, at, start, end) !== end - start)
    throw new RangeError('a copy exceeds its source or its target');
}

/** The inverse of `latin1`. */
export function fromLatin1(text: string): Uint8Array {
  return Buffer.from(text, 'latin1');
}

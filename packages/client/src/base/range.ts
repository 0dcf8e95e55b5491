/**
 * Key ranges.
 *
 * On the wire a range is `[key, rangeEnd)`. An empty end selects a single key, and a zero byte selects every
 * key from `key` on.
 */
import { EMPTY_BYTES } from '@quorate/proto';
import { type Bytes, concatBytes, copyBytes, equalBytes, idOf, toBytes } from './bytes.ts';

export interface KeyRange {
  readonly key: Uint8Array;
  /** Empty: one key. One zero byte: from `key` on. Otherwise exclusive. */
  readonly end: Uint8Array;
}

/** One key by its name, or a range made by `prefix`, `fromKey`, `between` or `allKeys`. */
export type KeySelector = Bytes | KeyRange;

const FROM_KEY = Uint8Array.of(0);

/** A single key. */
export function oneKey(key: Bytes): KeyRange {
  return { key: toBytes(key), end: EMPTY_BYTES };
}

/** Every key that starts with `start`; an empty one selects all keys. */
export function prefix(start: Bytes): KeyRange {
  const key = toBytes(start);
  return key.length === 0 ? allKeys() : { key, end: prefixEnd(key) };
}

/** Every key that is `key` or sorts after it. */
export function fromKey(key: Bytes): KeyRange {
  const start = toBytes(key);
  return start.length === 0 ? allKeys() : { key: start, end: FROM_KEY };
}

/** Keys in `[start, end)`, by unsigned byte order. */
export function between(start: Bytes, end: Bytes): KeyRange {
  return { key: toBytes(start), end: toBytes(end) };
}

/** Every key of the store, or of the namespace in which it is used. */
export function allKeys(): KeyRange {
  return { key: FROM_KEY, end: FROM_KEY };
}

/**
 * The exclusive end of a prefix range: drops trailing 0xff bytes and increments the last remaining byte.
 * `"ab"` gives `"ac"` and `61 ff` gives `62`. If no byte remains, the range is open-ended.
 */
export function prefixEnd(start: Uint8Array): Uint8Array {
  for (let i = start.length - 1; i >= 0; i--) {
    const byte = start[i]!;
    if (byte === 0xff) continue;
    // Copy explicitly: `slice` on a Buffer shares memory with the caller's key.
    const end = Uint8Array.from(start.subarray(0, i + 1));
    end[i] = byte + 1;
    return end;
  }
  return FROM_KEY;
}

export function rangeContains({ key: start, end }: KeyRange, key: Uint8Array): boolean {
  if (end.length === 0) return equalBytes(key, start);
  return idOf(key) >= idOf(start) && (equalBytes(end, FROM_KEY) || idOf(key) < idOf(end));
}

/** The smallest key after `key`: itself and one zero byte. */
export function keyAfter(key: Uint8Array): Uint8Array {
  return concatBytes(key, Uint8Array.of(0));
}

export function toRange(selector: KeySelector): KeyRange {
  const isRange = typeof selector === 'object' && 'end' in selector;
  return isRange ? between(selector.key, selector.end) : oneKey(selector);
}

/** For a range that is sent more than once. */
export function copyRange(selector: KeySelector): KeyRange {
  const { key, end } = toRange(selector);
  return { key: copyBytes(key), end: copyBytes(end) };
}

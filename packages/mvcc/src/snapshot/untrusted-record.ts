/**
 * Decodes an untrusted `mvccpb.KeyValue`. Only the canonical encoding is accepted, because any other would
 * make this store's hash differ from its peers'.
 */
import { type KeyValueParts, keyValueBytes, readKeyValue } from '../format/key-value.ts';
import { readVarint, varintBytes, varintEnd } from '../format/varint.ts';

const MAX_VARINT_BYTES = 10;

/** Fills `into` and returns null, or returns a description of the problem. */
export function readUntrustedKeyValue(bytes: Uint8Array, into: KeyValueParts): string | null {
  let lastTag = 0;
  for (let at = 0; at < bytes.length;) {
    const tag = bytes[at++]!;
    if (tag <= lastTag) return 'its fields are not in order';
    lastTag = tag;
    if (!varintFits(bytes, at)) return 'a number in it is cut short or too long';
    // Rounding cannot make a number that is too large safe. A negative one reads as at least 2^63.
    const value = readVarint(bytes, at);
    at = varintEnd;
    if (tag === 0x30) continue;
    if (value > Number.MAX_SAFE_INTEGER) return 'a number in it is out of range';
    if (tag === 0x0a || tag === 0x2a) {
      if (value > bytes.length - at) return 'a field in it is cut short';
      at += value;
    } else if (tag !== 0x10 && tag !== 0x18 && tag !== 0x20) return 'it has an unknown field';
  }
  readKeyValue(bytes, 0, bytes.length, into);
  const keyBytes = into.keyEnd - into.keyStart;
  if (keyBytes === 0) return 'it has no key';
  const { createRevision, modRevision, version, lease } = into;
  const valueBytes = into.valueEnd - into.valueStart;
  let canonicalBytes = keyValueBytes(keyBytes, createRevision, modRevision, version, valueBytes, lease);
  if (modRevision === 0) canonicalBytes -= 1 + varintBytes(0);
  return canonicalBytes === bytes.length ? null : 'it is not encoded as a writer of records does';
}

function varintFits(bytes: Uint8Array, at: number): boolean {
  for (let i = 0; i < MAX_VARINT_BYTES && at + i < bytes.length; i++) {
    if (bytes[at + i]! < 0x80) return i < MAX_VARINT_BYTES - 1 || bytes[at + i]! <= 1;
  }
  return false;
}

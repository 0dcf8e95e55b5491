/** A row of `meta` begins with a checksum of its key and of the rest of its value (STORE-FORMAT.md). */
import { type BackendReader, corruption } from '../backend/backend.ts';
import { readUint32, writeUint32 } from '../format/revision.ts';
import { xxh32Of } from '../format/xxh32.ts';

const CHECKSUM_BYTES = 4;

function checksumOf(key: Uint8Array, value: Uint8Array): number {
  return xxh32Of(value, xxh32Of(key, 0)) >>> 0;
}

/** What the table holds for `value`. */
export function sealMetaRow(key: Uint8Array, value: Uint8Array): Uint8Array {
  const stored = new Uint8Array(CHECKSUM_BYTES + value.length);
  writeUint32(stored, 0, checksumOf(key, value));
  stored.set(value, CHECKSUM_BYTES);
  return stored;
}

/** The value, as a view of `stored`. @throws BackendError if the row is damaged */
export function openMetaRow(
  reader: Pick<BackendReader, 'onCorruption'>,
  key: Uint8Array,
  stored: Uint8Array,
): Uint8Array {
  const value = stored.subarray(CHECKSUM_BYTES);
  if (stored.length >= CHECKSUM_BYTES && readUint32(stored, 0) === checksumOf(key, value)) return value;
  throw corruption(reader, 'a row of leases, users or other state does not match its checksum');
}

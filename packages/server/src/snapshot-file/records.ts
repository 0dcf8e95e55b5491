/**
 * Converts between the store's records and rows of etcd's `key` bucket.
 *
 * A put is the same `mvccpb.KeyValue` in both. etcd's tombstone holds only the key; ours adds the revision,
 * because it is sent to watchers as stored.
 */
import type { SnapshotRecord } from '@quorate/mvcc';
import { sizeNumberField, WireReader, WireWriter } from '@quorate/proto';
import { decodeRevisionKey, encodeRevisionKey, type Row, setRevision } from './schema.ts';

const KEY_TAG = 0x0a;
const MOD_REVISION_TAG = 0x18;

const PUT_KEY = encodeRevisionKey(0, 0, false);
const TOMBSTONE_KEY = encodeRevisionKey(0, 0, true);

/** The row's key is valid until the next call. */
export function rowOfRecord(record: SnapshotRecord): Row {
  const { main, sub, tombstone, encoded } = record;
  const key = setRevision(tombstone ? TOMBSTONE_KEY : PUT_KEY, main, sub);
  return { key, value: tombstone ? encoded.subarray(0, keyFieldEnd(encoded)) : encoded };
}

/**
 * Stands for a revision that has no record, because etcd's tools take a file's revision from its last row.
 * `etcdutl snapshot restore --bump-revision` writes an empty put, which etcd counts as a key and hashes. A
 * tombstone is neither counted nor, at the compact revision, hashed.
 */
export function emptyRow(main: number): Row {
  return { key: encodeRevisionKey(main, 0, true), value: new Uint8Array(0) };
}

/**
 * @returns a null `record` for an empty row, ours or etcdutl's
 * @throws RangeError if the row's key is not a revision, or a tombstone has no key
 */
export function recordOfRow(row: Row): { readonly main: number; readonly record: SnapshotRecord | null } {
  const revision = decodeRevisionKey(row.key);
  if (revision === null) {
    throw new RangeError(
      `the bucket of keys holds "${Buffer.from(row.key).toString('hex')}", which is no revision`,
    );
  }
  const { main, sub, tombstone } = revision;
  if (row.value.length === 0) return { main, record: null };
  if (!tombstone) return { main, record: { main, sub, tombstone, encoded: row.value } };
  const end = keyFieldEnd(row.value);
  if (end === 0) throw new RangeError(`the tombstone at revision ${main} has no key`);
  const writer = new WireWriter(end + sizeNumberField(main));
  writer.raw(row.value.subarray(0, end));
  writer.numberField(MOD_REVISION_TAG, main);
  return { main, record: { main, sub, tombstone, encoded: writer.buffer } };
}

/** @returns where the key's field ends in `KeyValue` bytes; 0 when they do not begin with one */
function keyFieldEnd(bytes: Uint8Array): number {
  const reader = new WireReader(bytes);
  try {
    if (reader.tag('KeyValue') !== KEY_TAG) return 0;
    reader.skip(KEY_TAG);
    return reader.position;
  } catch {
    return 0;
  }
}

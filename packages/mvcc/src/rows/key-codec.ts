/**
 * Stores keys of any length in LMDB, whose keys are limited to 1,978 bytes.
 *
 * Keys of up to 1,900 bytes are stored as they are. Longer keys with the same first 1,900 bytes P share a
 * bucket: a row with the key `P 00`, whose value lists their suffixes in order:
 *
 *   { varint suffix length, suffix, varint value length, value }*
 *
 * Every row has a checksum (`meta-row.ts`). Buckets preserve order, since P < `P 00` < every short key
 * greater than P.
 */

import type { BackendReader, BackendTransaction, TableName } from '../backend/backend.ts';
import { commonPrefixLength, compareBytes, concat, copyBytes, EMPTY, latin1 } from '../bytes.ts';
import type { RowVisitor } from '../callbacks.ts';
import { getRow as findRow, putRow, type Row, removeRow } from '../collections/sorted-rows.ts';
import { readVarint, varintBytes, varintEnd, writeVarint } from '../format/varint.ts';
import { openMetaRow, sealMetaRow } from './meta-row.ts';

const MAX_SHORT_KEY_BYTES = 1_900;

function isLongKey(key: Uint8Array): boolean {
  return key.length > MAX_SHORT_KEY_BYTES;
}

/** Table key under which `key` is found: itself, or its bucket. */
function tableKey(key: Uint8Array): Uint8Array {
  if (key.length <= MAX_SHORT_KEY_BYTES) return key;
  const bucket = new Uint8Array(MAX_SHORT_KEY_BYTES + 1);
  bucket.set(key.subarray(0, MAX_SHORT_KEY_BYTES));
  return bucket;
}

type Get = Pick<BackendReader, 'get' | 'onCorruption'>;

function getRow(reader: Get, table: TableName, physical: Uint8Array): Uint8Array | undefined {
  const stored = reader.get(table, physical);
  return stored && openMetaRow(reader, physical, stored);
}

function readBucket(bytes: Uint8Array): Row[] {
  const items: Row[] = [];
  for (let at = 0; at < bytes.length;) {
    const suffixBytes = readVarint(bytes, at);
    const suffix = bytes.subarray(varintEnd, varintEnd + suffixBytes);
    const valueBytes = readVarint(bytes, varintEnd + suffixBytes);
    at = varintEnd + valueBytes;
    items.push({ key: suffix, value: bytes.subarray(varintEnd, at) });
  }
  return items;
}

function writeBucket(items: readonly Row[]): Uint8Array {
  let size = 0;
  for (const { key: suffix, value } of items) {
    size += varintBytes(suffix.length) + suffix.length + varintBytes(value.length) + value.length;
  }
  const bytes = new Uint8Array(size);
  let at = 0;
  for (const { key: suffix, value } of items) {
    at = writeVarint(bytes, at, suffix.length);
    bytes.set(suffix, at);
    at = writeVarint(bytes, at + suffix.length, value.length);
    bytes.set(value, at);
    at += value.length;
  }
  return bytes;
}

/** A decoded bucket. The keys of its rows are the suffixes. */
interface OpenBucket {
  readonly table: TableName;
  readonly physical: Uint8Array;
  readonly rows: Row[];
  changed: boolean;
}

/** Buffers bucket changes, so that each bucket is rewritten once per transaction. Scans do not see them. */
export class BucketTransaction {
  readonly inner: BackendTransaction;
  readonly #open = new Map<string, OpenBucket>();

  constructor(inner: BackendTransaction) {
    this.inner = inner;
  }

  bucket(table: TableName, physical: Uint8Array): OpenBucket {
    const name = `${table} ${latin1(physical)}`;
    if (!this.#open.has(name)) {
      const rows = readBucket(copyBytes(getRow(this.inner, table, physical) ?? EMPTY));
      this.#open.set(name, { table, physical, rows, changed: false });
    }
    return this.#open.get(name)!;
  }

  /** Writes the modified buckets. */
  flush(): void {
    for (const { table, physical, rows, changed } of this.#open.values()) {
      if (!changed) continue;
      if (rows.length === 0) this.inner.remove(table, physical);
      else this.inner.put(table, physical, sealMetaRow(physical, writeBucket(rows)));
    }
    this.#open.clear();
  }
}

/** The part of a table after `prefix`, whose keys may be of any length. */
export class KeyTable {
  readonly name: TableName;
  readonly #prefix: Uint8Array;

  constructor(name: TableName, prefix: Uint8Array) {
    this.name = name;
    this.#prefix = prefix;
  }

  /** Where `key`, or the bucket it is in, lies in the table. */
  tableKey(key: Uint8Array): Uint8Array {
    return concat(this.#prefix, tableKey(key));
  }

  /** The bytes are valid until the next call on the reader. */
  get(reader: BackendReader, key: Uint8Array): Uint8Array | undefined {
    const physical = this.tableKey(key);
    const bytes = getRow(reader, this.name, physical);
    if (bytes !== undefined)
      return isLongKey(key) ? findRow(readBucket(bytes), key.subarray(MAX_SHORT_KEY_BYTES)) : bytes;
    // A search that a damaged key has misled ends next to that key.
    const check: RowVisitor = (neighbour, stored) => {
      openMetaRow(reader, neighbour, stored);
      return false;
    };
    reader.scan(this.name, { low: physical, high: null }, check);
    reader.scan(this.name, { low: EMPTY, high: physical, reverse: true }, check);
    return undefined;
  }

  /** Visits the keys from `low` on until `visit` returns false; views are valid during the call only. */
  scan(reader: Pick<BackendReader, 'scan' | 'onCorruption'>, low: Uint8Array, visit: RowVisitor): void {
    // Without a bound, so that the row which ends the scan is checked too.
    reader.scan(this.name, { low: this.tableKey(low), high: null }, (physical, stored) =>
      this.visitRow(physical, openMetaRow(reader, physical, stored), low, visit),
    );
  }

  /** Visits the keys in a checked row. @returns false if `visit` does, or the row is none of this part */
  visitRow(physical: Uint8Array, value: Uint8Array, low: Uint8Array, visit: RowVisitor): boolean {
    const prefixBytes = this.#prefix.length;
    if (commonPrefixLength(physical, this.#prefix) < prefixBytes) return false;
    const own = physical.subarray(prefixBytes);
    if (own.length <= MAX_SHORT_KEY_BYTES) return visit(own, value);
    const head = own.subarray(0, MAX_SHORT_KEY_BYTES);
    for (const item of readBucket(value)) {
      const key = concat(head, item.key);
      if (compareBytes(key, low) < 0) continue;
      if (!visit(key, item.value)) return false;
    }
    return true;
  }

  put(transaction: BucketTransaction, key: Uint8Array, value: Uint8Array): void {
    if (isLongKey(key)) {
      const bucket = transaction.bucket(this.name, this.tableKey(key));
      putRow(bucket.rows, key.subarray(MAX_SHORT_KEY_BYTES), value);
      bucket.changed = true;
    } else {
      const physical = this.tableKey(key);
      transaction.inner.put(this.name, physical, sealMetaRow(physical, value));
    }
  }

  remove(transaction: BucketTransaction, key: Uint8Array): void {
    if (isLongKey(key)) {
      const bucket = transaction.bucket(this.name, this.tableKey(key));
      if (removeRow(bucket.rows, key.subarray(MAX_SHORT_KEY_BYTES))) bucket.changed = true;
    } else transaction.inner.remove(this.name, this.tableKey(key));
  }
}

/** The smallest byte string greater than everything with `prefix`, or null if there is none. */
export function prefixEnd(prefix: Uint8Array): Uint8Array | null {
  for (let length = prefix.length; length > 0; length--) {
    if (prefix[length - 1]! < 0xff) {
      const end = prefix.slice(0, length);
      end[length - 1]!++;
      return end;
    }
  }
  return null;
}

export function metaTable(table: string): KeyTable {
  const prefix = Buffer.from(`${table}\0`, 'latin1');
  return new KeyTable('meta', prefix);
}

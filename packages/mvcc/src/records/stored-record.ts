/**
 * The implementation of `KeyRecord`. Its bytes can load lazily, so that a delete does not read the old value
 * unless asked. They must be loaded before compaction can remove them.
 */

import type { RecordFrame } from '../backend/backend.ts';
import { EMPTY } from '../bytes.ts';
import type { HeadEntry } from '../format/head-entry.ts';
import { KeyValueParts, keyValueBytes, readKeyValue, writeKeyValue } from '../format/key-value.ts';
import { RecordHeader, readRecordHeader } from '../format/log-record.ts';
import type { KeyRecord } from '../types.ts';
import type { Records } from './records.ts';
import { allocate, release, retain } from './retain.ts';

/** A `StoredRecord`, its view, and its place in some lists. */
const OBJECT_BYTES = 256;

const header = new RecordHeader();
const parts = new KeyValueParts();

export class StoredRecord implements KeyRecord {
  readonly createRevision: number;
  readonly modRevision: number;
  readonly sub: number;
  readonly version: number;
  readonly lease: bigint;
  readonly tombstone: boolean;
  #source: Records | null;
  #encoded: Uint8Array | null;

  constructor(
    mod: number,
    sub: number,
    fields: Pick<KeyRecord, 'createRevision' | 'version' | 'lease'>,
    tombstone: boolean,
    source: Records | null,
    encoded: Uint8Array | null,
  ) {
    this.modRevision = mod;
    this.sub = sub;
    this.createRevision = fields.createRevision;
    this.version = fields.version;
    this.lease = fields.lease;
    this.tombstone = tombstone;
    this.#source = source;
    this.#encoded = encoded;
  }

  /** Makes the record valid for good. */
  load(): this {
    if (this.#encoded === null) {
      const frame = this.#source!.frame(this.modRevision, this.sub);
      this.#encoded = retainKeyValue(frame);
      this.#source = null;
    }
    return this;
  }

  /** Like `recordWithoutValue`, if the key is not at hand. It does not load the value either. */
  loadWithoutValue(): StoredRecord {
    if (this.#source === null) return recordWithoutValue(this.key, this);
    const frame = this.#source.frame(this.modRevision, this.sub, false);
    readFrame(frame);
    return recordWithoutValue(frame.bytes.subarray(parts.keyStart, parts.keyEnd), this);
  }

  peekValue(): Uint8Array {
    if (this.#source === null) return this.value;
    const frame = this.#source.frame(this.modRevision, this.sub);
    readFrame(frame);
    return frame.bytes.subarray(parts.valueStart, parts.valueEnd);
  }

  release(): void {
    if (this.#encoded !== null) release(this.#encoded);
  }

  get encoded(): Uint8Array {
    return this.load().#encoded!;
  }

  get key(): Uint8Array {
    const encoded = this.encoded;
    readKeyValue(encoded, 0, encoded.length, parts);
    return encoded.subarray(parts.keyStart, parts.keyEnd);
  }

  get value(): Uint8Array {
    const encoded = this.encoded;
    readKeyValue(encoded, 0, encoded.length, parts);
    return encoded.subarray(parts.valueStart, parts.valueEnd);
  }
}

/** Loads a record, and estimates the memory of its bytes and objects. */
export function heldBytesOf({ encoded }: KeyRecord): number {
  return encoded.length + OBJECT_BYTES;
}

/** Leaves the rest of the record in `header`. */
function retainKeyValue({ bytes, start, end, owner }: RecordFrame): Uint8Array {
  readRecordHeader(bytes, start, header);
  return retain(bytes, header.keyValueStart, end, owner);
}

export function recordFromFrame(frame: RecordFrame, sub: number): StoredRecord {
  return decodeRecord(retainKeyValue(frame), sub, header.tombstone);
}

/** Like `recordFromFrame`, but its bytes load lazily. */
export function lazyRecord(frame: RecordFrame, sub: number, source: Records): StoredRecord {
  readFrame(frame);
  return new StoredRecord(parts.modRevision, sub, parts, header.tombstone, source, null);
}

/** Decodes it into `header` and `parts`. */
function readFrame({ bytes, start, end }: RecordFrame): void {
  readRecordHeader(bytes, start, header);
  readKeyValue(bytes, header.keyValueStart, end, parts);
}

export function decodeRecord(encoded: Uint8Array, sub: number, tombstone: boolean): StoredRecord {
  readKeyValue(encoded, 0, encoded.length, parts);
  return new StoredRecord(parts.modRevision, sub, parts, tombstone, null, encoded);
}

/** A record built from its head, whose bytes load lazily. */
export function recordFromHead(head: HeadEntry, source: Records): StoredRecord {
  return new StoredRecord(head.main, head.sub, head, head.tombstone, source, null);
}

/** The length of the value that a head stands for. A large one is not read. */
export function valueLengthOf({ main, sub }: HeadEntry, source: Records): number {
  readFrame(source.frame(main, sub, false));
  return parts.valueEnd - parts.valueStart;
}

/** Encodes a record without its value, for keys-only reads. Does not read the log. */
export function recordWithoutValue(key: Uint8Array, record: StoredRecord): StoredRecord {
  const { modRevision: main, createRevision, version, lease } = record;
  const encoded = allocate(keyValueBytes(key.length, createRevision, main, version, 0, lease));
  writeKeyValue(encoded, 0, key, createRevision, main, version, EMPTY, lease);
  return new StoredRecord(main, record.sub, record, false, null, encoded);
}

/** The implementation of `StoreEvent`. Its bytes are copied and decoded only on demand. */
import { assert } from '../assert.ts';
import type { RecordFrame } from '../backend/backend.ts';
import { RecordHeader, readRecordHeader } from '../format/log-record.ts';
import { readVarint, varintEnd } from '../format/varint.ts';
import type { StoreEvent } from '../types.ts';
import { retain } from './retain.ts';
import { decodeRecord, type StoredRecord } from './stored-record.ts';

const header = new RecordHeader();

export class StoredEvent implements StoreEvent {
  readonly type: 'put' | 'delete';
  /** The event is `[#start, #end)` of these bytes, and all of them once it is retained. */
  #bytes: Uint8Array;
  #start: number;
  #end: number;
  #owner: RecordFrame['owner'];
  #isRetained = false;
  /** From the start of the event to that of its `KeyValue`. */
  readonly #prefixBytes: number;
  readonly #sub: number;
  #record: StoredRecord | null = null;

  /** The frame is borrowed until `retain`. */
  constructor({ bytes, start, end, owner }: RecordFrame, sub: number) {
    readRecordHeader(bytes, start, header);
    this.type = header.tombstone ? 'delete' : 'put';
    this.#bytes = bytes;
    this.#start = header.eventStart;
    this.#end = end;
    this.#owner = owner;
    this.#prefixBytes = header.keyValueStart - header.eventStart;
    this.#sub = sub;
  }

  /** Makes the event valid for good. */
  retain(): this {
    if (this.#isRetained) return this;
    this.#bytes = retain(this.#checkedBytes(), this.#start, this.#end, this.#owner);
    this.#start = 0;
    this.#end = this.#bytes.length;
    this.#owner = null;
    this.#isRetained = true;
    return this;
  }

  peek(visit: (bytes: Uint8Array, start: number, end: number) => void): void {
    visit(this.#checkedBytes(), this.#start, this.#end);
  }

  /** Of `encoded`. */
  get length(): number {
    return this.#end - this.#start;
  }

  get encoded(): Uint8Array {
    return this.retain().#bytes;
  }

  get key(): Uint8Array {
    const bytes = this.#checkedBytes();
    const end = this.#keyEnd(bytes);
    return this.#isRetained ? bytes.subarray(varintEnd, end) : retain(bytes, varintEnd, end, null);
  }

  peekKey(visit: (bytes: Uint8Array, start: number, end: number) => void): void {
    const bytes = this.#checkedBytes();
    const end = this.#keyEnd(bytes);
    visit(bytes, varintEnd, end);
  }

  /** Leaves the key's start in `varintEnd`. No key is empty, so it is the first field. */
  #keyEnd(bytes: Uint8Array): number {
    return readVarint(bytes, this.#start + this.#prefixBytes + 1) + varintEnd;
  }

  get record(): StoredRecord {
    this.#record ??= decodeRecord(
      this.encoded.subarray(this.#prefixBytes),
      this.#sub,
      this.type === 'delete',
    );
    return this.#record;
  }

  /** A freed buffer is empty, and would read as zeros. */
  #checkedBytes(): Uint8Array {
    assert(this.#bytes.length > 0, 'an event is retained before its memtable is freed');
    return this.#bytes;
  }
}

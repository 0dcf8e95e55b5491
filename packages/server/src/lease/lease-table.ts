/**
 * All leases of a member: a hash table whose rows lie in one buffer. A lease takes 60 bytes here. As an
 * object in a `Map` it would take 180, which every full garbage collection has to visit. Rows are reused, and
 * the buffer never shrinks.
 */

import { regrown } from '@quorate/mvcc';
import { ascendingOrder } from './ascending-order.ts';
import { assert } from './assert.ts';
import type { LeaseRecord } from './lease.ts';

const ID = 0;
const TTL = 8;
const REMAINING = 16;
const GRANT_INDEX = 24;
const EXPIRY = 32;
const PENDING_CHECKPOINT = 40;
const IS_RENEWED = 44;
/** Odd while the slot is in use. It rises at every change of that, which exposes a stale `Lease`. */
const GENERATION = 48;
/** The next slot in the same bucket, or in the list of free slots. */
const NEXT = 52;
const ROW_BYTES = 56;

const NONE = -1;
const FIRST_CAPACITY = 64;

interface Rows {
  view: DataView<ArrayBuffer>;
}

/** A reference to a row. Once the lease is deleted, everything except `exists` throws. */
export class Lease implements LeaseRecord {
  /** A small number that no other existing lease has. */
  readonly slot: number;
  readonly #rows: Rows;
  readonly #generation: number;

  constructor(rows: Rows, slot: number) {
    this.slot = slot;
    this.#rows = rows;
    this.#generation = generationOf(rows, slot);
  }

  /** Stays false if the id is granted again. */
  get exists(): boolean {
    return generationOf(this.#rows, this.slot) === this.#generation;
  }

  get id(): bigint {
    return this.#rows.view.getBigInt64(this.#offset() + ID);
  }

  get ttlSec(): number {
    return this.#integer(TTL);
  }

  get grantIndex(): number {
    return this.#integer(GRANT_INDEX);
  }

  get remainingSec(): number {
    return this.#integer(REMAINING);
  }

  set remainingSec(value: number) {
    this.#rows.view.setFloat64(this.#offset() + REMAINING, value);
  }

  /** When it ends, on the monotonic clock; Infinity where this member is not the primary. */
  get expiryMs(): number {
    return this.#rows.view.getFloat64(this.#offset() + EXPIRY);
  }

  set expiryMs(value: number) {
    this.#rows.view.setFloat64(this.#offset() + EXPIRY, value);
  }

  /** Number of the primary's checkpoint proposal that may still be in flight, or 0. It has 32 bits. */
  get pendingCheckpoint(): number {
    return this.#rows.view.getUint32(this.#offset() + PENDING_CHECKPOINT);
  }

  set pendingCheckpoint(value: number) {
    this.#rows.view.setUint32(this.#offset() + PENDING_CHECKPOINT, value);
  }

  /** Whether this primary has renewed it in its term. */
  get isRenewed(): boolean {
    return this.#rows.view.getUint8(this.#offset() + IS_RENEWED) !== 0;
  }

  set isRenewed(value: boolean) {
    this.#rows.view.setUint8(this.#offset() + IS_RENEWED, Number(value));
  }

  #integer(field: number): number {
    return Math.trunc(this.#rows.view.getFloat64(this.#offset() + field));
  }

  #offset(): number {
    assert(this.exists, 'a deleted lease is not used', this.slot);
    return this.slot * ROW_BYTES;
  }
}

const generationOf = ({ view }: Rows, slot: number): number => view.getInt32(slot * ROW_BYTES + GENERATION);

/** Splits an id into bytes without arithmetic on bigints. */
const scratch = new DataView(new ArrayBuffer(8));

/** Random bytes that a table needs: a word for each value of each byte of an id. */
export const HASH_KEY_BYTES = 8 * 256 * 4;

export class LeaseTable {
  readonly #rows: Rows = { view: new DataView(new ArrayBuffer(FIRST_CAPACITY * ROW_BYTES)) };
  readonly #hashKey: DataView;
  /** The first slot of each chain. There are as many as rows. */
  #buckets = new Int32Array(FIRST_CAPACITY).fill(NONE);
  /** Slots from here on have never been used. */
  #end = 0;
  #free = NONE;
  #size = 0;

  /** @param hashKey secret, so that clients cannot choose ids that collide. No result depends on it. */
  constructor(hashKey: Uint8Array) {
    this.#hashKey = new DataView(hashKey.buffer, hashKey.byteOffset, HASH_KEY_BYTES);
  }

  get size(): number {
    return this.#size;
  }

  has(id: bigint): boolean {
    return this.#find(id) !== NONE;
  }

  get(id: bigint): Lease | undefined {
    const slot = this.#find(id);
    return slot === NONE ? undefined : this.at(slot);
  }

  /** @param slot of an existing lease */
  at(slot: number): Lease {
    return new Lease(this.#rows, slot);
  }

  /** The table may change meanwhile. Leases that are added then may or may not be visited. */
  *values(): Generator<Lease> {
    for (let slot = 0; slot < this.#end; slot++) if (generationOf(this.#rows, slot) & 1) yield this.at(slot);
  }

  /**
   * The ids of all leases, the first to expire first. It runs in one turn, so it makes no object for each.
   */
  idsByExpiry(): BigInt64Array {
    const { view } = this.#rows;
    const ids = new BigInt64Array(this.#size);
    const times = new Float64Array(this.#size);
    let count = 0;
    for (let slot = 0; slot < this.#end; slot++) {
      if ((generationOf(this.#rows, slot) & 1) === 0) continue;
      ids[count] = view.getBigInt64(slot * ROW_BYTES + ID);
      times[count++] = view.getFloat64(slot * ROW_BYTES + EXPIRY);
    }
    const order = ascendingOrder(times);
    const ordered = new BigInt64Array(count);
    for (let place = 0; place < count; place++) ordered[place] = ids[order[place]!]!;
    return ordered;
  }

  /** Adds a lease whose id is not in the table. */
  add({ id, ttlSec, remainingSec, grantIndex }: LeaseRecord): Lease {
    const slot = this.#takeSlot();
    const { view } = this.#rows;
    view.setBigInt64(slot * ROW_BYTES + ID, id);
    view.setFloat64(slot * ROW_BYTES + TTL, ttlSec);
    view.setFloat64(slot * ROW_BYTES + GRANT_INDEX, grantIndex);
    this.#link(slot);
    this.#raiseGeneration(slot);
    this.#size++;
    const lease = this.at(slot);
    lease.remainingSec = remainingSec;
    lease.expiryMs = Number.POSITIVE_INFINITY;
    lease.pendingCheckpoint = 0;
    lease.isRenewed = false;
    return lease;
  }

  delete({ slot, exists }: Lease): void {
    assert(exists, 'a lease is deleted once', slot);
    const bucket = this.#bucketOf(this.#rows.view, slot * ROW_BYTES + ID);
    let before = this.#buckets[bucket]!;
    if (before === slot) this.#buckets[bucket] = this.#next(slot);
    else {
      while (this.#next(before) !== slot) before = this.#next(before);
      this.#setNext(before, this.#next(slot));
    }
    this.#setNext(slot, this.#free);
    this.#free = slot;
    this.#raiseGeneration(slot);
    this.#size--;
  }

  #find(id: bigint): number {
    scratch.setBigInt64(0, id);
    let slot = this.#buckets[this.#bucketOf(scratch, 0)]!;
    while (slot !== NONE && this.#rows.view.getBigInt64(slot * ROW_BYTES + ID) !== id)
      slot = this.#next(slot);
    return slot;
  }

  /** Tabulation hashing of the id at `offset`. */
  #bucketOf(source: DataView, offset: number): number {
    let hash = 0;
    for (let i = 0; i < 8; i++) hash ^= this.#hashKey.getInt32(4 * (256 * i + source.getUint8(offset + i)));
    return hash & (this.#buckets.length - 1);
  }

  #takeSlot(): number {
    const slot = this.#free;
    if (slot !== NONE) {
      this.#free = this.#next(slot);
      return slot;
    }
    if (this.#end === this.#buckets.length) this.#grow();
    return this.#end++;
  }

  #grow(): void {
    const capacity = 2 * this.#end;
    const rows = regrown(new Uint8Array(this.#rows.view.buffer), capacity * ROW_BYTES);
    this.#rows.view = new DataView(rows.buffer);
    this.#buckets = new Int32Array(capacity).fill(NONE);
    for (let slot = 0; slot < this.#end; slot++) this.#link(slot);
  }

  #link(slot: number): void {
    const bucket = this.#bucketOf(this.#rows.view, slot * ROW_BYTES + ID);
    this.#setNext(slot, this.#buckets[bucket]!);
    this.#buckets[bucket] = slot;
  }

  #next(slot: number): number {
    return this.#rows.view.getInt32(slot * ROW_BYTES + NEXT);
  }

  #setNext(slot: number, next: number): void {
    this.#rows.view.setInt32(slot * ROW_BYTES + NEXT, next);
  }

  #raiseGeneration(slot: number): void {
    this.#rows.view.setInt32(slot * ROW_BYTES + GENERATION, generationOf(this.#rows, slot) + 1);
  }
}

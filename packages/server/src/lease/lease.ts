/**
 * One lease, and its row in the store's `leases` table. All integers are 8 bytes, big endian.
 *
 *   key     id
 *   value   granted TTL (seconds), checkpointed TTL (seconds, 0 if none), log index of the grant
 *
 * Older rows lack the grant index, which then reads as 0. Lease 0x10 of one minute, granted by entry 9:
 *   0000000000000010 -> 000000000000003c 0000000000000000 0000000000000009
 */
import { assert } from '../failures/assert.ts';

/** The replicated part of a lease. */
export interface LeaseRecord {
  readonly id: bigint;
  /** As granted, after being raised to the minimum. */
  readonly ttlSec: number;
  /** Remaining TTL at the last checkpoint, or 0 if there is none (sem-101). */
  readonly remainingSec: number;
  /** Log index of the grant. Distinguishes leases that reuse an id. */
  readonly grantIndex: number;
}

export const LEASES_TABLE = 'leases';
const ROW_BYTES = 24;
const OLD_ROW_BYTES = 16;

/** Buffer's own method allocates several bigints for each one that it writes. */
const scratch = new DataView(new ArrayBuffer(8));

function writeInt64(target: Uint8Array, at: number, value: bigint): void {
  scratch.setBigInt64(0, value);
  for (let i = 0; i < 8; i++) target[at + i] = scratch.getUint8(i);
}

export function leaseKey(id: bigint): Uint8Array {
  const key = Buffer.allocUnsafe(8);
  writeInt64(key, 0, id);
  return key;
}

export function leaseRow(lease: LeaseRecord): Uint8Array {
  const row = Buffer.allocUnsafe(ROW_BYTES);
  writeInt64(row, 0, BigInt(lease.ttlSec));
  writeInt64(row, 8, BigInt(lease.remainingSec));
  writeInt64(row, 16, BigInt(lease.grantIndex));
  return row;
}

export function readLease(key: Uint8Array, row: Uint8Array): LeaseRecord {
  const whole = row.length === ROW_BYTES || row.length === OLD_ROW_BYTES;
  assert(key.length === 8 && whole, 'a row of the lease table has its length', row.length);
  const keyView = new DataView(key.buffer, key.byteOffset);
  const rowView = new DataView(row.buffer, row.byteOffset);
  const grantIndex = row.length === ROW_BYTES ? Number(rowView.getBigInt64(16)) : 0;
  const [ttlSec, remainingSec] = [Number(rowView.getBigInt64(0)), Number(rowView.getBigInt64(8))];
  return { id: keyView.getBigInt64(0), ttlSec, remainingSec, grantIndex };
}

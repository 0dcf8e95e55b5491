/** The few operations that locks and elections are made of. */
import { Buffer } from 'node:buffer';
import { isContenderKey } from '@quorate/client/internal';
import type { KeyRecord } from '@quorate/mvcc';
import { Compare_CompareResult as Result, Compare_CompareTarget as Target } from '@quorate/proto';
import type { Compare, DeleteRangeOperation, PutOperation, TxnStep } from '../../apply/operations.ts';
import { keyText } from '../../apply/range.ts';

const EMPTY = new Uint8Array(0);
export const SLASH = 0x2f;

/** All keys of one lock or election are under `name/`. Waiters keep it, so it is not in Node's pool. */
export function queuePrefix(name: Uint8Array): Uint8Array {
  return new Uint8Array(Buffer.concat([name, Uint8Array.of(SLASH)]));
}

export function queueRangeEnd(prefix: Uint8Array): Uint8Array {
  return new Uint8Array(prefix).fill(SLASH + 1, -1);
}

/** `name/694d7e3a5f2b1c04`: the lease in hexadecimal without padding (sem-199). */
export function queueKeyOf(prefix: Uint8Array, lease: bigint): Uint8Array {
  return Uint8Array.from(Buffer.concat([prefix, Buffer.from(lease.toString(16))]));
}

/** Whether a record under `prefix` stands in its queue. Other keys there are data, or of a longer name. */
export function isInQueue(prefix: Uint8Array, record: Pick<KeyRecord, 'key' | 'lease' | 'version'>): boolean {
  // Without a lease, the key need not be loaded.
  return record.lease !== 0n && isContenderKey(keyText(record.key.subarray(prefix.length)), record);
}

/** Compares the key's create revision; 0 means that it does not exist. */
export function createdAt(key: Uint8Array, revision: bigint): Compare {
  return {
    result: Result.EQUAL,
    target: Target.CREATE,
    key,
    rangeEnd: EMPTY,
    number: revision,
    value: EMPTY,
  };
}

export function putStep(key: Uint8Array, value: Uint8Array, lease: bigint): PutOperation {
  return { kind: 'put', key, value, lease, prevKv: false, ignoreValue: false, ignoreLease: false };
}

export function deleteStep(key: Uint8Array): DeleteRangeOperation {
  return { kind: 'delete-range', key, rangeEnd: EMPTY, prevKv: false };
}

/** `if compare then success else failure`. */
export function txnIf(compare: Compare, success: TxnStep, failure: readonly TxnStep[] = []) {
  return { kind: 'txn', compare: [compare], success: [success], failure } as const;
}

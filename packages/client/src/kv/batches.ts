/** Divides many writes among transactions. */

import { limits } from '@quorate/proto';
import { idOf } from '../base/bytes.ts';
import { type Op, op } from './txn.ts';

/** A put, or a deletion if the value is null. */
export interface KeyWrite {
  readonly key: Uint8Array;
  readonly value: Uint8Array | null;
}

export function toOp({ key, value }: KeyWrite): Op {
  return value === null ? op.delete(key) : op.put(key, value);
}

/** Each batch is what one transaction can write: limited in number and size, and with no key twice. */
export async function* inBatches<Write extends KeyWrite>(
  writes: AsyncIterable<Write> | Iterable<Write>,
  maxOps: number,
  maxBytes: number = limits.maxRequestBytes / 2,
): AsyncGenerator<Write[]> {
  const batch = new Map<string, Write>();
  let bytes = 0;
  for await (const write of writes) {
    const id = idOf(write.key);
    // The key may be sent twice: in a condition and in the operation.
    const size = 2 * write.key.length + (write.value?.length ?? 0);
    if (batch.size > 0 && (batch.size >= maxOps || bytes + size > maxBytes || batch.has(id))) {
      yield [...batch.values()];
      batch.clear();
      bytes = 0;
    }
    batch.set(id, write);
    bytes += size;
  }
  if (batch.size > 0) yield [...batch.values()];
}

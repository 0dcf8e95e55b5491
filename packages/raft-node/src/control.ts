/**
 * The entries that a leader writes for the nodes themselves. They are told from batches by their first bytes.
 *
 *     check     a batch of node 0 without commands, which a release that knows no checks skips
 *     version   2 u8 | the machines' version u48
 */
import { type Entry, EntryType } from '@quorate/raft';
import { asBuffer, BatchBuilder, type BatchHeader } from './batch.ts';

const VERSION_MARK = 2;
export const MAX_MACHINE_VERSION = 2 ** 48 - 1;

export const CHECK_ENTRY: Uint8Array = new BatchBuilder().finish({
  node: 0n,
  incarnation: 0,
  sequence: 0,
  isOldest: false,
});

export function isCheck({ node }: BatchHeader): boolean {
  return node === 0n;
}

export function versionEntry(version: number): Uint8Array {
  const data = Buffer.alloc(7, VERSION_MARK);
  data.writeUIntBE(version, 1, 6);
  return data;
}

/** The version that an entry raises the cluster to, or null if it is of another kind. */
export function versionOf({ type, data }: Entry): number | null {
  return type === EntryType.normal && data[0] === VERSION_MARK ? asBuffer(data).readUIntBE(1, 6) : null;
}

/** Member and cluster ids. The same configuration yields the same ids as in etcd (sem-160). */
import { createHash } from 'node:crypto';

/**
 * @param peerUrls in any order
 * @param addedAtSec wall-clock time of `member add`; null for an initial member
 */
export function memberIdOf(
  peerUrls: readonly string[],
  clusterToken: string,
  addedAtSec: number | null,
): bigint {
  const text = peerUrls.toSorted(compareBytes).join('') + clusterToken + (addedAtSec ?? '');
  return decodeId(createHash('sha1').update(text, 'utf8').digest());
}

/** @param memberIds the initial members */
export function clusterIdOf(memberIds: readonly bigint[]): bigint {
  const hash = createHash('sha1');
  for (const id of memberIds.toSorted((a, b) => (a < b ? -1 : 1))) hash.update(encodeId(id));
  return decodeId(hash.digest());
}

/** Ids in logs and messages: hexadecimal without padding, as etcd prints them. */
export function formatId(id: bigint): string {
  return id.toString(16);
}

/** Eight bytes, big endian. */
export function encodeId(id: bigint): Uint8Array {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(id);
  return bytes;
}

/** Reads an id from the first eight bytes. */
export function decodeId(bytes: Uint8Array): bigint {
  return Buffer.from(bytes).readBigUInt64BE(0);
}

function compareBytes(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b));
}

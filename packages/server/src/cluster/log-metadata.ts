/** The WAL's metadata, which identifies its owner: format version, cluster id, member id. */
import type { MemberIdentity } from '../transport/owner.ts';

const VERSION = 1;
const BYTES = 17;

export function encodeLogMetadata(owner: MemberIdentity): Uint8Array {
  const bytes = Buffer.alloc(BYTES);
  bytes.writeUInt8(VERSION, 0);
  bytes.writeBigUInt64BE(owner.clusterId, 1);
  bytes.writeBigUInt64BE(owner.memberId, 9);
  return bytes;
}

export function isLogMetadata(bytes: Uint8Array): boolean {
  return bytes.length === BYTES && bytes[0] === VERSION;
}

/** `metadata` must have passed `isLogMetadata`. */
export function decodeLogMetadata(metadata: Uint8Array): MemberIdentity {
  const bytes = Buffer.from(metadata.buffer, metadata.byteOffset, metadata.byteLength);
  return { clusterId: bytes.readBigUInt64BE(1), memberId: bytes.readBigUInt64BE(9) };
}

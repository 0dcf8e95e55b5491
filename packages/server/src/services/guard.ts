/**
 * The checks made on every call, in etcd's order: the client's API version must be valid UTF-8 (sem-006), and
 * a call that requires a leader is refused if none is known (sem-007).
 */

import { isUtf8 } from 'node:buffer';
import type { CallContext, Metadata } from '@quorate/grpc-server';
import { type ErrorCode, metadataKeys } from '@quorate/proto';
import type { ServedMember } from '../member/views.ts';

/** @returns why the call is refused, or null */
export function checkCall(
  call: CallContext,
  member: Pick<ServedMember, 'leader' | 'ended'> & { readonly awaitsFirstLeader?: boolean },
): ErrorCode | null {
  if (member.ended) return 'SERVER_STOPPED';
  if (!hasValidVersion(call.metadata)) return 'INVALID_CLIENT_API_VERSION';
  if (member.leader !== 0n || call.metadata.get(metadataKeys.hasLeader) !== 'true') return null;
  // NO_LEADER ends a watch or a keep-alive for good. They outlast a start of etcd, which does not answer yet.
  return member.awaitsFirstLeader ? 'MEMBER_JOINING' : 'NO_LEADER';
}

/** Calls with the same header block share one metadata object, and nearly all name the same version. */
let lastMetadata: Metadata | null = null;
let lastValid = '';

function hasValidVersion(metadata: Metadata): boolean {
  if (metadata === lastMetadata) return true;
  const version = metadata.get(metadataKeys.clientApiVersion);
  if (version !== undefined && !isUtf8Text(version)) return false;
  lastMetadata = metadata;
  return true;
}

/** Transports deliver header bytes as one character per byte. */
function isUtf8Text(value: string | Uint8Array): boolean {
  if (typeof value !== 'string') return isUtf8(value);
  if (value !== lastValid && !isUtf8(Buffer.from(value, 'latin1'))) return false;
  lastValid = value;
  return true;
}

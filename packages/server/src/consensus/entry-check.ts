/**
 * Keeps undecodable entries out of the log. Once committed, one would crash every member on every start.
 *
 * Local proposals are decoded once before raft gets them. So are forwarded ones, because a follower with a
 * newer version may know operations that this leader does not.
 */

import { decodeConfChange, type Entry, EntryType, ProtocolError } from '@quorate/raft';
import { decodeEntry, encodeEntry, timeOfEntry, withTime } from '../apply/entry-codec.ts';
import type { Operation } from '../apply/operations.ts';
import { decodeChange } from '../membership/change.ts';
import type { Caller } from '../operation/access.ts';

/** A proposal whose time is closer to the leader's keeps it, which saves a copy. */
const MAX_SKEW_MS = 100;

/** @throws EntryError if the operation cannot be encoded, or cannot be decoded again */
export function encodeChecked(
  origin: number,
  sequence: number,
  operation: Operation,
  caller: Caller | null = null,
  stamp?: Uint8Array,
): Uint8Array {
  const data = encodeEntry(origin, sequence, operation, caller, stamp);
  decodeEntry(data);
  return data;
}

/** @throws ProtocolError if a follower's proposal cannot be decoded */
export function checkForwarded(entries: readonly Entry[]): void {
  for (const { type, data } of entries) {
    try {
      if (type === EntryType.confChange) checkChange(data);
      else if (data.length > 0) decodeEntry(data);
    } catch (error) {
      throw new ProtocolError(`a proposal that cannot be decoded: ${(error as Error).message}`);
    }
  }
}

/** A valid proposal as the leader appends it: its own reading of the clock counts. */
export function withLeadersTime(data: Uint8Array, nowMs: number): Uint8Array {
  const timeMs = timeOfEntry(data);
  return timeMs === null || Math.abs(timeMs - nowMs) <= MAX_SKEW_MS ? data : withTime(data, nowMs);
}

/** Accepts only the kinds that members propose. Bootstrap and raft-internal changes are never forwarded. */
function checkChange(data: Uint8Array): void {
  const { change } = decodeChange(decodeConfChange(data));
  const isKnown =
    change?.kind === 'remove' ||
    change?.kind === 'promote' ||
    (change?.kind === 'add' &&
      Array.isArray(change.peerUrls) &&
      change.peerUrls.every((url) => typeof url === 'string'));
  if (!isKnown) throw new Error('no change of members that is known here');
}

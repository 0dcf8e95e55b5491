/**
 * A stamp says when and by whom an entry was proposed. It is an encoded `quoratepb.Origin`, which travels in
 * the entry and is stored as it is with every key that the entry changes. So all members have the same.
 *
 * Its first field is the time, always in `TIME_BYTES`, so that the leader can correct it in place.
 */
import { Origin } from '@quorate/proto';
import type { Operation } from './operations.ts';

export const NO_STAMP: Uint8Array = new Uint8Array(0);
/** A tag and a varint of six bytes, which lasts until the year 2109. */
export const TIME_BYTES = 7;
/** What an entry may carry. */
export const MAX_STAMP_BYTES = 1_024;
const MAX_TIME_MS = 2 ** 42 - 1;
/** Each changed key gets a copy of the user's name and of the address, so longer ones are cut. */
const MAX_NAME_LENGTH = 128;
const MAX_CACHED_PEERS = 4_096;
const USER_TAG = 0x12;

export function writeTime(target: Uint8Array, at: number, timeMs: number): void {
  const time = Math.min(Math.max(0, timeMs), MAX_TIME_MS);
  // Bitwise operators take 32 bits, and also drop the fraction.
  const high = (time / 2 ** 21) | 0;
  const low = (time - high * 2 ** 21) | 0;
  target[at] = 0x08;
  target[at + 1] = low | 0x80;
  target[at + 2] = (low >> 7) | 0x80;
  target[at + 3] = (low >> 14) | 0x80;
  target[at + 4] = high | 0x80;
  target[at + 5] = (high >> 7) | 0x80;
  target[at + 6] = high >> 14;
}

export function readTime(source: Uint8Array, at: number): number {
  let timeMs = 0;
  for (let i = TIME_BYTES - 1; i > 0; i--) timeMs = timeMs * 128 + (source[at + i]! & 0x7f);
  return timeMs;
}

/** The length of the field in which the stamp at `[start, end)` names its user, right after the time. */
export function userFieldBytes(source: Uint8Array, start: number, end: number): number {
  const at = start + TIME_BYTES;
  if (at + 2 >= end || source[at] !== USER_TAG) return 0;
  const first = source[at + 1]!;
  return Math.min(end - at, first < 0x80 ? 2 + first : 3 + (first & 0x7f) + 128 * source[at + 2]!);
}

/** `10.0.0.1` for `10.0.0.1:4000`, and `::1` for `[::1]:4000`. Other names stay as they are. */
export function hostOf(peer: string): string {
  return peer.replace(/:\d+$/, '').replace(/^\[(.*)\]$/, '$1');
}

/** Makes the stamps of a member's proposals. Nearly all differ from an earlier one only in their time. */
export class Stamps {
  readonly #byPeer = new Map<string, { readonly user: string; readonly bytes: Uint8Array }>();

  /** The result is valid until the next call. */
  of(operation: Operation, timeMs: number, user: string, peer: string): Uint8Array {
    const bytes =
      operation.kind === 'lease-expire' ? encode({ expiredLease: operation.id }) : this.#cached(user, peer);
    writeTime(bytes, 0, timeMs);
    return bytes;
  }

  #cached(user: string, peer: string): Uint8Array {
    const known = this.#byPeer.get(peer);
    if (known?.user === user) return known.bytes;
    if (this.#byPeer.size >= MAX_CACHED_PEERS) this.#byPeer.clear();
    const bytes = encode({ user: shortened(user), address: shortened(hostOf(peer)) });
    this.#byPeer.set(peer, { user, bytes });
    return bytes;
  }
}

function shortened(name: string): string {
  return name.slice(0, MAX_NAME_LENGTH).toWellFormed();
}

/** Leaves room for the time. */
function encode(author: Partial<Origin>): Uint8Array {
  const fields = Origin.encode(author);
  const bytes = new Uint8Array(TIME_BYTES + fields.length);
  bytes.set(fields, TIME_BYTES);
  return bytes;
}

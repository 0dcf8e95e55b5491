/**
 * Log entries of type `normal`: one operation each, with the id of the request it came from.
 *
 *     byte 0       format version: 1, or 2 for an entry with a caller. With a stamp they are 3 and 4.
 *     bytes 1-4    origin: drawn by the proposing process when it started, little endian
 *     bytes 5-8    sequence: counts that process's proposals, little endian
 *     version 3, 4 the stamp (`stamp.ts`), after its length in two bytes, little endian
 *     version 2, 4 the caller's user name and password id
 *     one byte     the code of the operation's kind
 *     then         its fields (`../operation/fields.ts`), as its definition writes them
 *
 * A put of key `a`, value `1`, lease 0, no flags, from origin 7 as its third request:
 *
 *     01  07 00 00 00  03 00 00 00  01  00  02 61  02 31
 *
 * Decoded bytes are views into the entry, so copy them to keep them. Read next: `./applier.ts`.
 */

import { assert } from '../failures/assert.ts';
import { LEASE_EXPIRE, LEASE_REVOKE } from '../lease/operations.ts';
import type { RequestId } from '../membership/change.ts';
import type { Caller } from '../operation/access.ts';
import { decodeText, EntryError, Reader, Writer } from '../operation/fields.ts';
import { STEP_RANGE } from './kv-operations.ts';
import { type AnyDefinition, DEFINITIONS, definitionOf, type Operation } from './operations.ts';
import { MAX_STAMP_BYTES, NO_STAMP, readTime, TIME_BYTES, writeTime } from './stamp.ts';

export { EntryError };

export interface DecodedEntry extends RequestId {
  readonly operation: Operation;
  /** Null for an anonymous request, and for what a member proposes on its own behalf. */
  readonly caller: Caller | null;
  /** Empty if the entry has none. */
  readonly stamp: Uint8Array;
}

export const ENTRY_VERSION = 1;
/** These are added to the version. */
const WITH_CALLER = 1;
const WITH_STAMP = 2;
/** Where the time of an entry with a stamp begins. */
const TIME_AT = 11;

/** It stands with `maxAnswerBytes` before the kind of a delete or a txn that has that limit. */
const ANSWER_LIMIT = 22;

/** The reader of each code. */
const READERS: AnyDefinition['read'][] = [];
for (const { code, read, formerReaders } of DEFINITIONS)
  for (const [text, reader] of Object.entries({ ...formerReaders, [code]: read })) {
    const each = Number(text);
    assert(!(each in READERS) && each !== ANSWER_LIMIT && each !== STEP_RANGE, 'a code has one meaning');
    READERS[each] = reader;
  }

const slab = new Writer();

/** Encodes `operation`; the result shares no bytes with it. */
export function encodeEntry(
  origin: number,
  sequence: number,
  operation: Operation,
  caller: Caller | null = null,
  stamp: Uint8Array = NO_STAMP,
): Uint8Array {
  const out = slab;
  out.reset();
  out.byte(ENTRY_VERSION + (caller === null ? 0 : WITH_CALLER) + (stamp.length === 0 ? 0 : WITH_STAMP));
  out.uint32(origin);
  out.uint32(sequence);
  if (stamp.length > 0) out.shortBytes(stamp);
  if (caller !== null) {
    out.bytes(userNames.encode(caller.user));
    out.number(caller.passwordId);
  }
  if (
    (operation.kind === 'txn' || operation.kind === 'delete-range') &&
    operation.maxAnswerBytes !== undefined
  ) {
    out.byte(ANSWER_LIMIT);
    out.number(operation.maxAnswerBytes);
  }
  const definition = definitionOf(operation);
  out.byte(definition.code);
  definition.write(out, operation);
  return out.take();
}

/** @throws EntryError */
export function decodeEntry(data: Uint8Array): DecodedEntry {
  const input = new Reader(data);
  const parts = input.byte() - ENTRY_VERSION;
  if (parts < 0 || parts > WITH_CALLER + WITH_STAMP)
    throw new EntryError(`entry format ${data[0]} is not known`);
  const origin = input.uint32();
  const sequence = input.uint32();
  const stamp = parts & WITH_STAMP ? readStamp(input) : NO_STAMP;
  const caller =
    parts & WITH_CALLER ? { user: userNames.decode(input.bytes()), passwordId: input.number() } : null;
  const kind = input.byte();
  const operation = kind === ANSWER_LIMIT ? readLimited(input) : readOperation(input, kind);
  input.expectEnd();
  return { origin, sequence, operation, caller, stamp };
}

function hasStamp(data: Uint8Array): boolean {
  return data.length > TIME_AT + TIME_BYTES && ((data[0]! - ENTRY_VERSION) & WITH_STAMP) !== 0;
}

/** The time of a valid entry, or null if it has no stamp. */
export function timeOfEntry(data: Uint8Array): number | null {
  return hasStamp(data) ? readTime(data, TIME_AT) : null;
}

/** A copy of an entry that has a stamp, with another time. */
export function withTime(data: Uint8Array, timeMs: number): Uint8Array {
  const copy = new Uint8Array(data);
  writeTime(copy, TIME_AT, timeMs);
  return copy;
}

/** Whether two entries are equal, apart from the time that a leader may have corrected. */
export function isSameEntry(one: Uint8Array, other: Uint8Array): boolean {
  if (Buffer.compare(one, other) === 0) return true;
  const timeMs = timeOfEntry(other);
  return timeMs !== null && hasStamp(one) && Buffer.compare(withTime(one, timeMs), other) === 0;
}

/** The lease that a valid entry revokes or expires, or null. It reads only the first bytes. */
export function leaseEndedBy(data: Uint8Array): bigint | null {
  const input = new Reader(data);
  const parts = input.byte() - ENTRY_VERSION;
  input.uint32();
  input.uint32();
  if (parts & WITH_STAMP) input.shortBytes();
  if (parts & WITH_CALLER) {
    input.bytes();
    input.number();
  }
  const kind = input.byte();
  return kind === LEASE_REVOKE.code || kind === LEASE_EXPIRE.code ? input.int64() : null;
}

function readLimited(input: Reader): Operation {
  const maxAnswerBytes = input.number();
  const operation = readOperation(input);
  if (operation.kind === 'txn' || operation.kind === 'delete-range') return { ...operation, maxAnswerBytes };
  throw new EntryError('only a delete or a txn has a limit for its answer');
}

function readOperation(input: Reader, code = input.byte()): Operation {
  const read = READERS[code];
  if (read === undefined) throw new EntryError(`operation kind ${code} is not known`);
  return read(input);
}

function readStamp(input: Reader): Uint8Array {
  const stamp = input.shortBytes();
  if (stamp.length < TIME_BYTES || stamp.length > MAX_STAMP_BYTES)
    throw new EntryError('stamp has a wrong length');
  return stamp;
}

/** Remembers the last user name in both forms: consecutive entries mostly come from the same user. */
const userNames = {
  text: '',
  bytes: new Uint8Array(0),
  encode(text: string): Uint8Array {
    return text === this.text ? this.bytes : Buffer.from(text);
  },
  decode(bytes: Uint8Array): string {
    let isSame = bytes.length === this.bytes.length;
    for (let at = 0; isSame && at < bytes.length; at++) isSame = bytes[at] === this.bytes[at];
    if (!isSame) {
      this.text = decodeText(bytes);
      this.bytes = new Uint8Array(bytes);
    }
    return this.text;
  },
};

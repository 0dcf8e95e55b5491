/**
 * Log entries of type `normal`: one operation each, with the id of the request it came from.
 *
 *     byte 0       format version: 1, or 2 for an entry with a caller. With a stamp they are 3 and 4.
 *     bytes 1-4    origin: drawn by the proposing process when it started, little endian
 *     bytes 5-8    sequence: counts that process's proposals, little endian
 *     version 3, 4 the stamp (`stamp.ts`), after its length in two bytes, little endian
 *     version 2, 4 the caller's user name and password id
 *     one byte     kind of operation
 *     then         its fields in the order of `apply/operations.ts`
 *
 * Fields: flags are one byte; texts and bytes have a varint length in front; numbers are zigzag varints of up
 * to 53 bits (the API layer narrows what clients send); `bigint`s are 8 bytes, little endian, two's
 * complement. A put of key `a`, value `1`, lease 0, no flags, from origin 7 as its third request:
 *
 *     01  07 00 00 00  03 00 00 00  01  00  02 61  02 31
 *
 * Entries come from peers and from disk, so decoding does not trust them: it throws `EntryError`, never
 * allocates according to a claimed length, and bounds nesting.
 *
 * Decoded bytes are views into the entry, so copy them to keep them. Read next: `./applier.ts`.
 */

import { MoveStep, RunRequest } from '@quorate/proto';
import type { Caller } from '../auth/access.ts';
import { AUTH_CHANGES, type AuthChange, decodeAuthChange, encodeAuthChange } from '../auth/changes.ts';
import type { RequestId } from '../membership/change.ts';
import type { Compare, Operation, TxnOperation, TxnStep } from './operations.ts';
import { MAX_TXN_DEPTH } from './operations.ts';
import { MAX_STAMP_BYTES, NO_STAMP, readTime, TIME_BYTES, writeTime } from './stamp.ts';
import { isValidPath } from './v2/layout.ts';
import { type V2WriteOperation, WRITE_ACTIONS } from './v2/operations.ts';

/** The entry is malformed or has an unknown format. */
export class EntryError extends Error {
  override readonly name = 'EntryError';
  readonly code = 'BAD_ENTRY';
}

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

const KIND = {
  put: 1,
  'delete-range': 2,
  txn: 3,
  compact: 4,
  'lease-grant': 5,
  'lease-revoke': 6,
  // 7 was a checkpoint without term and grants.
  alarm: 8,
  'member-attributes': 9,
  'cluster-version': 10,
  // 11 is a range within a txn.
  'member-update': 12,
  downgrade: 13,
  'lease-expire': 14,
  'lease-checkpoint': 15,
  auth: 16,
  login: 17,
  'v2-write': 18,
  'v2-expire': 19,
  'member-key': 20,
  'revision-jump': 21,
  'quota-set': 26,
  'quota-delete': 27,
  'quota-count': 28,
  'user-limits': 29,
  procedure: 30,
  move: 34,
} as const satisfies Record<Operation['kind'], number>;

/** It stands with `maxAnswerBytes` before the kind of a delete or a txn that has that limit. */
const ANSWER_LIMIT = 22;
const OLD_CHECKPOINT = 7;
const STEP_NONE = 0;
const STEP_RANGE = 11;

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
  if (stamp.length > 0) out.stamp(stamp);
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
  writeOperation(out, operation);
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
  const stamp = parts & WITH_STAMP ? input.stamp() : NO_STAMP;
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
  if (parts & WITH_STAMP) input.skip(input.uint16());
  if (parts & WITH_CALLER) {
    input.bytes();
    input.number();
  }
  const kind = input.byte();
  return kind === KIND['lease-revoke'] || kind === KIND['lease-expire'] ? input.int64() : null;
}

function writeOperation(out: Writer, operation: Operation): void {
  out.byte(KIND[operation.kind]);
  switch (operation.kind) {
    case 'put':
      out.byte(flags(operation.prevKv, operation.ignoreValue, operation.ignoreLease, operation.lease !== 0n));
      if (operation.lease !== 0n) out.int64(operation.lease);
      out.bytes(operation.key);
      out.bytes(operation.value);
      return;
    case 'delete-range':
      out.byte(flags(operation.prevKv));
      out.bytes(operation.key);
      out.bytes(operation.rangeEnd);
      return;
    case 'txn':
      writeTxn(out, operation);
      return;
    case 'move':
      out.bytes(MoveStep.encode(operation.step));
      return;
    case 'procedure':
      out.bytes(RunRequest.encode(operation.request));
      return;
    case 'compact':
      out.byte(flags(operation.physical));
      out.number(operation.revision);
      return;
    case 'revision-jump':
      out.byte(flags(operation.isForced));
      out.number(operation.revision);
      return;
    case 'lease-grant':
      out.int64(operation.id);
      out.number(operation.ttlSec);
      return;
    case 'lease-revoke':
      out.int64(operation.id);
      return;
    case 'lease-expire':
      out.int64(operation.id);
      out.number(operation.grantIndex);
      out.number(operation.term);
      return;
    case 'lease-checkpoint':
      out.number(operation.term);
      out.number(operation.checkpoints.length);
      for (const checkpoint of operation.checkpoints) {
        out.int64(checkpoint.id);
        out.number(checkpoint.grantIndex);
        out.number(checkpoint.remainingTtlSec);
      }
      return;
    case 'alarm':
      out.number(operation.action);
      out.int64(operation.memberId);
      out.number(operation.alarm);
      return;
    case 'member-attributes':
      out.int64(operation.memberId);
      out.text(operation.name);
      out.number(operation.clientUrls.length);
      for (const url of operation.clientUrls) out.text(url);
      return;
    case 'cluster-version':
      out.text(operation.version);
      return;
    case 'member-update':
      out.int64(operation.memberId);
      out.number(operation.peerUrls.length);
      for (const url of operation.peerUrls) out.text(url);
      return;
    case 'member-key':
      out.int64(operation.memberId);
      out.text(operation.key);
      out.int64(operation.by);
      out.text(operation.byKey);
      out.text(operation.signature);
      return;
    case 'quota-set':
      out.bytes(operation.prefix);
      out.number(operation.maxKeys);
      out.number(operation.maxBytes);
      out.number(operation.maxTotalBytes);
      return;
    case 'quota-delete':
      out.bytes(operation.prefix);
      return;
    case 'quota-count':
      return;
    case 'user-limits':
      out.text(operation.user);
      out.number(operation.callsPerSec);
      out.number(operation.bytesPerSec);
      out.number(operation.maxWatches);
      out.number(operation.maxLeases);
      return;
    case 'downgrade':
      out.text(operation.target ?? '');
      return;
    case 'v2-write':
      writeV2(out, operation);
      return;
    case 'v2-expire':
      out.number(operation.nowMs);
      return;
    case 'auth':
      out.byte(AUTH_CHANGES.indexOf(operation.method));
      out.bytes(encodeAuthChange(operation));
      return;
    case 'login':
      out.bytes(operation.secretDigest);
      return;
  }
}

function readLimited(input: Reader): Operation {
  const maxAnswerBytes = input.number();
  const operation = readOperation(input);
  if (operation.kind === 'txn' || operation.kind === 'delete-range') return { ...operation, maxAnswerBytes };
  throw new EntryError('only a delete or a txn has a limit for its answer');
}

function readOperation(input: Reader, kind = input.byte()): Operation {
  switch (kind) {
    case KIND.put: {
      const bits = input.byte();
      const lease = flag(bits, 3) ? input.int64() : 0n;
      return {
        kind: 'put',
        key: input.bytes(),
        value: input.bytes(),
        lease,
        prevKv: flag(bits, 0),
        ignoreValue: flag(bits, 1),
        ignoreLease: flag(bits, 2),
      };
    }
    case KIND['delete-range']: {
      const prevKv = flag(input.byte(), 0);
      return { kind: 'delete-range', key: input.bytes(), rangeEnd: input.bytes(), prevKv };
    }
    case KIND.txn:
      return readTxn(input, 0);
    case KIND.move:
      return { kind: 'move', step: readMoveStep(input) };
    case KIND.procedure:
      return { kind: 'procedure', request: readProcedure(input) };
    case KIND.compact: {
      const physical = flag(input.byte(), 0);
      return { kind: 'compact', physical, revision: input.number() };
    }
    case KIND['revision-jump']:
      return { kind: 'revision-jump', isForced: flag(input.byte(), 0), revision: input.number() };
    case KIND['lease-grant']:
      return { kind: 'lease-grant', id: input.int64(), ttlSec: input.number() };
    case KIND['lease-revoke']:
      return { kind: 'lease-revoke', id: input.int64() };
    case KIND['lease-expire']:
      return { kind: 'lease-expire', id: input.int64(), grantIndex: input.number(), term: input.number() };
    case KIND['lease-checkpoint']:
      return {
        kind: 'lease-checkpoint',
        term: input.number(),
        checkpoints: input.list(() => ({
          id: input.int64(),
          grantIndex: input.number(),
          remainingTtlSec: input.number(),
        })),
      };
    case OLD_CHECKPOINT:
      return {
        kind: 'lease-checkpoint',
        term: 0,
        checkpoints: input.list(() => ({
          id: input.int64(),
          grantIndex: 0,
          remainingTtlSec: input.number(),
        })),
      };
    case KIND.alarm:
      return { kind: 'alarm', action: input.number(), memberId: input.uint64(), alarm: input.number() };
    case KIND['member-attributes']:
      return {
        kind: 'member-attributes',
        memberId: input.uint64(),
        name: input.text(),
        clientUrls: input.list(() => input.text()),
      };
    case KIND['cluster-version']:
      return { kind: 'cluster-version', version: input.text() };
    case KIND['member-update']:
      return {
        kind: 'member-update',
        memberId: input.uint64(),
        peerUrls: input.list(() => input.text()),
      };
    case KIND['member-key']:
      return {
        kind: 'member-key',
        memberId: input.uint64(),
        key: input.text(),
        by: input.uint64(),
        byKey: input.text(),
        signature: input.text(),
      };
    case KIND['quota-set']:
      return {
        kind: 'quota-set',
        prefix: input.bytes(),
        maxKeys: input.number(),
        maxBytes: input.number(),
        maxTotalBytes: input.number(),
      };
    case KIND['quota-delete']:
      return { kind: 'quota-delete', prefix: input.bytes() };
    case KIND['quota-count']:
      return { kind: 'quota-count' };
    case KIND['user-limits']:
      return {
        kind: 'user-limits',
        user: input.text(),
        callsPerSec: input.number(),
        bytesPerSec: input.number(),
        maxWatches: input.number(),
        maxLeases: input.number(),
      };
    case KIND.downgrade:
      return { kind: 'downgrade', target: input.text() || null };
    case KIND['v2-write']:
      return readV2(input);
    case KIND['v2-expire']:
      return { kind: 'v2-expire', nowMs: input.number() };
    case KIND.auth:
      return readAuthChange(input);
    case KIND.login:
      return { kind: 'login', secretDigest: input.bytes() };
    default:
      throw new EntryError(`operation kind ${kind} is not known`);
  }
}

function readMoveStep(input: Reader): MoveStep {
  try {
    return MoveStep.decode(input.bytes());
  } catch (error) {
    throw new EntryError('the step of a move cannot be decoded', { cause: error });
  }
}

function readProcedure(input: Reader): RunRequest {
  let request: RunRequest;
  try {
    request = RunRequest.decode(input.bytes());
  } catch (error) {
    throw new EntryError('a procedure cannot be decoded', { cause: error });
  }
  if (request.key.length === 0) throw new EntryError('a procedure has no key');
  return request;
}

function readAuthChange(input: Reader): AuthChange {
  const method = AUTH_CHANGES[input.byte()];
  if (method === undefined) throw new EntryError('change of users or roles is not known');
  try {
    return decodeAuthChange(method, input.bytes());
  } catch (error) {
    throw new EntryError(`${method} cannot be decoded`, { cause: error });
  }
}

function writeV2(out: Writer, operation: V2WriteOperation): void {
  out.byte(WRITE_ACTIONS.indexOf(operation.action));
  out.text(operation.path);
  out.byte(flags(operation.dir, operation.recursive, operation.refresh));
  out.bytes(operation.value);
  out.bytes(operation.prevValue);
  out.int64(operation.prevIndex);
  out.number(operation.ttlSec);
  out.number(operation.nowMs);
}

function readV2(input: Reader): V2WriteOperation {
  const action = WRITE_ACTIONS[input.byte()];
  const path = input.text();
  if (action === undefined || !isValidPath(path)) throw new EntryError('v2 action or path is not valid');
  const bits = input.byte();
  const [dir, recursive, refresh] = [flag(bits, 0), flag(bits, 1), flag(bits, 2)];
  return {
    kind: 'v2-write',
    action,
    path,
    dir,
    recursive,
    refresh,
    value: input.bytes(),
    prevValue: input.bytes(),
    prevIndex: input.uint64(),
    ttlSec: input.number(),
    nowMs: input.number(),
  };
}

function writeTxn(out: Writer, txn: TxnOperation): void {
  out.number(txn.compare.length);
  for (const compare of txn.compare) {
    out.number(compare.result);
    out.number(compare.target);
    out.bytes(compare.key);
    out.bytes(compare.rangeEnd);
    out.int64(compare.number);
    out.bytes(compare.value);
  }
  writeBranch(out, txn.success);
  writeBranch(out, txn.failure);
}

function writeBranch(out: Writer, steps: readonly TxnStep[]): void {
  out.number(steps.length);
  for (const step of steps) writeStep(out, step);
}

/** The depth limit must be at least that of requests, or a committed entry could be undecodable. */
function readTxn(input: Reader, depth: number): TxnOperation {
  if (depth > MAX_TXN_DEPTH) throw new EntryError('txn is nested too deeply');
  const compare = input.list(
    (): Compare => ({
      result: input.number(),
      target: input.number(),
      key: input.bytes(),
      rangeEnd: input.bytes(),
      number: input.int64(),
      value: input.bytes(),
    }),
  );
  const success = input.list(() => readStep(input, depth));
  const failure = input.list(() => readStep(input, depth));
  return { kind: 'txn', compare, success, failure };
}

function writeStep(out: Writer, step: TxnStep): void {
  switch (step.kind) {
    case 'none':
      out.byte(STEP_NONE);
      return;
    case 'range':
      out.byte(STEP_RANGE);
      out.byte(flags(step.serializable, step.keysOnly, step.countOnly));
      out.bytes(step.key);
      out.bytes(step.rangeEnd);
      out.number(step.limit);
      out.number(step.revision);
      out.number(step.sortOrder);
      out.number(step.sortTarget);
      out.number(step.minModRevision);
      out.number(step.maxModRevision);
      out.number(step.minCreateRevision);
      out.number(step.maxCreateRevision);
      return;
    default:
      writeOperation(out, step);
  }
}

function readStep(input: Reader, depth: number): TxnStep {
  const kind = input.peek();
  if (kind === STEP_NONE) {
    input.byte();
    return { kind: 'none' };
  }
  if (kind === STEP_RANGE) {
    input.byte();
    const bits = input.byte();
    return {
      kind: 'range',
      key: input.bytes(),
      rangeEnd: input.bytes(),
      limit: input.number(),
      revision: input.number(),
      sortOrder: input.number(),
      sortTarget: input.number(),
      serializable: flag(bits, 0),
      keysOnly: flag(bits, 1),
      countOnly: flag(bits, 2),
      minModRevision: input.number(),
      maxModRevision: input.number(),
      minCreateRevision: input.number(),
      maxCreateRevision: input.number(),
    };
  }
  if (kind === KIND.txn) {
    input.byte();
    return readTxn(input, depth + 1);
  }
  if (kind !== KIND.put && kind !== KIND['delete-range'])
    throw new EntryError(`txn step ${kind} is not known`);
  return readOperation(input) as TxnStep;
}

function flags(a: boolean, b = false, c = false, d = false): number {
  return (a ? 1 : 0) | (b ? 2 : 0) | (c ? 4 : 0) | (d ? 8 : 0);
}

/** The argument of `flags` at `position`. */
function flag(bits: number, position: number): boolean {
  return ((bits >> position) & 1) === 1;
}

// A leading byte order mark is part of a name: dropping it would make one user another.
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

function decodeText(bytes: Uint8Array): string {
  try {
    return decoder.decode(bytes);
  } catch {
    throw new EntryError('text is not UTF-8');
  }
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

const SLAB_BYTES = 64 * 1024;
/** Room for what usually follows a large value: the rest of a txn. */
const SLACK_BYTES = 256;

/**
 * Writes entries one after the other into slabs, where they stay. In Node's shared buffer pool, each entry
 * could keep many times its size alive.
 */
class Writer {
  #buffer = Buffer.alloc(0);
  /** That of `#buffer`, kept because the getter is a call into the runtime. */
  #memory = this.#buffer.buffer;
  /** The entry being written is `[#start, #end)`. */
  #start = 0;
  #end = 0;

  /** Discards what a failed encoding has left. */
  reset(): void {
    this.#end = this.#start;
  }

  /** Ends the entry. Its bytes never change again. */
  take(): Uint8Array {
    const entry = new Uint8Array(this.#memory, this.#start, this.#end - this.#start);
    this.#start = this.#end;
    return entry;
  }

  byte(value: number): void {
    this.#reserve(1);
    this.#buffer[this.#end++] = value;
  }

  uint32(value: number): void {
    this.#reserve(4);
    const buffer = this.#buffer;
    const at = this.#end;
    buffer[at] = value;
    buffer[at + 1] = value >>> 8;
    buffer[at + 2] = value >>> 16;
    buffer[at + 3] = value >>> 24;
    this.#end = at + 4;
  }

  /** Accepts signed and unsigned values. The reader chooses the interpretation. */
  int64(value: bigint): void {
    word.setBigInt64(0, value, true);
    this.uint32(word.getUint32(0, true));
    this.uint32(word.getUint32(4, true));
  }

  /** A safe integer. Zigzag done by multiplication: shifts would cut it to 32 bits. */
  number(value: number): void {
    if ((value & 63) === value) this.byte(value << 1);
    else this.#longNumber(value);
  }

  #longNumber(value: number): void {
    if (!Number.isSafeInteger(value)) throw new EntryError('number is not a safe integer');
    this.#reserve(9);
    const negative = value < 0;
    let rest = negative ? -(value + 1) : value;
    let byte = ((rest % 64) << 1) | (negative ? 1 : 0);
    rest = Math.floor(rest / 64);
    while (rest > 0) {
      this.#buffer[this.#end++] = byte | 0x80;
      byte = rest % 128;
      rest = Math.floor(rest / 128);
    }
    this.#buffer[this.#end++] = byte;
  }

  bytes(value: Uint8Array): void {
    this.number(value.length);
    if (value.length === 0) return;
    this.#reserve(value.length);
    this.#buffer.set(value, this.#end);
    this.#end += value.length;
  }

  stamp(value: Uint8Array): void {
    this.#reserve(2 + value.length);
    this.#buffer[this.#end] = value.length;
    this.#buffer[this.#end + 1] = value.length >>> 8;
    this.#buffer.set(value, this.#end + 2);
    this.#end += 2 + value.length;
  }

  text(value: string): void {
    const length = Buffer.byteLength(value);
    this.number(length);
    this.#reserve(length);
    this.#end += this.#buffer.write(value, this.#end);
  }

  #reserve(count: number): void {
    if (this.#end + count > this.#buffer.length) this.#moveToNewSlab(count);
  }

  #moveToNewSlab(count: number): void {
    const written = this.#end - this.#start;
    // A large value gets just the room it needs, and an entry of many values grows by doubling.
    const bytes = 2 * written + count + SLACK_BYTES;
    const next = Buffer.allocUnsafeSlow(bytes > SLAB_BYTES / 4 ? bytes : SLAB_BYTES);
    this.#buffer.copy(next, 0, this.#start, this.#end);
    this.#buffer = next;
    this.#memory = next.buffer;
    this.#start = 0;
    this.#end = written;
  }
}

const slab = new Writer();
const NO_BYTES = new Uint8Array(0);
/** Converts 64-bit numbers, which is faster than arithmetic on bigints. */
const word = new DataView(new ArrayBuffer(8));

class Reader {
  readonly #data: Uint8Array;
  /** That of `#data`. A view of it is cheaper to make than a `subarray`. */
  #memory: ArrayBufferLike | null = null;
  #at = 0;

  constructor(data: Uint8Array) {
    this.#data = data;
  }

  peek(): number {
    this.#need(1);
    return this.#data[this.#at]!;
  }

  byte(): number {
    this.#need(1);
    return this.#data[this.#at++]!;
  }

  uint16(): number {
    return this.byte() | (this.byte() << 8);
  }

  skip(count: number): void {
    this.#need(count);
    this.#at += count;
  }

  uint32(): number {
    this.#need(4);
    const data = this.#data;
    const at = this.#at;
    this.#at += 4;
    return (data[at]! | (data[at + 1]! << 8) | (data[at + 2]! << 16) | (data[at + 3]! << 24)) >>> 0;
  }

  int64(): bigint {
    word.setUint32(0, this.uint32(), true);
    word.setUint32(4, this.uint32(), true);
    return word.getBigInt64(0, true);
  }

  uint64(): bigint {
    return BigInt.asUintN(64, this.int64());
  }

  number(): number {
    const first = this.byte();
    return (first & 0x81) === 0 ? first >> 1 : this.#longNumber(first);
  }

  #longNumber(first: number): number {
    const negative = (first & 1) !== 0;
    let value = (first & 0x7f) >> 1;
    let scale = 64;
    let byte = first;
    while ((byte & 0x80) !== 0) {
      byte = this.byte();
      value += (byte & 0x7f) * scale;
      scale *= 128;
      if (scale > 2 ** 62) throw new EntryError('number is too long');
    }
    if (value > Number.MAX_SAFE_INTEGER) throw new EntryError('number is not a safe integer');
    return negative ? -value - 1 : value;
  }

  bytes(): Uint8Array {
    const length = this.number();
    if (length < 0) throw new EntryError('negative length');
    return length === 0 ? NO_BYTES : this.#view(length);
  }

  stamp(): Uint8Array {
    const length = this.uint16();
    if (length < TIME_BYTES || length > MAX_STAMP_BYTES) throw new EntryError('stamp has a wrong length');
    return this.#view(length);
  }

  #view(length: number): Uint8Array {
    this.#need(length);
    this.#memory ??= this.#data.buffer;
    const value = new Uint8Array(this.#memory, this.#data.byteOffset + this.#at, length);
    this.#at += length;
    return value;
  }

  text(): string {
    return decodeText(this.bytes());
  }

  /** Every element takes at least one byte, which bounds the count. */
  list<T>(element: () => T): T[] {
    const count = this.number();
    if (count < 0 || count > this.#data.length - this.#at)
      throw new EntryError('list is longer than the entry');
    // Most lists of a txn have one element, and the first `push` would allocate room for seventeen.
    if (count === 1) return [element()];
    const items: T[] = [];
    for (let i = 0; i < count; i++) items.push(element());
    return items;
  }

  expectEnd(): void {
    if (this.#at !== this.#data.length) throw new EntryError('bytes are left over');
  }

  #need(count: number): void {
    if (count > this.#data.length - this.#at) throw new EntryError('entry ends too early');
  }
}

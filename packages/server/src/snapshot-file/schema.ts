/**
 * The buckets of etcd's bbolt database, and conversions between their rows and our metadata tables.
 *
 *   key               revision key -> mvccpb.KeyValue (only the key for a tombstone)
 *   meta              see `MetaKey`
 *   lease             id, 8 bytes -> leasepb.Lease
 *   alarm             etcdserverpb.AlarmMember -> empty
 *   members           id in hex -> JSON
 *   members_removed   id in hex -> "removed"
 *   cluster           clusterVersion, downgrade
 *   auth, authUsers, authRoles
 *
 * `term` and `confState` were added in 3.5 and `storageVersion` in 3.6; older servers ignore them.
 * Source: the schema and mvcc packages of etcd 3.4 to 3.7, and files written by 3.4.23.
 */
import { AlarmMember, sizeBigintField, sizeNumberField, WireReader, WireWriter } from '@quorate/proto';
import type { ConfState } from '@quorate/raft';
import { decodeAlarmKey, encodeAlarmKey } from '../apply/alarms.ts';
import { leaseKey, leaseRow, readLease } from '../lease/lease.ts';
import { decodeId } from '../membership/ids.ts';
import { decodeMember, etcdMemberJson } from '../membership/members.ts';

export const Bucket = {
  alarm: 'alarm',
  auth: 'auth',
  authRoles: 'authRoles',
  authUsers: 'authUsers',
  cluster: 'cluster',
  key: 'key',
  lease: 'lease',
  members: 'members',
  membersRemoved: 'members_removed',
  meta: 'meta',
  /** Ours alone. */
  revisionGaps: 'quorate_revision_gaps',
} as const;

/** Tables that we store in etcd's own encoding, so they need no conversion. */
export const VERBATIM_TABLES = [Bucket.auth, Bucket.authRoles, Bucket.authUsers] as const;

export const MetaKey = {
  confState: 'confState',
  consistentIndex: 'consistent_index',
  finishedCompact: 'finishedCompactRev',
  scheduledCompact: 'scheduledCompactRev',
  storageVersion: 'storageVersion',
  term: 'term',
} as const;

const REVISION_KEY_BYTES = 17;
const TOMBSTONE_MARK = 0x74;
const TWO_32 = 2 ** 32;

/** 8 bytes main, "_", 8 bytes sub, big-endian; "t" behind it marks a tombstone (sem-184). */
export function encodeRevisionKey(main: number, sub: number, tombstone: boolean): Uint8Array {
  const key = new Uint8Array(REVISION_KEY_BYTES + (tombstone ? 1 : 0));
  key[8] = 0x5f;
  if (tombstone) key[REVISION_KEY_BYTES] = TOMBSTONE_MARK;
  return setRevision(key, main, sub);
}

/** Changes a key from `encodeRevisionKey` in place. */
export function setRevision(key: Uint8Array, main: number, sub: number): Uint8Array {
  writeNumber(key, 0, main);
  writeNumber(key, 9, sub);
  return key;
}

export interface RevisionKey {
  readonly main: number;
  readonly sub: number;
  readonly tombstone: boolean;
}

/** @returns null if `key` is malformed */
export function decodeRevisionKey(key: Uint8Array): RevisionKey | null {
  const tombstone = key.length === REVISION_KEY_BYTES + 1;
  if (key.length !== REVISION_KEY_BYTES && !tombstone) return null;
  if (key[8] !== 0x5f || (tombstone && key[REVISION_KEY_BYTES] !== TOMBSTONE_MARK)) return null;
  const main = readNumber(key, 0);
  const sub = readNumber(key, 9);
  return Number.isSafeInteger(main) && Number.isSafeInteger(sub) ? { main, sub, tombstone } : null;
}

/** Eight bytes, big-endian. A `DataView` for each key would cost more than the key. */
function writeNumber(bytes: Uint8Array, at: number, value: number): void {
  const high = Math.floor(value / TWO_32);
  for (let i = 0; i < 4; i++) {
    bytes[at + 3 - i] = high >>> (8 * i);
    bytes[at + 7 - i] = value >>> (8 * i);
  }
}

/** Rounding cannot make a number that is too large safe. */
function readNumber(bytes: Uint8Array, at: number): number {
  let value = 0;
  for (let i = at; i < at + 8; i++) value = value * 256 + bytes[i]!;
  return value;
}

export function encodeUint64(value: number | bigint): Uint8Array {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt(value));
  return bytes;
}

/** @returns null unless `bytes` is an 8-byte safe integer */
export function decodeCounter(bytes: Uint8Array): number | null {
  if (bytes.length !== 8) return null;
  const value = new DataView(bytes.buffer, bytes.byteOffset, 8).getBigUint64(0);
  return value <= BigInt(Number.MAX_SAFE_INTEGER) ? Number(value) : null;
}

/** Raft's configuration as etcd's JSON has it: 64-bit ids are plain numbers there. */
export function encodeConfState(conf: ConfState): Uint8Array {
  const parts: string[] = [];
  const list = (name: string, ids: readonly bigint[]): void => {
    if (ids.length > 0) parts.push(`"${name}":[${ids.join(',')}]`);
  };
  list('voters', conf.voters);
  list('learners', conf.learners);
  list('voters_outgoing', conf.votersOutgoing);
  list('learners_next', conf.learnersNext);
  parts.push(`"auto_leave":${conf.autoLeave}`);
  return Buffer.from(`{${parts.join(',')}}`);
}

export interface Row {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
}

const NOTHING = new Uint8Array(0);

/** Converts a row of our `members` table to etcd's format. */
export function memberRow(key: Uint8Array, value: Uint8Array): Row {
  const id = decodeId(key);
  const json = etcdMemberJson({ id, ...decodeMember(value) });
  return { key: Buffer.from(id.toString(16)), value: Buffer.from(json) };
}

export function removedMemberRow(key: Uint8Array): Row {
  const id = decodeId(key);
  return { key: Buffer.from(id.toString(16)), value: Buffer.from('removed') };
}

/** Converts a row of our `alarms` table to etcd's format. */
export function alarmRow(key: Uint8Array): Row {
  const { memberId, alarm } = decodeAlarmKey(key);
  return { key: AlarmMember.encode({ memberID: memberId, alarm }), value: NOTHING };
}

/** The inverse of `alarmRow`. */
export function alarmFromRow(row: Row): Row {
  const { memberID, alarm } = AlarmMember.decode(row.key);
  return { key: encodeAlarmKey({ memberId: memberID, alarm }), value: NOTHING };
}

/**
 * Converts a row of our `leases` table to `leasepb.Lease { ID 1, TTL 2, RemainingTTL 3 }`. The checkpoint is
 * left out: with its default flags, etcd would renew the lease to that time for ever, instead of to its TTL.
 */
export function leaseRowOfEtcd(key: Uint8Array, value: Uint8Array): Row {
  const { id, ttlSec } = readLease(key, value);
  const writer = new WireWriter(sizeBigintField(id) + sizeNumberField(ttlSec));
  writer.bigintField(0x08, id);
  writer.numberField(0x10, ttlSec);
  return { key, value: writer.buffer };
}

/** Converts one of etcd's lease rows to ours. Returns null if it is malformed. */
export function leaseFromRow(row: Row): Row | null {
  const numbers = [0n, 0n, 0n];
  const reader = new WireReader(row.value);
  try {
    while (reader.more) {
      const index = [0x08, 0x10, 0x18].indexOf(reader.tag('Lease'));
      if (index < 0) return null;
      numbers[index] = reader.int64Exact();
    }
  } catch {
    return null;
  }
  const [id, ttlSec, remainingSec] = numbers as [bigint, bigint, bigint];
  const bound = BigInt(Number.MAX_SAFE_INTEGER);
  if (id === 0n || ttlSec < 0n || ttlSec > bound || remainingSec < 0n || remainingSec > bound) return null;
  const lease = { id, ttlSec: Number(ttlSec), remainingSec: Number(remainingSec), grantIndex: 0 };
  return { key: leaseKey(lease.id), value: leaseRow(lease) };
}

/**
 * Who an etcd member is, and who votes in its cluster.
 *
 *     log metadata   protobuf { member id 1, cluster id 2 }
 *     change         an entry of type 1: protobuf { type 2, member id 3 }. A promotion is an addition.
 */
import { WireError, WireReader } from '@quorate/proto';
import type { MemberIdentity } from '@quorate/server/internal';
import { Bucket } from '@quorate/server/internal';
import { badSource } from '../errors.ts';
import type { EtcdDatabase } from './etcd-database.ts';
import type { EtcdLog } from './etcd-wal.ts';

const CONF_CHANGE_ENTRY = 1;
const ChangeType = { addVoter: 0n, remove: 1n } as const;

/** @throws OfflineError */
export function identityOf({ metadata }: EtcdLog): MemberIdentity {
  const fields = integersOf(metadata, 'Metadata');
  return { memberId: fields.get(1) ?? 0n, clusterId: fields.get(2) ?? 0n };
}

/**
 * The voters as the database has them, and as they are at the end of the log. Either may be in force.
 * @throws OfflineError
 */
export function voterSetsOf(database: EtcdDatabase, log: EtcdLog): ReadonlySet<bigint>[] {
  const applied = appliedVoters(database);
  const logged = new Set(applied);
  for (const { data } of log.entries.filter(({ type }) => type === CONF_CHANGE_ENTRY)) {
    const fields = integersOf(data, 'ConfChange');
    const [type, id] = [fields.get(2) ?? ChangeType.addVoter, fields.get(3) ?? 0n];
    if (type === ChangeType.addVoter) logged.add(id);
    else if (type === ChangeType.remove) logged.delete(id);
  }
  // A member that was killed just after its first start has its members only in the log.
  return applied.size === 0 ? [logged] : [applied, logged];
}

function appliedVoters({ file, path }: EtcdDatabase): Set<bigint> {
  const voters = new Set<bigint>();
  for (const { key, value } of file.bucket(Bucket.members)?.entries() ?? []) {
    try {
      if (!JSON.parse(Buffer.from(value).toString()).isLearner) voters.add(BigInt(`0x${Buffer.from(key)}`));
    } catch (cause) {
      throw badSource(`${path} is damaged: a member cannot be read`, { cause });
    }
  }
  return voters;
}

/** The varint fields of a message, by number. */
function integersOf(bytes: Uint8Array, message: string): Map<number, bigint> {
  const fields = new Map<number, bigint>();
  const reader = new WireReader(bytes);
  try {
    while (reader.more) {
      const tag = reader.tag(message);
      if ((tag & 7) === 0) fields.set(tag >>> 3, reader.uint64Exact());
      else reader.skip(tag);
    }
  } catch (cause) {
    if (!(cause instanceof WireError)) throw cause;
    throw badSource(`the log is damaged: its ${message} cannot be read`, { cause });
  }
  return fields;
}

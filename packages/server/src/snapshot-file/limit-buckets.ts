/**
 * Quotas, the limits of users and the cluster's settings in a snapshot file. They have buckets of their own,
 * which etcd ignores but keeps. A file may therefore come back from etcd with other keys and leases than
 * those buckets describe.
 */

import type { StoreBuilder, StoreSnapshot } from '@quorate/mvcc';
import { SETTINGS_TABLE } from '../apply/stored-settings.ts';
import { PrefixQuota, QUOTAS_TABLE } from '../limits/quota.ts';
import { LEASE_OWNERS_TABLE, readBounds, USER_LIMITS_TABLE } from '../limits/user-limits.ts';
import { Bucket, decodeCounter, encodeUint64, type Row } from './schema.ts';

/** Names the revision at which the usage was true. It sorts before the key of every quota. */
const REVISION_KEY = Buffer.from('#revision');

interface Buckets {
  bucket(
    name: string,
  ): { entries(): Iterable<Row>; get(key: Uint8Array): Uint8Array | null | undefined } | null;
}

export function limitBuckets(snapshot: StoreSnapshot): { name: string; rows: Iterable<Row> }[] {
  function* rowsOf(name: string): Generator<Row> {
    if (name === QUOTAS_TABLE) yield { key: REVISION_KEY, value: encodeUint64(snapshot.revision) };
    yield* snapshot.metaRows(name);
  }
  return [QUOTAS_TABLE, USER_LIMITS_TABLE, LEASE_OWNERS_TABLE, SETTINGS_TABLE]
    .filter((name) => snapshot.metaTables.includes(name))
    .map((name) => ({ name, rows: rowsOf(name) }));
}

/**
 * @param revision that of the file
 * @throws RangeError or SyntaxError for a row that would keep the new member from starting
 */
export function copyLimits(file: Buckets, builder: StoreBuilder, revision: number): void {
  let isCurrent = false;
  for (const { key, value } of file.bucket(QUOTAS_TABLE)?.entries() ?? []) {
    if (REVISION_KEY.equals(key)) {
      isCurrent = decodeCounter(value) === revision;
      continue;
    }
    const quota = PrefixQuota.fromRow(key, value);
    if (!isCurrent) quota.recount();
    builder.putMeta(QUOTAS_TABLE, quota.key, quota.row);
  }
  for (const { key, value } of file.bucket(USER_LIMITS_TABLE)?.entries() ?? []) {
    readBounds(value);
    builder.putMeta(USER_LIMITS_TABLE, key, value);
  }
  for (const { key, value } of file.bucket(SETTINGS_TABLE)?.entries() ?? [])
    builder.putMeta(SETTINGS_TABLE, key, value);
  for (const { key, value } of file.bucket(LEASE_OWNERS_TABLE)?.entries() ?? [])
    if (file.bucket(Bucket.lease)?.get(key)) builder.putMeta(LEASE_OWNERS_TABLE, key, value);
}

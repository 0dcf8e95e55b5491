/** Builds every bucket of a snapshot file except `key` from the store's metadata tables. */
import { GAPS_TABLE, type StoreSnapshot } from '@quorate/mvcc';
import { etcdApi } from '@quorate/proto';
import { decodeConf } from '@quorate/raft';
import { ALARMS_TABLE } from '../apply/alarms.ts';
import { LEASES_TABLE } from '../lease/lease.ts';
import { ANCESTORS_TABLE } from '../membership/ancestors.ts';
import { encodeId } from '../membership/ids.ts';
import { certificateBuckets } from './certificate-bucket.ts';
import { limitBuckets } from './limit-buckets.ts';
import {
  alarmRow,
  Bucket,
  encodeConfState,
  encodeRevisionKey,
  encodeUint64,
  leaseRowOfEtcd,
  MetaKey,
  memberRow,
  type Row,
  removedMemberRow,
  VERBATIM_TABLES,
} from './schema.ts';

export interface SmallBucket {
  readonly name: string;
  /** In key order, and only once. There may be too many leases to keep an object for each. */
  readonly rows: Iterable<Row>;
}

type Translation = (key: Uint8Array, value: Uint8Array) => Row;

/** In order of name; the bucket of keys goes between `cluster` and `lease`. */
export function smallBuckets(snapshot: StoreSnapshot, clusterId: bigint): SmallBucket[] {
  function* table(name: string, translate: Translation): Generator<Row> {
    for (const { key, value } of snapshot.metaRows(name)) yield translate(key, value);
  }
  const buckets: SmallBucket[] = [
    { name: Bucket.alarm, rows: sorted(table(ALARMS_TABLE, alarmRow)) },
    // No cluster version: a restored cluster decides its own, and ours would lock out older servers.
    { name: Bucket.cluster, rows: [] },
    { name: Bucket.lease, rows: table(LEASES_TABLE, leaseRowOfEtcd) },
    { name: Bucket.members, rows: sorted(table('members', memberRow)) },
    { name: Bucket.membersRemoved, rows: sorted(table('members_removed', removedMemberRow)) },
    { name: Bucket.meta, rows: sorted(metaBucketRows(snapshot)) },
    ...VERBATIM_TABLES.map((name) => ({ name, rows: snapshot.metaRows(name) })),
  ];
  // etcd ignores a bucket that it does not know.
  if (snapshot.metaTables.includes(GAPS_TABLE))
    buckets.push({ name: Bucket.revisionGaps, rows: snapshot.metaRows(GAPS_TABLE) });
  // Whatever is restored from the file descends from this cluster too.
  const own = { key: encodeId(clusterId), value: new Uint8Array(0) };
  const earlier = Array.from(snapshot.metaRows(ANCESTORS_TABLE), ({ key }) => ({
    ...own,
    key: Uint8Array.from(key),
  }));
  const others = earlier.filter(({ key }) => Buffer.compare(key, own.key) !== 0);
  buckets.push({ name: ANCESTORS_TABLE, rows: sorted([own, ...others]) });
  buckets.push(...limitBuckets(snapshot), ...certificateBuckets(snapshot));
  return buckets.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/** For the few rows whose keys differ from ours. */
function sorted(rows: Iterable<Row>): Row[] {
  return [...rows].sort((a, b) => Buffer.compare(a.key, b.key));
}

function metaBucketRows(snapshot: StoreSnapshot): Row[] {
  const rows: Row[] = [];
  const add = (name: string, value: Uint8Array): void => void rows.push({ key: Buffer.from(name), value });
  for (const { key, value } of snapshot.metaRows('cluster')) {
    if (Buffer.from(key).toString() === 'conf') add(MetaKey.confState, encodeConfState(decodeConf(value)));
  }
  add(MetaKey.consistentIndex, encodeUint64(snapshot.appliedIndex));
  add(MetaKey.term, encodeUint64(snapshot.appliedTerm));
  add(MetaKey.storageVersion, Buffer.from(etcdApi.storageVersion));
  if (snapshot.compactRevision > 0) {
    const revision = encodeRevisionKey(snapshot.compactRevision, 0, false);
    add(MetaKey.scheduledCompact, revision);
    add(MetaKey.finishedCompact, revision);
  }
  return rows;
}

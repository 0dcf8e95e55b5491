/** The users' certificates in a snapshot file. They have a bucket of their own, which etcd ignores. */
import type { StoreBuilder, StoreSnapshot } from '@quorate/mvcc';
import { CERTIFICATES_TABLE } from '../certificates/register.ts';
import type { Row } from './schema.ts';

export function certificateBuckets(snapshot: StoreSnapshot): { name: string; rows: Iterable<Row> }[] {
  const name = CERTIFICATES_TABLE;
  return snapshot.metaTables.includes(name) ? [{ name, rows: snapshot.metaRows(name) }] : [];
}

/** @throws SyntaxError for a row that would keep the new member from starting */
export function copyCertificates(
  file: { bucket(name: string): { entries(): Iterable<Row> } | null },
  builder: StoreBuilder,
): void {
  for (const { key, value } of file.bucket(CERTIFICATES_TABLE)?.entries() ?? []) {
    JSON.parse(Buffer.from(value).toString());
    builder.putMeta(CERTIFICATES_TABLE, key, value);
  }
}

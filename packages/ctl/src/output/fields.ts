/** The `fields` format: `"Name" : value`, one a line, strings quoted. */
import type * as wire from '@quorate/proto';
import { hex, quote } from '../text/go-values.ts';
import type { Format } from './report.ts';

export function field(name: string, value: string | number | bigint | boolean): string {
  return `"${name}" : ${value}\n`;
}

export function text(name: string, value: string | Uint8Array): string {
  return `"${name}" : ${quote(value)}\n`;
}

/** The id of a cluster or a member. */
export function id(name: string, value: bigint, format: Format): string {
  return field(name, format.hex ? hex(value) : value);
}

export function leaseId(name: string, value: bigint, format: Format): string {
  return field(name, format.hex ? hex(value, 16) : value);
}

/** Omits the revision if it is 0, as it is for calls that do not involve the store. */
export function header(header: wire.ResponseHeader | undefined, format: Format): string {
  return (
    id('ClusterID', header?.clusterId ?? 0n, format) +
    id('MemberID', header?.memberId ?? 0n, format) +
    (header && header.revision !== 0n ? field('Revision', header.revision) : '') +
    field('RaftTerm', header?.raftTerm ?? 0n)
  );
}

export function keyValue(prefix: string, kv: wire.KeyValue, format: Format): string {
  return (
    text(`${prefix}Key`, kv.key) +
    field(`${prefix}CreateRevision`, kv.createRevision) +
    field(`${prefix}ModRevision`, kv.modRevision) +
    field(`${prefix}Version`, kv.version) +
    text(`${prefix}Value`, kv.value) +
    leaseId(`${prefix}Lease`, kv.lease, format)
  );
}

/**
 * A member adds fields of its own to its `StatusResponse`. Clients that have only etcd's definitions skip
 * them. So `version` stays the release of etcd whose API is served, and `errors` holds only what makes the
 * member unfit to serve.
 */
import { type StatusRequest, StatusResponse } from './gen/messages.ts';
import { services } from './gen/services.ts';
import type { UnaryMethod } from './service.ts';
import { WireReader } from './wire-reader.ts';
import { sizeVarint, WireWriter } from './wire-writer.ts';

/** Each is empty from a server that does not send it, such as etcd. */
export interface OwnStatus {
  /** The version of the member's program. */
  build: string;
  /** `ok`, or the end of a sentence that begins with "The backup". It is empty if the backup is off. */
  backup: string;
  /** The ids of the clusters that this one was restored from, in hexadecimal and separated by commas. */
  ancestors: string;
}

export type QuorateStatus = StatusResponse & OwnStatus;

/** These are strings, with numbers far above those that etcd will use. */
const FIELDS: ReadonlyMap<number, keyof OwnStatus> = new Map([
  [(1001 << 3) | 2, 'build'],
  [(1002 << 3) | 2, 'backup'],
  [(1003 << 3) | 2, 'ancestors'],
]);

/** @param status an encoded `StatusResponse` */
export function appendOwnStatus(status: Uint8Array, own: OwnStatus): Uint8Array {
  const fields = Array.from(FIELDS, ([tag, name]) => ({ tag, text: new TextEncoder().encode(own[name]) }));
  const sizes = fields.map(({ tag, text }) => sizeVarint(tag) + sizeVarint(text.length) + text.length);
  const writer = new WireWriter(sizes.reduce((sum, size) => sum + size, status.length));
  writer.raw(status);
  for (const { tag, text } of fields) {
    writer.varint(tag);
    writer.varint(text.length);
    writer.raw(text);
  }
  return writer.buffer;
}

function decode(bytes: Uint8Array): QuorateStatus {
  const status = { ...StatusResponse.decode(bytes), build: '', backup: '', ancestors: '' };
  for (const reader = new WireReader(bytes); reader.more;) {
    const tag = reader.tag(StatusResponse.typeName);
    const name = FIELDS.get(tag);
    if (name === undefined) reader.skip(tag);
    else status[name] = new TextDecoder().decode(reader.bytes());
  }
  return status;
}

/** `Maintenance.Status`, with our own fields in its response. */
export const QuorateStatusMethod: UnaryMethod<StatusRequest, QuorateStatus> = {
  ...services['etcdserverpb.Maintenance'].Status,
  response: { ...StatusResponse, empty: () => decode(new Uint8Array()), decode },
};

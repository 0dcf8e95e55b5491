/**
 * A member names its build in one more field of its `StatusResponse`. Clients that have only etcd's
 * definitions skip that field, and `version` stays the release of etcd whose API is served.
 */
import { type StatusRequest, StatusResponse } from './gen/messages.ts';
import { services } from './gen/services.ts';
import type { UnaryMethod } from './service.ts';
import { WireReader } from './wire-reader.ts';
import { sizeVarint, WireWriter } from './wire-writer.ts';

/** A string in field 1001, far above the numbers that etcd will use. */
const BUILD_TAG = (1001 << 3) | 2;

export interface BuildStatus extends StatusResponse {
  /** Empty for a server that names none, such as etcd. */
  build: string;
}

/** @param status an encoded `StatusResponse` */
export function appendBuild(status: Uint8Array, build: string): Uint8Array {
  const text = new TextEncoder().encode(build);
  const writer = new WireWriter(
    status.length + sizeVarint(BUILD_TAG) + sizeVarint(text.length) + text.length,
  );
  writer.raw(status);
  writer.varint(BUILD_TAG);
  writer.varint(text.length);
  writer.raw(text);
  return writer.buffer;
}

function decode(bytes: Uint8Array): BuildStatus {
  const status = { ...StatusResponse.decode(bytes), build: '' };
  for (const reader = new WireReader(bytes); reader.more;) {
    const tag = reader.tag(StatusResponse.typeName);
    if (tag === BUILD_TAG) status.build = new TextDecoder().decode(reader.bytes());
    else reader.skip(tag);
  }
  return status;
}

/** `Maintenance.Status`, with the build in its response. */
export const StatusWithBuild: UnaryMethod<StatusRequest, BuildStatus> = {
  ...services['etcdserverpb.Maintenance'].Status,
  response: { ...StatusResponse, empty: () => decode(new Uint8Array()), decode },
};

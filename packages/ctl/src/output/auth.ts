/** Responses of the Auth service in every output format. */
import { prefixEnd } from '@quorate/client/core';
import {
  AuthRoleGetResponse,
  type Codec,
  enumName,
  type Permission,
  Permission_Type,
  type ResponseHeader,
} from '@quorate/proto';
import { decodeRaw, encodeRaw } from '../text/raw-text.ts';
import * as fields from './fields.ts';
import type { Report } from './report.ts';
import { encodings } from './report.ts';

export interface AuthResponse {
  readonly header?: ResponseHeader | undefined;
}

/**
 * @param lines the `simple` format
 * @param fieldLines what follows the header in the `fields` format; without it, that format is not supported
 */
export function authReport<R extends AuthResponse>(
  codec: Codec<R>,
  response: R,
  lines: readonly string[],
  fieldLines?: readonly string[],
): Report {
  return {
    simple: () => lines.map((line) => encodeRaw(`${line}\n`)),
    ...encodings(codec, response),
    ...(fieldLines && { fields: (format) => [fields.header(response.header, format), ...fieldLines] }),
  };
}

export function roleReport(name: string, response: AuthRoleGetResponse): Report {
  const ranges = (type: number): string[] => {
    // Old servers list no permissions for root, although it has them all.
    if (name === 'root' && response.perm.length === 0) return [`\t${rangeText('', '\0')}`];
    return response.perm
      .filter(({ permType }) => permType === type || permType === Permission_Type.READWRITE)
      .map((permission) => `\t${permissionText(permission)}`);
  };
  return authReport(
    AuthRoleGetResponse,
    response,
    [
      `Role ${name}`,
      'KV Read:',
      ...ranges(Permission_Type.READ),
      'KV Write:',
      ...ranges(Permission_Type.WRITE),
    ],
    response.perm.flatMap(({ permType, key, rangeEnd }) => [
      // etcdctl prints two spaces before this value.
      fields.field('PermType', ` ${enumName(Permission_Type, permType) ?? permType}`),
      fields.text('Key', key),
      fields.text('RangeEnd', rangeEnd),
    ]),
  );
}

/** `[a, b)`, or `[a, <open ended>` when `end` is a zero byte. */
export function rangeText(key: string, end: string): string {
  return end === '\0' ? `[${key}, <open ended>` : `[${key}, ${end})`;
}

function permissionText({ key, rangeEnd }: Permission): string {
  const start = decodeRaw(key);
  if (rangeEnd.length === 0) return start;
  const isPrefix = key.length > 0 && Buffer.compare(prefixEnd(key), rangeEnd) === 0;
  return rangeText(start, decodeRaw(rangeEnd)) + (isPrefix ? ` (prefix ${start})` : '');
}

/**
 * Headers of an HTTP request as the metadata a service reads, by grpc-gateway's rules.
 *
 *   Grpc-Metadata-Token: T    token: T        any name; -Bin values are base64
 *   Authorization: T          authorization: T, and grpcgateway-authorization: T
 *   User-Agent: U             grpcgateway-user-agent: U      and the other headers that RFCs define
 *   anything else             is not passed on
 */
import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';
import type { Metadata } from '@quorate/grpc-server';
import { decodeBase64 } from '../json/decode.ts';

const PREFIX = 'grpc-metadata-';

const PERMANENT = [
  'accept',
  'accept-charset',
  'accept-language',
  'accept-ranges',
  'authorization',
  'cache-control',
  'content-type',
  'cookie',
  'date',
  'expect',
  'from',
  'host',
  'if-match',
  'if-modified-since',
  'if-none-match',
  'if-schedule-tag-match',
  'if-unmodified-since',
  'max-forwards',
  'origin',
  'pragma',
  'referer',
  'user-agent',
  'via',
  'warning',
];
const METADATA_NAMES = new Map(PERMANENT.map((name) => [name, `grpcgateway-${name}`]));

/** A malformed header. The message is sent to the client. */
export class HeaderError extends Error {
  override readonly name = 'HeaderError';
}

/**
 * A page can ask for a leader by a header neither on a WebSocket nor from another origin, so a query does.
 */
export function headersOf({ url, headers }: IncomingMessage): IncomingHttpHeaders {
  return url?.endsWith('?hasleader=true') ? { ...headers, [`${PREFIX}hasleader`]: 'true' } : headers;
}

/** @throws HeaderError for a binary value that is not base64 */
export function metadataOf(headers: IncomingHttpHeaders): Metadata {
  const values = new Map<string, string | Uint8Array>();
  for (const name in headers) {
    const value = headers[name];
    if (typeof value !== 'string') continue;
    if (name === 'authorization') values.set(name, value);
    const renamed = METADATA_NAMES.get(name);
    if (renamed !== undefined) values.set(renamed, value);
    else if (name.startsWith(PREFIX)) {
      const key = name.slice(PREFIX.length);
      // `grpc-` names are reserved for the transport.
      if (key !== '' && !key.startsWith('grpc-'))
        values.set(key, key.endsWith('-bin') ? binary(key, value) : value);
    }
  }
  return { get: (name) => values.get(name), entries: () => values };
}

function binary(name: string, value: string): Uint8Array {
  const bytes = decodeBase64(value);
  if (bytes === undefined) throw new HeaderError(`invalid binary header ${name}`);
  return bytes;
}

const UNIT_MS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1_000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

/** Parses `Grpc-Timeout: 10S` into milliseconds; Infinity if absent or zero. @throws HeaderError */
export function timeoutOf(headers: IncomingHttpHeaders): number {
  const text = String(headers['grpc-timeout'] ?? '');
  if (text === '') return Number.POSITIVE_INFINITY;
  const match = /^([+-]?\d{1,18})([HMSmun])$/.exec(text);
  if (match === null) throw new HeaderError(`invalid grpc-timeout: ${text.slice(0, 40)}`);
  return Number(match[1]) * UNIT_MS[match[2]!]! || Number.POSITIVE_INFINITY;
}

/**
 * The format of exported keys: one JSON object a line, with `key` and `value`. Bytes that are not UTF-8 stand
 * in `keyBase64` or `valueBase64` instead. A key that expires has `ttlSec`, and keys with the same `lease`
 * expire together.
 */
import { limits } from '@quorate/proto';
import { toBytes } from '../base/bytes.ts';
import type { KeyRange } from '../base/range.ts';
import { rangePages } from '../inspect/range-pages.ts';
import type { RootKeyspace } from '../keyspace/keyspace.ts';

export interface ExportedKey {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly lease: { readonly name: string; readonly ttlSec: number } | null;
}

const FIELDS = ['key', 'keyBase64', 'value', 'valueBase64', 'lease', 'ttlSec'];

/** The fields of one line. */
export type ExportRecord = {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly lease?: string;
  readonly ttlSec?: number;
};

/**
 * Reads a range in pages, as of one revision.
 * @returns the records of each page, and the number of keys from its start to the end of the range
 */
export async function* exportPages(
  client: RootKeyspace,
  { key, end: rangeEnd }: KeyRange,
  revision: bigint,
): AsyncGenerator<{ records: ExportRecord[]; count: number }, void, void> {
  for await (const { kvs, count } of rangePages(client, { key, rangeEnd, revision })) {
    const leases = new Set(kvs.map(({ lease }) => lease).filter((lease) => lease !== 0n));
    const ttls = new Map<bigint, number>();
    for (const lease of leases) {
      // The keys of a lease that has ended since that revision get the shortest life there is.
      ttls.set(lease, Math.max(1, (await client.lease.timeToLive(lease)).remainingSec));
    }
    const records = kvs.map(({ key, value, lease }) => ({
      key,
      value,
      ...(lease !== 0n && { lease: leaseName(lease), ttlSec: ttls.get(lease)! }),
    }));
    yield { records, count: Number(count) };
  }
}

/** A lease's id as etcdctl prints it. */
export function leaseName(id: bigint): string {
  return id < 0n ? `-${(-id).toString(16).padStart(15, '0')}` : id.toString(16).padStart(16, '0');
}

/**
 * @param number of the line, from 1
 * @returns null for a blank line
 * @throws Error that says what is wrong with it
 */
export function parseExportLine(bytes: Uint8Array, number: number): ExportedKey | null {
  const text = decodeLine(bytes).trim();
  if (text === '') return null;
  const fields = parseObject(text);
  const unknown = Object.keys(fields).find((field) => !FIELDS.includes(field));
  if (unknown !== undefined)
    throw new Error(`unknown field ${quote(unknown)}; known are ${FIELDS.join(', ')}`);
  const key = bytesOf(fields, 'key');
  if (key.length === 0) throw new Error('the key is empty');
  return { key, value: bytesOf(fields, 'value'), lease: leaseOf(fields, number) };
}

function parseObject(text: string): Record<string, unknown> {
  try {
    if (text.startsWith('{')) return JSON.parse(text);
  } catch {
    // The parser's message would quote the line, which may hold a secret or a control sequence.
  }
  throw new Error('each line must be one JSON object, such as {"key":"color","value":"blue"}');
}

function bytesOf(fields: Record<string, unknown>, name: 'key' | 'value'): Uint8Array {
  const [text, base64] = [fields[name], fields[`${name}Base64`]];
  if (typeof text === 'string' && base64 === undefined) {
    if (!text.isWellFormed()) throw new Error(`"${name}" has half of a surrogate pair`);
    return toBytes(text);
  }
  if (typeof base64 !== 'string' || text !== undefined)
    throw new Error(`either "${name}" or "${name}Base64" must be a string`);
  const bytes = decodeBase64(base64);
  if (bytes?.toBase64() !== base64) throw new Error(`"${name}Base64" is not base64`);
  return bytes;
}

function leaseOf({ lease, ttlSec }: Record<string, unknown>, number: number): ExportedKey['lease'] {
  if (lease === undefined && ttlSec === undefined) return null;
  if (typeof ttlSec !== 'number' || !Number.isInteger(ttlSec) || ttlSec < 1 || ttlSec > limits.maxLeaseTtlSec)
    throw new Error('"ttlSec" must be a whole number of seconds, at least 1');
  if (lease !== undefined && typeof lease !== 'string') throw new Error('"lease" must be a string');
  return { name: lease ?? `line ${number}`, ttlSec };
}

const decoder = new TextDecoder('utf-8', { fatal: true });

function decodeLine(bytes: Uint8Array): string {
  try {
    // Text in UTF-16 can be valid UTF-8 too, but it has zero bytes.
    if (!bytes.includes(0)) return decoder.decode(bytes);
  } catch {
    // The decoder's message does not say what to do.
  }
  throw new Error('the text is not UTF-8; save the file as UTF-8');
}

function decodeBase64(text: string): Uint8Array | null {
  try {
    return Uint8Array.fromBase64(text);
  } catch {
    return null;
  }
}

/** Nothing in the result can reach a terminal as a control sequence. */
function quote(text: string): string {
  return JSON.stringify(text).replace(/\p{C}/gu, (char) => `\\u{${char.codePointAt(0)!.toString(16)}}`);
}

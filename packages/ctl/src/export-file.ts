/**
 * Reads what `export` writes: one JSON object a line, with `key` and `value`. Bytes that are not UTF-8 stand
 * in `keyBase64` or `valueBase64` instead. A key that expires has `ttlSec`, and keys with the same `lease`
 * expire together.
 */
import { isUtf8 } from 'node:buffer';
import { createReadStream } from 'node:fs';
import { createInterface } from 'node:readline';
import { limits } from '@quorate/proto';
import { CommandError, ExitCode } from './exit.ts';
import { quote } from './go-values.ts';

export interface ExportedKey {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly lease: { readonly name: string; readonly ttlSec: number } | null;
}

const FIELDS = ['key', 'keyBase64', 'value', 'valueBase64', 'lease', 'ttlSec'];

/**
 * @param name stands for the file in messages
 * @throws CommandError that names the first bad line
 */
export async function* readExportFile(path: string, name: string): AsyncGenerator<ExportedKey, void, void> {
  // Latin-1 keeps the bytes, so that invalid UTF-8 is noticed instead of being replaced.
  const input = createReadStream(path, 'latin1');
  let number = 0;
  try {
    for await (const line of createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY })) {
      number++;
      let exported: ExportedKey | null;
      try {
        exported = parseLine(Buffer.from(line, 'latin1'), number);
      } catch (error) {
        throw new CommandError(
          ExitCode.INVALID_INPUT,
          `${name}, line ${number}: ${(error as Error).message}`,
        );
      }
      if (exported !== null) yield exported;
    }
  } finally {
    input.destroy();
  }
}

/** @returns null for a blank line */
function parseLine(bytes: Buffer, number: number): ExportedKey | null {
  if (!isUtf8(bytes) || bytes.includes(0)) throw new Error('the text is not UTF-8; save the file as UTF-8');
  // This also removes a byte order mark.
  const text = bytes.toString().trim();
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
    return Buffer.from(text);
  }
  if (typeof base64 !== 'string' || text !== undefined)
    throw new Error(`either "${name}" or "${name}Base64" must be a string`);
  const bytes = Buffer.from(base64, 'base64');
  if (bytes.toString('base64') !== base64) throw new Error(`"${name}Base64" is not base64`);
  return bytes;
}

function leaseOf({ lease, ttlSec }: Record<string, unknown>, number: number): ExportedKey['lease'] {
  if (lease === undefined && ttlSec === undefined) return null;
  if (typeof ttlSec !== 'number' || !Number.isInteger(ttlSec) || ttlSec < 1 || ttlSec > limits.maxLeaseTtlSec)
    throw new Error('"ttlSec" must be a whole number of seconds, at least 1');
  if (lease !== undefined && typeof lease !== 'string') throw new Error('"lease" must be a string');
  return { name: lease ?? `line ${number}`, ttlSec };
}

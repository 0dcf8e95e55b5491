/**
 * Durations, integers, quoted strings and sizes in Go's notation and with Go's error messages, as in etcdctl.
 */
import * as go from '@quorate/go-compat/flags';
import { decodeRaw, encodeRaw, unescapeByte } from './raw-text.ts';

/** `1m30s` in milliseconds. @throws Error with Go's text */
export function parseDurationMs(text: string): number {
  try {
    return go.parseDurationMs(text);
  } catch (error) {
    if (!(error instanceof go.DurationUnitError)) throw new Error(`time: invalid duration ${quote(text)}`);
    const problem = error.unit === '' ? 'missing unit' : `unknown unit ${quote(error.unit)}`;
    throw new Error(`time: ${problem} in duration ${quote(text)}`);
  }
}

/** Milliseconds as Go's `Duration.String`: `1.571308ms`, `2.5s`, `1m0s`. */
export function formatDuration(ms: number): string {
  const ns = Math.round(ms * 1e6);
  const trim = (value: number, digits: number): string => value.toFixed(digits).replace(/\.?0+$/, '');
  if (ns === 0) return '0s';
  if (ns < 1e3) return `${ns}ns`;
  if (ns < 1e6) return `${trim(ns / 1e3, 3)}µs`;
  if (ns < 1e9) return `${trim(ns / 1e6, 6)}ms`;
  const minutes = Math.floor(ns / 60e9);
  const seconds = `${trim((ns - minutes * 60e9) / 1e9, 9)}s`;
  if (minutes === 0) return seconds;
  const hours = Math.floor(minutes / 60);
  return hours === 0 ? `${minutes}m${seconds}` : `${hours}h${minutes % 60}m${seconds}`;
}

/** A signed 64-bit integer. @throws Error with strconv's text */
export function parseInt64(text: string, base: 10 | 16 = 10): bigint {
  const digits = base === 10 ? /^[+-]?[0-9]+$/ : /^[+-]?[0-9a-fA-F]+$/;
  if (!digits.test(text)) throw new Error(`strconv.ParseInt: parsing ${quote(text)}: invalid syntax`);
  const body = text.replace(/^[+-]/, '');
  const magnitude = BigInt(base === 16 ? `0x${body}` : body);
  const value = text.startsWith('-') ? -magnitude : magnitude;
  if (BigInt.asIntN(64, value) !== value)
    throw new Error(`strconv.ParseInt: parsing ${quote(text)}: value out of range`);
  return value;
}

/** Runs a parser and rewords its error the way Go's `strconv` function `name` does. */
function strconv<T>(name: string, text: string, parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    const problem = error instanceof go.ValueRangeError ? error.message : 'invalid syntax';
    throw new Error(`strconv.${name}: parsing ${quote(text)}: ${problem}`);
  }
}

/**
 * Parses a Go integer literal: `0x10`, `0b11`, `0o17`, `017` or `1_000`.
 * @throws Error with strconv's message
 */
export function parseFlagInt64(text: string): bigint {
  return strconv('ParseInt', text, () => go.parseInteger(text, 'int'));
}

/** An unsigned 64-bit integer in hexadecimal. @throws Error with strconv's text */
export function parseUint64(text: string): bigint {
  if (!/^[0-9a-fA-F]+$/.test(text))
    throw new Error(`strconv.ParseUint: parsing ${quote(text)}: invalid syntax`);
  const value = BigInt(`0x${text}`);
  if (BigInt.asUintN(64, value) !== value)
    throw new Error(`strconv.ParseUint: parsing ${quote(text)}: value out of range`);
  return value;
}

/** @throws Error with strconv's text */
export function parseBool(text: string): boolean {
  return strconv('ParseBool', text, () => go.parseBool(text));
}

const SHORT_ESCAPES: Record<string, string> = {
  '\u0007': '\\a',
  '\b': '\\b',
  '\f': '\\f',
  '\n': '\\n',
  '\r': '\\r',
  '\t': '\\t',
  '\v': '\\v',
  '"': '\\"',
  '\\': '\\\\',
};
const ESCAPED = /["\\]|[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/gu;
const BYTE_ESCAPES = Array.from({ length: 256 }, (_, byte) => `\\x${byte.toString(16).padStart(2, '0')}`);
/** The four characters of each as one word. */
const BYTE_ESCAPE_WORDS = new Uint32Array(new TextEncoder().encode(BYTE_ESCAPES.join('')).buffer);

/** Go's `%q`: escapes unprintable characters, and writes invalid UTF-8 as `\xff`. */
export function quote(value: string | Uint8Array): string {
  const text = decodeRaw(typeof value === 'string' ? encodeRaw(value) : value);
  return `"${text.replace(ESCAPED, escapeCharacter)}"`;
}

function escapeCharacter(char: string): string {
  const code = char.codePointAt(0)!;
  if (code < 0x80) return SHORT_ESCAPES[char] ?? BYTE_ESCAPES[code]!;
  const byte = unescapeByte(char);
  if (byte !== null) return BYTE_ESCAPES[byte]!;
  return code <= 0xffff
    ? `\\u${code.toString(16).padStart(4, '0')}`
    : `\\U${code.toString(16).padStart(8, '0')}`;
}

/** The text that has `\x66` for each byte. */
export function escapeBytes(bytes: Uint8Array): Uint8Array {
  const words = new Uint32Array(bytes.length);
  for (let at = 0; at < bytes.length; at++) words[at] = BYTE_ESCAPE_WORDS[bytes[at]!]!;
  return new Uint8Array(words.buffer);
}

/**
 * Decodes the contents of a double-quoted Go string, with escapes such as `\n`, `\x41`, `\101` and `\u00e9`.
 * @returns null if an escape is invalid
 */
export function unquote(text: string): Uint8Array | null {
  const simple: Record<string, number> = {
    a: 7,
    b: 8,
    f: 12,
    n: 10,
    r: 13,
    t: 9,
    v: 11,
    '\\': 92,
    '"': 34,
  };
  const out: number[] = [];
  for (let i = 0; i < text.length;) {
    const char = String.fromCodePoint(text.codePointAt(i)!);
    if (char !== '\\') {
      out.push(...encodeRaw(char));
      i += char.length;
      continue;
    }
    const rest = text.slice(i + 1);
    const hex = /^(?:x([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8}))/.exec(rest);
    const octal = /^[0-3][0-7]{2}/.exec(rest);
    if (hex) {
      const code = Number.parseInt(hex[1] ?? hex[2] ?? hex[3] ?? '', 16);
      if (hex[1] !== undefined) out.push(code);
      else if (code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff)) return null;
      else out.push(...Buffer.from(String.fromCodePoint(code), 'utf8'));
      i += 1 + hex[0].length;
    } else if (octal) {
      out.push(Number.parseInt(octal[0], 8));
      i += 4;
    } else if (simple[rest[0] ?? ''] !== undefined) {
      out.push(simple[rest[0]!]!);
      i += 2;
    } else return null;
  }
  return Uint8Array.from(out);
}

/** `%x` of a 64-bit id: negative ones keep their sign, as Go prints int64. */
export function hex(value: bigint, width = 0): string {
  const digits = (value < 0n ? -value : value).toString(16);
  return value < 0n ? `-${digits.padStart(Math.max(0, width - 1), '0')}` : digits.padStart(width, '0');
}

/** Sizes as people read them: `25 kB`, `1.5 MB` (powers of ten, one decimal below ten). */
export function formatBytes(value: bigint): string {
  const units = ['B', 'kB', 'MB', 'GB', 'TB', 'PB', 'EB'];
  let size = Number(value);
  if (size < 10) return `${size} B`;
  let unit = 0;
  while (size >= 1000 && unit < units.length - 1) {
    size /= 1000;
    unit++;
  }
  const rounded = Math.floor(size * 10 + 0.5) / 10;
  return `${rounded < 10 ? rounded.toFixed(1) : halfToEven(rounded)} ${units[unit]}`;
}

/** As Go rounds when it prints: 20.5 is 20, 21.5 is 22. */
function halfToEven(value: number): number {
  const below = Math.floor(value);
  return value - below === 0.5 ? below + (below % 2) : Math.round(value);
}

/** Go's white space. JavaScript's `\s` lacks U+0085 and adds U+FEFF. */
export const SPACE = '[\\t-\\r \\u0085\\u00a0\\u1680\\u2000-\\u200a\\u2028\\u2029\\u202f\\u205f\\u3000]';
const OUTER_SPACE = new RegExp(`^${SPACE}+|${SPACE}+$`, 'g');

export function trimSpace(text: string): string {
  return text.replace(OUTER_SPACE, '');
}

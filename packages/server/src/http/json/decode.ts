/**
 * Decodes JSON requests by the proto3 JSON mapping, into objects that the generated codecs can encode.
 *
 * Accepts snake_case and camelCase names, integers as numbers or strings, enums by name or number, either
 * base64 alphabet, and null for "not set". Unknown names, `__proto__` included, are skipped. A duplicate name
 * or two members of one oneof is an error, as in grpc-gateway v2.
 *
 * `endOfValue` first checks syntax and depth, so the recursion here can rely on both.
 */
import type { FieldSchema, MessageSchema } from '@quorate/proto';
import { endOfNumber, endOfString, endOfValue, JsonError, skipWhitespace } from './syntax.ts';

/** How much of a bad value an error message quotes. */
const QUOTED_CHARACTERS = 120;

const INT64_MAX = 2n ** 63n - 1n;
const RANGES: Readonly<Record<string, readonly [low: bigint, high: bigint]>> = {
  int64: [-INT64_MAX - 1n, INT64_MAX],
  uint64: [0n, 2n ** 64n - 1n],
  int32: [-(2n ** 31n), 2n ** 31n - 1n],
  uint32: [0n, 2n ** 32n - 1n],
  enum: [-(2n ** 31n), 2n ** 31n - 1n],
};

/**
 * Limit on values in one request. `{},` takes three characters but hundreds of bytes as an object, so the
 * body size alone does not bound the work. A txn of 25,000 puts still fits.
 */
export const MAX_JSON_VALUES = 100_000;

export type Fields = Record<string, unknown>;

/**
 * Decodes the first value in `text` and ignores the rest, as grpc-gateway does. Blank text is the empty
 * message.
 * @throws JsonError
 */
export function decodeJson(text: string, schema: MessageSchema): Fields {
  const start = skipWhitespace(text, 0);
  if (start === text.length) return {};
  endOfValue(text, start);
  return new Decoder(text, start).message(schema);
}

class Decoder {
  readonly #text: string;
  #at: number;
  #valueCount = 0;

  constructor(text: string, at: number) {
    this.#text = text;
    this.#at = at;
  }

  message(schema: MessageSchema): Fields {
    if (this.#text[this.#at] !== '{') this.#unexpectedToken();
    // Property names come from the schema, never from the client.
    const fields: Fields = {};
    const seen = new Set<string>();
    this.#at = skipWhitespace(this.#text, this.#at + 1);
    while (this.#text[this.#at] !== '}') {
      const nameAt = this.#at;
      const name = this.#string();
      this.#at = skipWhitespace(this.#text, skipWhitespace(this.#text, this.#at) + 1);
      const field = schema.byName.get(name);
      if (field === undefined || field.label === 'map') this.#at = endOfValue(this.#text, this.#at);
      else {
        if (seen.has(field.name)) this.#fail(nameAt, `duplicate field ${quote(name)}`);
        seen.add(field.name);
        if (this.#text[this.#at] === 'n') this.#at += 4;
        else {
          this.#checkOneof(field, nameAt, seen, schema, name);
          this.#field(field, fields);
        }
      }
      this.#separator();
    }
    this.#at++;
    return fields;
  }

  #checkOneof(field: FieldSchema, at: number, seen: Set<string>, schema: MessageSchema, name: string): void {
    if (field.oneof === null) return;
    // Bracketed, so that it cannot be the name of a field.
    const key = `[${field.oneof}]`;
    if (seen.has(key)) {
      this.#fail(at, `error parsing ${quote(name)}, oneof ${schema.typeName}.${field.oneof} is already set`);
    }
    seen.add(key);
  }

  #field(field: FieldSchema, fields: Fields): void {
    if (field.label === 'single') {
      const value = this.#value(field);
      if (value !== undefined) fields[field.property] = value;
      return;
    }
    if (this.#text[this.#at] !== '[') this.#unexpectedToken();
    const values: unknown[] = [];
    this.#at = skipWhitespace(this.#text, this.#at + 1);
    while (this.#text[this.#at] !== ']') {
      const value = this.#value(field);
      if (value !== undefined) values.push(value);
      this.#separator();
    }
    this.#at++;
    fields[field.property] = values;
  }

  /** Skips whitespace and at most one comma. */
  #separator(): void {
    this.#at = skipWhitespace(this.#text, this.#at);
    if (this.#text[this.#at] === ',') this.#at = skipWhitespace(this.#text, this.#at + 1);
  }

  /** Returns undefined for an unknown enum name, which is skipped like an unknown field. */
  #value(field: FieldSchema): unknown {
    if (++this.#valueCount > MAX_JSON_VALUES)
      throw new JsonError('a request with so many values is not read');
    if (field.schema !== null) return this.message(field.schema);
    const start = this.#at;
    const first = this.#text[start];
    switch (field.type) {
      case 'bool':
        if (first !== 't' && first !== 'f') this.#invalid(field);
        this.#at = endOfValue(this.#text, start);
        return first === 't';
      case 'string': {
        if (first !== '"') this.#invalid(field);
        const value = this.#string();
        if (!value.isWellFormed()) this.#invalid(field, start);
        return value;
      }
      case 'bytes': {
        if (first !== '"') this.#invalid(field);
        return decodeBase64(this.#string()) ?? this.#invalid(field, start);
      }
      default:
        if (first === '"') {
          const value = this.#string();
          if (field.enumNumbers !== null) return field.enumNumbers.get(value);
          return parseJsonInteger(value, field.type) ?? this.#invalid(field, start);
        }
        if (first !== '-' && !(first! >= '0' && first! <= '9')) this.#invalid(field);
        this.#at = endOfNumber(this.#text, start);
        return (
          parseJsonInteger(this.#text.slice(start, this.#at), field.kind === 'enum' ? 'enum' : field.type) ??
          this.#invalid(field, start)
        );
    }
  }

  #string(): string {
    const start = this.#at;
    // The syntax is checked already, so a string without escapes ends at the next quote.
    this.#at = this.#text.indexOf('"', start + 1) + 1;
    const content = this.#text.slice(start + 1, this.#at - 1);
    if (!content.includes('\\')) return content;
    this.#at = endOfString(this.#text, start);
    return JSON.parse(this.#text.slice(start, this.#at)) as string;
  }

  #unexpectedToken(): never {
    throw new JsonError(
      `proto: syntax error ${position(this.#text, this.#at)}: unexpected token ${this.#raw(this.#at)}`,
    );
  }

  #invalid(field: FieldSchema, at = this.#at): never {
    const kind = field.kind === 'enum' ? 'enum' : field.type;
    this.#fail(at, `invalid value for ${kind} field ${field.property}: ${this.#raw(at)}`);
  }

  #fail(at: number, what: string): never {
    throw new JsonError(`proto: ${position(this.#text, at)}: ${what}`);
  }

  #raw(at: number): string {
    const first = this.#text[at]!;
    if (first === '{' || first === '[') return first;
    const raw = this.#text.slice(at, endOfValue(this.#text, at));
    return raw.length <= QUOTED_CHARACTERS ? raw : `${raw.slice(0, QUOTED_CHARACTERS)}...`;
  }
}

function quote(name: string): string {
  return JSON.stringify(name.slice(0, QUOTED_CHARACTERS));
}

/** Line and column, both from 1. */
function position(text: string, at: number): string {
  const before = text.slice(0, at);
  return `(line ${before.split('\n').length}:${at - before.lastIndexOf('\n')})`;
}

const NUMBER = /^(-?)(0|[1-9]\d*)(?:\.(\d+))?(?:[eE]([+-]?\d{1,9}))?$/;
/** More digits than any 64-bit number has. */
const MAX_DIGITS = 24;
/** Longer numbers are refused outright, because stripping their zeros takes quadratic time. */
const MAX_NUMBER_CHARACTERS = 100;

/** Returns undefined unless `text` is an integer that fits `type`; `1e3` and `1.0` are integers. */
export function parseJsonInteger(text: string, type: string): number | bigint | undefined {
  const match = text.length <= MAX_NUMBER_CHARACTERS ? NUMBER.exec(text) : null;
  if (match === null) return undefined;
  const [, sign, whole, fraction = '', exponent = '0'] = match;
  // The value is `digits` times ten to the power of `shift`.
  const digits = (whole! + fraction).replace(/^0+/, '').replace(/0+$/, '');
  const dropped = (whole! + fraction).length - (whole! + fraction).replace(/0+$/, '').length;
  const shift = Number(exponent) - fraction.length + dropped;
  if (digits === '') return 0;
  if (shift < 0 || digits.length + shift > MAX_DIGITS) return undefined;
  const value = BigInt(`${sign}${digits}${'0'.repeat(shift)}`);
  const [low, high] = RANGES[type]!;
  if (value < low || value > high) return undefined;
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}

const STANDARD = /^[A-Za-z0-9+/]*$/;
const URL_SAFE = /^[A-Za-z0-9_-]*$/;

/**
 * Decodes base64 as Go's protojson does: either alphabet, with padding if the length is a multiple of four.
 * Line breaks count towards the length but are otherwise ignored. Returns undefined for invalid input.
 */
export function decodeBase64(text: string): Uint8Array | undefined {
  // Nearly all input is canonical, and encoding it again is many times faster than matching an alphabet.
  const bytes = Buffer.from(text, 'base64');
  const isValid = bytes.toString('base64') === text || isBase64(text);
  return isValid ? new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length) : undefined;
}

function isBase64(text: string): boolean {
  const isPadded = text.length % 4 === 0;
  let body = /[\r\n]/.test(text) ? text.replaceAll(/[\r\n]/g, '') : text;
  if (isPadded) {
    if (body.length % 4 !== 0) return false;
    if (body.endsWith('==')) body = body.slice(0, -2);
    else if (body.endsWith('=')) body = body.slice(0, -1);
  }
  return body.length % 4 !== 1 && (STANDARD.test(body) || URL_SAFE.test(body));
}

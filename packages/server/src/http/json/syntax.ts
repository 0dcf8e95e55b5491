/**
 * Checks JSON syntax without recursing or building values, so that hostile input is cheap to refuse. Error
 * messages are those of `encoding/json` in Go 1.27. An etcd that was built with an older Go words a few of
 * them differently.
 */
import { quoteCharacter, quoteStart } from './go-quote.ts';

/** Go allows 10,000 levels; the deepest request that etcd accepts (128 nested txns) needs about 400. */
export const MAX_JSON_DEPTH = 1_000;

/** Invalid JSON, or JSON that does not fit the message type. The message is sent to the client. */
export class JsonError extends Error {
  override readonly name = 'JsonError';
}

/** Anything except quotes, backslashes and control characters. */
const PLAIN_CHARACTERS = /[ !#-[\]-\uffff]*/y;
const WHITESPACE = /[ \t\n\r]*/y;
const LITERALS: Readonly<Record<string, string>> = { t: 'true', f: 'false', n: 'null' };

/** Returns the first index at or after `at` that is not whitespace. */
export function skipWhitespace(text: string, at: number): number {
  const code = text.charCodeAt(at);
  // Fast path: most requests have no whitespace.
  if (code > 0x20) return at;
  WHITESPACE.lastIndex = at;
  WHITESPACE.test(text);
  return WHITESPACE.lastIndex;
}

/** Returns the index after the value that starts at `at`, after optional whitespace. @throws JsonError */
export function endOfValue(text: string, at: number): number {
  /** Stack of open brackets: true for an object, false for an array. */
  const open: boolean[] = [];
  let next = skipWhitespace(text, at);
  for (;;) {
    // A value begins at `next`.
    const first = text[next];
    if (first === '{' || first === '[') {
      if (open.length >= MAX_JSON_DEPTH) unexpected(text, next, 'exceeded max depth');
      const isObject = first === '{';
      open.push(isObject);
      next = skipWhitespace(text, next + 1);
      if (text[next] !== (isObject ? '}' : ']')) {
        if (isObject) next = startOfMember(text, next);
        continue;
      }
      open.pop();
      next++;
    } else next = endOfScalar(text, next, first);
    // A value has ended before `next`.
    for (;;) {
      const isObject = open.at(-1);
      if (isObject === undefined) return next;
      next = skipWhitespace(text, next);
      const character = text[next];
      if (character === ',') {
        next = skipWhitespace(text, next + 1);
        if (isObject) next = startOfMember(text, next);
        break;
      }
      if (character !== (isObject ? '}' : ']')) {
        unexpected(text, next, isObject ? 'after object key:value pair' : 'after array element');
      }
      open.pop();
      next++;
    }
  }
}

/** Skips the name and colon at `at` and returns the index of the value. */
function startOfMember(text: string, at: number): number {
  if (text[at] !== '"') unexpected(text, at, 'looking for beginning of object key string');
  const colon = skipWhitespace(text, endOfString(text, at));
  if (text[colon] !== ':') unexpected(text, colon, 'after object key');
  return skipWhitespace(text, colon + 1);
}

function endOfScalar(text: string, at: number, first: string | undefined): number {
  if (first === '"') return endOfString(text, at);
  if (first === '-' || isDigit(first)) return endOfNumber(text, at);
  const literal = first === undefined ? undefined : LITERALS[first];
  if (literal === undefined) unexpected(text, at, 'looking for beginning of value');
  for (let index = 1; index < literal.length; index++) {
    if (text[at + index] !== literal[index]) {
      unexpected(text, at + index, `in literal ${literal} (expecting '${literal[index]}')`);
    }
  }
  return at + literal.length;
}

export function endOfString(text: string, at: number): number {
  let next = at + 1;
  for (;;) {
    PLAIN_CHARACTERS.lastIndex = next;
    PLAIN_CHARACTERS.test(text);
    next = PLAIN_CHARACTERS.lastIndex;
    const character = text[next];
    if (character === '"') return next + 1;
    if (character !== '\\') unexpected(text, next, 'in string');
    const start = next;
    const escaped = text[next + 1];
    next += 2;
    if (escaped === 'u') {
      for (let digits = 0; digits < 4; digits++, next++) {
        if (next >= text.length) unexpected(text, next, 'in string');
        if (!isHexDigit(text.charCodeAt(next))) badEscape(text, start, 6);
      }
      next = endOfSurrogatePair(text, next);
    } else if (escaped === undefined) unexpected(text, next, 'in string');
    else if (!'bfnrt\\/"'.includes(escaped)) badEscape(text, start, 2);
  }
}

/** If the escape that ends at `at` is a surrogate, checks and skips its second half. */
function endOfSurrogatePair(text: string, at: number): number {
  const unit = Number.parseInt(text.slice(at - 4, at), 16);
  if ((unit & 0xf800) !== 0xd800) return at;
  const isPair = unit < 0xdc00 && /^\\u[dD][c-fC-F][0-9a-fA-F]{2}$/.test(text.slice(at, at + 6));
  if (!isPair) throw new JsonError('proto: unexpected EOF');
  return at + 6;
}

export function endOfNumber(text: string, at: number): number {
  let next = text[at] === '-' ? at + 1 : at;
  if (!isDigit(text[next])) unexpected(text, next, 'in numeric literal');
  next = text[next] === '0' ? next + 1 : endOfDigits(text, next);
  if (text[next] === '.') {
    if (!isDigit(text[next + 1])) unexpected(text, next + 1, 'in numeric literal');
    next = endOfDigits(text, next + 1);
  }
  if (text[next] === 'e' || text[next] === 'E') {
    next++;
    if (text[next] === '+' || text[next] === '-') next++;
    if (!isDigit(text[next])) unexpected(text, next, 'in numeric literal');
    next = endOfDigits(text, next);
  }
  return next;
}

function endOfDigits(text: string, at: number): number {
  let next = at;
  while (isDigit(text[next])) next++;
  return next;
}

function isDigit(character: string | undefined): boolean {
  return character !== undefined && character >= '0' && character <= '9';
}

function isHexDigit(code: number): boolean {
  return (code >= 0x30 && code <= 0x39) || (code >= 0x41 && code <= 0x46) || (code >= 0x61 && code <= 0x66);
}

function unexpected(text: string, at: number, context: string): never {
  if (at >= text.length) throw new JsonError('unexpected EOF');
  throw new JsonError(`invalid character ${quoteCharacter(text.codePointAt(at)!)} ${context}`);
}

function badEscape(text: string, at: number, bytes: number): never {
  throw new JsonError(
    `invalid escape sequence ${quoteStart(text.slice(at, at + bytes + 1), bytes)} in string`,
  );
}

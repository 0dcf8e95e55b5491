/** Quotes bad input as the error messages of Go's `encoding/json` do. */

const PRINTABLE = /^[ \p{L}\p{M}\p{N}\p{P}\p{S}]$/u;
/** The escapes of the codes from 7 to 13. */
const SHORT_ESCAPES = 'abtnvfr';

export function quoteCharacter(code: number): string {
  return `'${escaped(String.fromCodePoint(code), "'")}'`;
}

/** Quotes the first `maxBytes` of the UTF-8 form of `text`, which may end inside a character. */
export function quoteStart(text: string, maxBytes: number): string {
  const { read, written } = new TextEncoder().encodeInto(text, new Uint8Array(maxBytes));
  const whole = [...text.slice(0, read)];
  const cut = [...Buffer.from(text).subarray(written, maxBytes)];
  const isPlain =
    cut.length === 0 && whole.every((each) => PRINTABLE.test(each) && !'` \ufffd'.includes(each));
  if (isPlain) return `\`${whole.join('')}\``;
  const parts = [...whole.map((each) => escaped(each, '"')), ...cut.map((byte) => `\\x${hex(byte, 2)}`)];
  return `"${parts.join('')}"`;
}

function escaped(character: string, quote: string): string {
  if (character === quote || character === '\\') return `\\${character}`;
  if (PRINTABLE.test(character)) return character;
  const code = character.codePointAt(0)!;
  if (code >= 7 && code <= 13) return `\\${SHORT_ESCAPES[code - 7]}`;
  if (code < 0x80) return `\\x${hex(code, 2)}`;
  return code <= 0xffff ? `\\u${hex(code, 4)}` : `\\U${hex(code, 8)}`;
}

function hex(value: number, digits: number): string {
  return value.toString(16).padStart(digits, '0');
}

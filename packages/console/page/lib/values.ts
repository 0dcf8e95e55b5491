/** The forms in which a value is shown. */
import { textOf } from './keys.ts';

export type Format = 'text' | 'json' | 'yaml' | 'hex';

/** Null if the value is not UTF-8, or has control characters that text does not have. */
export function valueText(value: Uint8Array): string | null {
  const text = textOf(value);
  return text === null || /(?![\t\n\r])\p{Cc}/u.test(text) ? null : text;
}

export function jsonObject(text: string): Record<string, unknown> | null {
  try {
    return /^\s*[[{]/.test(text) ? JSON.parse(text) : null;
  } catch {
    return null;
  }
}

/** The form that suits a value best. */
export function formatOf(text: string | null): Format {
  if (text === null) return 'hex';
  if (jsonObject(text) !== null) return 'json';
  return /^(---\n|(#.*\n)*[\w.-]+:( .*)?\r?\n)/.test(text.slice(0, 1000)) ? 'yaml' : 'text';
}

/** Deeper levels are not indented further, or the output could grow with the square of the input. */
const MAX_INDENT = 32;

/** Changes only the white space of valid JSON. Parsing it would round long numbers and reorder fields. */
export function indentJson(json: string): string {
  let depth = 0;
  const newLine = (): string => `\n${'  '.repeat(Math.min(depth, MAX_INDENT))}`;
  return json.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|[[{]\s*[\]}]|[[\]{},:]|\s+/g, (token) => {
    if (token.startsWith('"')) return token;
    if (token === ',') return `,${newLine()}`;
    if (token === ':') return ': ';
    if (!/^[[\]{}]$/.test(token)) return token.replace(/\s+/g, '');
    const opens = token === '[' || token === '{';
    depth += opens ? 1 : -1;
    return opens ? `${token}${newLine()}` : `${newLine()}${token}`;
  });
}

/** Sixteen bytes a line, as pairs of digits. */
export function hexLines(value: Uint8Array): string[] {
  return (value.toHex().match(/.{1,32}/g) ?? []).map((line) => line.replace(/..(?!$)/g, '$& '));
}

/** With offsets and the printable characters, as `hexdump -C` has them. */
export function hexDump(value: Uint8Array): string {
  const letter = (byte: number): string => (byte >= 32 && byte < 127 ? String.fromCharCode(byte) : '.');
  return hexLines(value)
    .map((line, at) => {
      const letters = Array.from(value.subarray(16 * at, 16 * at + 16), letter).join('');
      return `${(16 * at).toString(16).padStart(6, '0')}  ${line.padEnd(47)}  ${letters}`;
    })
    .join('\n');
}

/** The start of a value, on one line. */
export function preview(value: Uint8Array): string {
  // A character that the cut has split is left out.
  const text = new TextDecoder().decode(value.subarray(0, 200), { stream: true });
  return /\ufffd|(?![\t\n\r])\p{Cc}/u.test(text)
    ? `0x${value.subarray(0, 24).toHex()}${value.length > 24 ? '…' : ''}`
    : text.replace(/[\s\p{Cf}]+/gu, ' ');
}

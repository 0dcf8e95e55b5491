/** Shows keys and values to people. Nothing in them can reach a terminal as a control sequence. */
import { changedLines } from '@quorate/client/tools';
import { quote } from '../text/go-values.ts';
import { decodeRaw, encodeRaw } from '../text/raw-text.ts';
import type { Paint } from './terminal.ts';

/** A leading quotation mark counts too, so that plain text cannot pose as quoted text. */
const NEEDS_QUOTES = /^"|[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/u;
/** Within a value, tabs and quotation marks are ordinary. */
const UNPRINTABLE = /[^\p{L}\p{M}\p{N}\p{P}\p{S} \t]+/gu;

/** On one line: as it is if all of it is printable, and otherwise quoted as in Go. */
export function displayLine(bytes: Uint8Array): string {
  const text = decodeRaw(bytes);
  return NEEDS_QUOTES.test(text) ? quote(bytes) : text;
}

/** The lines of a value, with escapes such as `\x1b` for what is not printable. */
export function displayLines(value: Uint8Array): string[] {
  return linesOf(value).map(escapeLine);
}

const linesOf = (value: Uint8Array): string[] => decodeRaw(value).split('\n');
const escapeLine = (line: string): string => line.replace(UNPRINTABLE, (part) => quote(part).slice(1, -1));

/** The changed lines with a few around them, as in a unified diff. Null stands for a missing key. */
export function displayChange(before: Uint8Array | null, after: Uint8Array | null, paint: Paint): string {
  const [from, to] = [before === null ? [] : linesOf(before), after === null ? [] : linesOf(after)];
  return changedLines(from, to)
    .map((edit) => {
      if (edit === null) return `${paint('dim', '  ...')}\n`;
      const [sign, line] = edit;
      if (sign === ' ') return `  ${escapeLine(line)}\n`;
      // White space at the end may be all that has changed.
      const text = escapeLine(line).replace(/[ \t]$/, (last) => (last === ' ' ? '\\x20' : '\\t'));
      return `${paint(sign === '-' ? 'red' : 'green', `${sign} ${text}`)}\n`;
    })
    .join('');
}

/** `1 key`, `1,200 keys`. */
export function countOf(count: number, noun: string): string {
  return `${grouped(count)} ${noun}${count === 1 ? '' : 's'}`;
}

/** `1,200`. */
export function grouped(count: number): string {
  return String(count).replace(/\B(?=(\d{3})+$)/g, ',');
}

/** A name that may hold any bytes, such as a user's. */
export function displayName(name: string): string {
  return displayLine(encodeRaw(name));
}

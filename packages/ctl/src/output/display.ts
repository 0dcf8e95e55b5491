/** Shows keys and values to people. Nothing in them can reach a terminal as a control sequence. */
import { diff } from 'node:util';
import { quote } from '../go-values.ts';
import { decodeRaw } from '../raw-text.ts';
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

/** The cost of `util.diff` grows with the square of the lines, so a larger change is shown as a whole. */
const MAX_COMPARED_LINES = 2000;
const CONTEXT_LINES = 3;

type Edit = readonly [sign: ' ' | '-' | '+', line: string];

/** The changed lines with a few around them, as in a unified diff. Null stands for a missing key. */
export function displayChange(before: Uint8Array | null, after: Uint8Array | null, paint: Paint): string {
  const edits = editsBetween(before === null ? [] : linesOf(before), after === null ? [] : linesOf(after));
  const isShown = (at: number): boolean =>
    edits.slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1).some(([sign]) => sign !== ' ');
  return edits
    .map(([sign, line], at) => {
      if (!isShown(at)) return at === 0 || isShown(at - 1) ? `${paint('dim', '  ...')}\n` : '';
      const text = `${sign} ${escapeLine(line)}`;
      return `${sign === ' ' ? text : paint(sign === '-' ? 'red' : 'green', text)}\n`;
    })
    .join('');
}

function editsBetween(before: readonly string[], after: readonly string[]): Edit[] {
  const shorter = Math.min(before.length, after.length);
  let [head, tail] = [0, 0];
  while (head < shorter && before[head] === after[head]) head++;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const [removed, added] = [before.slice(head, before.length - tail), after.slice(head, after.length - tail)];
  const marked = (sign: Edit[0], lines: readonly string[]): Edit[] => lines.map((line) => [sign, line]);
  const middle: Edit[] =
    removed.length + added.length > MAX_COMPARED_LINES
      ? [...marked('-', removed), ...marked('+', added)]
      : diff(removed, added).map(([side, line]) => [side === 0 ? ' ' : side > 0 ? '-' : '+', line]);
  return [
    ...marked(' ', before.slice(0, head)),
    ...middle,
    ...marked(' ', before.slice(before.length - tail)),
  ];
}

/** `1 key`, `1,200 keys`. */
export function countOf(count: number, noun: string): string {
  return `${grouped(count)} ${noun}${count === 1 ? '' : 's'}`;
}

/** `1,200`. */
export function grouped(count: number): string {
  return String(count).replace(/\B(?=(\d{3})+$)/g, ',');
}

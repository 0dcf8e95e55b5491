/** Chooses the lines of a unified diff. */
import { diffArrays } from 'diff/lib/diff/array.js';

export type Edit = readonly [sign: ' ' | '-' | '+', line: string];

/**
 * The cost of a comparison grows with the square of the lines that differ. With more than so many, all from
 * the first change to the last is shown as replaced.
 */
const MAX_EDITS = 3000;
const CONTEXT_LINES = 3;

/** The changed lines with a few around them, or nothing if none has changed. Null stands for a gap. */
export function changedLines(before: readonly string[], after: readonly string[]): (Edit | null)[] {
  const shorter = Math.min(before.length, after.length);
  let [head, tail] = [0, 0];
  while (head < shorter && before[head] === after[head]) head++;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const [removed, added] = [before.slice(head, before.length - tail), after.slice(head, after.length - tail)];
  if (removed.length + added.length === 0) return [];
  const parts = diffArrays(removed, added, { maxEditLength: MAX_EDITS });
  const marked = (sign: Edit[0], lines: readonly string[]): Edit[] => lines.map((line) => [sign, line]);
  const edits = [
    ...marked(' ', before.slice(0, head)),
    ...(parts === undefined
      ? [...marked('-', removed), ...marked('+', added)]
      : parts.flatMap((part) => marked(part.added ? '+' : part.removed ? '-' : ' ', part.value))),
    ...marked(' ', before.slice(before.length - tail)),
  ];
  const isShown = (at: number): boolean =>
    edits.slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1).some(([sign]) => sign !== ' ');
  return edits.flatMap((edit, at) => (isShown(at) ? [edit] : at === 0 || isShown(at - 1) ? [null] : []));
}

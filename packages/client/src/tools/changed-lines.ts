/** Chooses the lines of a unified diff. */

export type Edit = readonly [sign: ' ' | '-' | '+', line: string];

/** The cost of a comparison grows with the square of the lines, so a larger change is shown as a whole. */
const MAX_COMPARED_LINES = 2000;
const CONTEXT_LINES = 3;

/**
 * The changed lines with a few around them. Null stands for lines that are left out.
 * @param compare finds the shortest edits: Node has a function for that, and a browser needs a library
 */
export function changedLines(
  before: readonly string[],
  after: readonly string[],
  compare: (removed: string[], added: string[]) => Edit[],
): (Edit | null)[] {
  const shorter = Math.min(before.length, after.length);
  let [head, tail] = [0, 0];
  while (head < shorter && before[head] === after[head]) head++;
  while (head + tail < shorter && before.at(-1 - tail) === after.at(-1 - tail)) tail++;
  const [removed, added] = [before.slice(head, before.length - tail), after.slice(head, after.length - tail)];
  const marked = (sign: Edit[0], lines: readonly string[]): Edit[] => lines.map((line) => [sign, line]);
  const edits = [
    ...marked(' ', before.slice(0, head)),
    ...(removed.length + added.length > MAX_COMPARED_LINES
      ? [...marked('-', removed), ...marked('+', added)]
      : compare(removed, added)),
    ...marked(' ', before.slice(before.length - tail)),
  ];
  const isShown = (at: number): boolean =>
    edits.slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1).some(([sign]) => sign !== ' ');
  return edits.flatMap((edit, at) => (isShown(at) ? [edit] : at === 0 || isShown(at - 1) ? [null] : []));
}

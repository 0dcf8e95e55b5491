/** Finds what a mistyped command or setting may have meant. */

/** The names that begin with `word`, or are a slip or two away from it. */
export function similarNames(word: string, names: readonly string[]): string[] {
  const typed = word.toLowerCase();
  return names.filter((name) => name.startsWith(typed) || isSlipOf(typed, name));
}

/** Whether `typed` is `name`, or a slip or two away from it. */
export function isSlipOf(typed: string, name: string): boolean {
  const allowed = typed.length > 5 ? 2 : 1;
  return Math.abs(name.length - typed.length) <= allowed && isWithin(allowed, typed, name);
}

/** Whether so many insertions, deletions, replacements or swaps of neighbours turn `a` into `b`. */
function isWithin(edits: number, a: string, b: string): boolean {
  if (a === '' || b === '') return a.length + b.length <= edits;
  if (a[0] === b[0]) return isWithin(edits, a.slice(1), b.slice(1));
  const after = (inA: number, inB: number): boolean => isWithin(edits - 1, a.slice(inA), b.slice(inB));
  const isSwap = a[0] === b[1] && a[1] === b[0];
  return edits > 0 && (after(1, 0) || after(0, 1) || after(1, 1) || (isSwap && after(2, 2)));
}

/** A bug in this package, or a broken binding. It is never caught: the member logs it and stops. */
export class InvariantError extends Error {
  override readonly name = 'InvariantError';
}

/** Always enabled. Pass a constant `sentence`, so that a passing assertion allocates nothing. */
export function assert(condition: boolean, sentence: string, a?: unknown, b?: unknown): asserts condition {
  if (condition) return;
  const details =
    a === undefined ? '' : b === undefined ? ` (${String(a)})` : ` (${String(a)}, ${String(b)})`;
  throw new InvariantError(sentence + details);
}

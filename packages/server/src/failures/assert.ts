/** A bug in this package. The member logs it and stops. */
export class InvariantError extends Error {
  override readonly name = 'InvariantError';
}

/** Always enabled. Pass a constant `message`, so that a passing assertion allocates nothing. */
export function assert(condition: boolean, message: string, detail?: unknown): asserts condition {
  if (!condition) throw new InvariantError(detail === undefined ? message : `${message} (${String(detail)})`);
}

/** Why an offline tool failed. The error's message is meant for the operator. */
export type OfflineProblem =
  /** The destination exists or is not empty. */
  | 'bad-target'
  | 'not-found'
  | 'in-use'
  /** The file or folder to read is damaged, incomplete or of a kind that cannot be used. */
  | 'bad-source'
  | 'bad-flags';

export class OfflineError extends Error {
  override readonly name = 'OfflineError';
  readonly code: OfflineProblem;

  constructor(code: OfflineProblem, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

export function badSource(message: string, options?: ErrorOptions): OfflineError {
  return new OfflineError('bad-source', message, options);
}

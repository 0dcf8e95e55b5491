/** Why a request failed, and so whether it may have taken effect. */
export type RaftNodeErrorCode =
  /** No quorum was reached in time. Nothing has changed, so it is safe to try again. */
  | 'UNAVAILABLE'
  /** Too many proposals are pending. Nothing was proposed. */
  | 'OVERLOADED'
  /** The request is too large, or does not fit the membership. Nothing has changed. */
  | 'INVALID'
  /** There was no outcome in time. The request may still take effect, at most once. */
  | 'TIMEOUT'
  /** The request's signal was aborted. If the request had been sent, it may still take effect. */
  | 'ABORTED'
  /** The snapshot was not taken, because of `cause`. The node goes on, and tries again. */
  | 'SNAPSHOT_FAILED'
  /** The node has stopped because its machine's digest differs from a quorum's. */
  | 'DIVERGED'
  /** The command was applied, but this node got its effect in a snapshot and never saw the result. */
  | 'RESULT_LOST'
  /** The node was stopped, or has failed with `cause`. A pending request may still take effect. */
  | 'STOPPED'
  /**
   * The node has stopped because it was removed from its cluster. A pending request may have taken effect.
   */
  | 'REMOVED';

export class RaftNodeError extends Error {
  override readonly name = 'RaftNodeError';
  readonly code: RaftNodeErrorCode;

  constructor(code: RaftNodeErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** The node has stopped because `apply`, or the codec's `decode`, threw `cause`. */
export class ApplyError extends RaftNodeError {
  /** The index of the command, as `apply` got it. */
  readonly index: number;
  /**
   * The command, or its bytes if it could not be decoded. It may be private, so the message leaves it out.
   */
  readonly command: unknown;

  constructor(index: number, command: unknown, cause: unknown) {
    const hint = 'start the node with an `apply` that returns a result for this command';
    super('STOPPED', `applying command ${index} has failed: ${messageOf(cause)}; ${hint}`, { cause });
    this.index = index;
    this.command = command;
  }
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

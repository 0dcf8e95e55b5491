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

/** A connection's view of its socket. `node/socket-wire.ts` implements it; tests use arrays. */
export interface Wire {
  /**
   * Takes the chunks in order; they must not change until `onWritten`.
   * @param onWritten called at most once, possibly before this returns
   * @returns false when the socket wants us to wait for `Connection.drained`
   */
  write(chunks: Uint8Array[], onWritten: () => void): boolean;
  /** Ends the connection once everything written has left. */
  end(): void;
  /** Ends the connection at once. */
  destroy(): void;
}

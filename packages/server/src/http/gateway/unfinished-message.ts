/** The memory that `ws` holds for a message that has not ended. It does not expose this number. */
export class UnfinishedMessage {
  /** All that was read since the message began, since its fragments keep the whole of their reads alive. */
  heldBytes = 0;
  /** The same without control frames. */
  #ownBytes = 0;

  onRead(bytes: number): void {
    this.heldBytes += bytes;
    this.#ownBytes += bytes;
  }

  /** A ping or pong was among the bytes read. Between messages, it takes no room. */
  onControlFrame(bytes: number): void {
    this.#ownBytes -= bytes;
    if (this.#ownBytes <= 0) this.onEnd();
  }

  onEnd(): void {
    this.heldBytes = this.#ownBytes = 0;
  }
}

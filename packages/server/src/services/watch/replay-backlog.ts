/**
 * Adds up what waits for the clients of watches that catch up. Unlike live ones, they share few bytes.
 *
 * The gRPC transport's own sum is not enough: it lacks HTTP and WebSocket streams, and what is still on its
 * way to a connection thread.
 */
import { defaultLimits } from '@quorate/grpc-server';

export class ReplayBacklog {
  readonly #maxBytes: number;
  readonly #excessBytes: () => number;
  #bytes = 0;

  /**
   * @param excessBytes see `GrpcServer.excessResponseBytes`
   * @param maxCallBytes see `MemberLimits`. Half of it is about the responses' share of the memory.
   */
  constructor(excessBytes: () => number, maxCallBytes: number) {
    this.#excessBytes = excessBytes;
    this.#maxBytes = Math.min(maxCallBytes / 2, defaultLimits.serverQueueBytes);
  }

  /** Whether either sum exceeds the bound on unread responses. */
  get isShortOfMemory(): boolean {
    return this.#bytes > this.#maxBytes || this.#excessBytes() > 0;
  }

  /** @param bytes negative once they are sent */
  add(bytes: number): void {
    this.#bytes += bytes;
  }
}

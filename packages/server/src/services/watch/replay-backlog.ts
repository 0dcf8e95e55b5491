/**
 * Adds up what waits for the clients of watches that catch up. Unlike live ones, they share few bytes.
 *
 * The gRPC transport's own sum is not enough: it lacks HTTP and WebSocket streams, and what is still on its
 * way to a connection thread.
 */
import { defaultLimits } from '@quorate/grpc-server';

/** One stream's queue, and whether its client seemed quick when that was filled. */
export interface QueuedReplay {
  readonly bytes: number;
  readonly isQuick: boolean;
}

export class ReplayBacklog {
  readonly #maxBytes: number;
  readonly #excessBytes: () => number;
  #bytes = 0;
  #quickBytes = 0;

  /**
   * @param excessBytes see `GrpcServer.excessResponseBytes`
   * @param maxCallBytes see `MemberLimits`. Half of it is the responses' share of the memory.
   */
  constructor(excessBytes: () => number, maxCallBytes: number) {
    this.#excessBytes = excessBytes;
    this.#maxBytes = Math.min(maxCallBytes / 2, defaultLimits.serverQueueBytes);
  }

  /** Whether either sum exceeds the bound on unread responses. */
  get isShortOfMemory(): boolean {
    return this.#bytes > this.#maxBytes || this.#excessBytes() > 0;
  }

  /** Clients that really are quick leave little here. Others may have been, or have had large buffers. */
  get trustsQuickClients(): boolean {
    return this.#quickBytes <= this.#maxBytes;
  }

  replace(former: QueuedReplay | null, next: QueuedReplay | null): void {
    if (former !== null) this.#add(-former.bytes, former.isQuick);
    if (next !== null) this.#add(next.bytes, next.isQuick);
  }

  #add(bytes: number, isQuick: boolean): void {
    this.#bytes += bytes;
    if (isQuick) this.#quickBytes += bytes;
  }
}

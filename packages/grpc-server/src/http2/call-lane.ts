/**
 * Admits the unary calls of a connection. A peer that does not read its responses gets no new ones. Open
 * streams do not count: one that lags refills its queue as fast as the peer reads it.
 *
 * A proxy carries the calls of many clients, of which one may have stopped. So a response that the peer
 * leaves unread while it reads on is set aside, and then counts only towards the server's bound.
 */
import type { Limits } from '../limits.ts';
import type { Counters } from '../stats.ts';

interface LaneHost {
  readonly limits: Limits;
  readonly counters: Counters;
}

export class CallLane {
  /** The queued bytes of its finished responses, which backpressure cannot limit. */
  unreadBytes = 0;
  /** The part of those that has been set aside. */
  asideBytes = 0;
  readonly #host: LaneHost;
  readonly #maxBytes: number;
  /** By stream id. Few connections ever need it. */
  #waiting: Map<number, () => void> | undefined;

  constructor(host: LaneHost, maxBytes: number) {
    this.#host = host;
    this.#maxBytes = maxBytes;
  }

  /** Whether a call may start now. */
  get isOpen(): boolean {
    if (this.unreadBytes === 0) return true;
    const { counters, limits } = this.#host;
    return !this.isFull && counters.queuedResponseBytes < limits.serverQueueBytes;
  }

  get isFull(): boolean {
    return this.unreadBytes - this.asideBytes >= this.#maxBytes;
  }

  /** Has `advance` call `start` once the lane is open. */
  defer(streamId: number, start: () => void): void {
    this.#waiting ??= new Map();
    this.#waiting.set(streamId, start);
  }

  cancel(streamId: number): void {
    this.#waiting?.delete(streamId);
  }

  advance(): void {
    if (this.#waiting === undefined) return;
    for (const [streamId, start] of this.#waiting) {
      if (!this.isOpen) return;
      this.#waiting.delete(streamId);
      start();
    }
  }
}

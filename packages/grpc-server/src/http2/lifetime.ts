/** When a connection is asked to go, and how long each step of its shutdown may take. */
import type { Keepalive } from '../options.ts';

/** How long a socket or half-closed stream stays open after our last frame, so that the peer can read it. */
export const LINGER_MS = 1_000;
/** Maximum wait for the PING acknowledgement between the two GOAWAY frames. */
const DRAIN_ROUND_TRIP_MS = 1_000;
/**
 * Stream ids end at 2^31 (§5.1.1). grpc-js then fails every call and never reconnects, so the peer is asked
 * to go some million calls earlier.
 */
const SPENT_STREAM_ID = 2 ** 31 - 2 ** 26;

export class Lifetime {
  readonly #keepalive: Keepalive;
  readonly #openedMs: number;
  readonly #maxAgeMs: number;
  // Each of these times is 0 until its event.
  #ageExceededMs = 0;
  #drainingSinceMs = 0;
  #endingSinceMs = 0;

  constructor(keepalive: Keepalive, ageFactor: number, nowMs: number) {
    this.#keepalive = keepalive;
    this.#openedMs = nowMs;
    this.#maxAgeMs = keepalive.maxAgeMs * ageFactor;
  }

  /**
   * Whether an open connection should begin to drain. If its age is the reason, the grace period starts.
   * @param idleSinceMs null while a stream is running
   */
  shouldDrain(nowMs: number, idleSinceMs: number | null, lastStreamId: number): boolean {
    const isIdle = idleSinceMs !== null && nowMs - idleSinceMs >= this.#keepalive.maxIdleMs;
    const isOld = nowMs - this.#openedMs >= this.#maxAgeMs;
    if (isOld) this.#ageExceededMs = nowMs;
    return isIdle || isOld || lastStreamId > SPENT_STREAM_ID;
  }

  beganDraining(nowMs: number): void {
    this.#drainingSinceMs = nowMs;
  }

  isSecondGoawayDue(nowMs: number): boolean {
    return nowMs - this.#drainingSinceMs >= DRAIN_ROUND_TRIP_MS;
  }

  isGraceOver(nowMs: number): boolean {
    return this.#ageExceededMs > 0 && nowMs - this.#ageExceededMs >= this.#keepalive.maxAgeGraceMs;
  }

  beganEnding(nowMs: number): void {
    this.#endingSinceMs = nowMs;
  }

  hasLingered(nowMs: number): boolean {
    return nowMs - this.#endingSinceMs >= LINGER_MS;
  }
}

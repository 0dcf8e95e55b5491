/** The node's time in ticks, and the deadline that all requests share. */
import { RaftNodeError } from './errors.ts';

/** A tick is a tenth of the election timeout, and a leader sends a heartbeat in each. */
export const ELECTION_TICKS = 10;
/** A request that seems to be lost is sent again after this many ticks. */
export const RETRY_TICKS = 5;

export class Clock {
  now = 0;
  readonly #timeoutTicks: number;
  readonly #explain: () => string;

  /** @param explain says what may be keeping requests from completing */
  constructor(timeoutTicks: number, explain: () => string) {
    this.#timeoutTicks = timeoutTicks;
    this.#explain = explain;
  }

  /** The first tick at which a request that begins now has had its full time. */
  deadline(): number {
    return this.now + this.#timeoutTicks + 1;
  }

  timeoutError(mayTakeEffect: boolean): RaftNodeError {
    return mayTakeEffect
      ? new RaftNodeError('TIMEOUT', `the request timed out, and may still take effect: ${this.#explain()}`)
      : new RaftNodeError('UNAVAILABLE', `the request timed out without effect: ${this.#explain()}`);
  }
}

/**
 * Slows large reads down while the transport holds too many unread responses.
 *
 * The transport checks its queues when a request arrives. But a burst is admitted before any of it is
 * answered, and the store is faster than the network. Reads never stop altogether, because the unread
 * responses may be those of other clients.
 */
import type { RangeResult, ReadThrottle } from '@quorate/mvcc';
import type { RangeOperation } from '../../apply/operations.ts';
import type { Env } from '../../env.ts';
import type { ReadContext } from '../scan-queue.ts';

const PERIOD_MS = 10;
/** About 25 MB a second. */
const BYTES_PER_PERIOD = 256 * 1024;
/** A smaller value never waits. */
const LARGE_VALUE_BYTES = 64 * 1024;

export class ResponseThrottle implements ReadThrottle {
  readonly #env: Pick<Env, 'setTimer'>;
  readonly #isCongested: () => boolean;
  readonly #waiting: (() => void)[] = [];
  /** Negative after a large record. */
  #creditBytes = 0;

  constructor(env: Pick<Env, 'setTimer'>, isCongested: () => boolean) {
    this.#env = env;
    this.#isCongested = isCongested;
  }

  allowedBytes(): number {
    return this.#isCongested() ? this.#creditBytes : Number.POSITIVE_INFINITY;
  }

  spend(bytes: number): void {
    if (this.#isCongested()) this.#creditBytes -= bytes;
  }

  wait(retry: () => void): void {
    if (this.#waiting.push(retry) > 1) return;
    this.#env.setTimer(PERIOD_MS, () => {
      this.#creditBytes = Math.min(this.#creditBytes, 0) + BYTES_PER_PERIOD;
      for (const waiter of this.#waiting.splice(0)) waiter();
    });
  }
}

/**
 * Paces the reads of one key; the store does so for all others. Only loading a value tells its size.
 * @returns false if the value has been dropped. `readAgain` is then called once there is room, or the caller
 *   or the member has gone.
 */
export function admitValue(
  { member, scans, throttle, call }: ReadContext,
  { rangeEnd }: RangeOperation,
  { records: [record] }: RangeResult,
  readAgain: () => void,
): boolean {
  if (throttle === undefined || rangeEnd.length > 0 || record === undefined) return true;
  if (record.encoded.length < LARGE_VALUE_BYTES) return true;
  if (throttle.allowedBytes() > 0) {
    throttle.spend(record.encoded.length);
    return true;
  }
  record.release?.();
  const retry = (): void =>
    scans.run(() => {
      if (throttle.allowedBytes() > 0 || call.cancelled || member.ended) readAgain();
      else throttle.wait(retry);
    });
  throttle.wait(retry);
  return false;
}

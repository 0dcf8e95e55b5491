/**
 * Slows large reads down while the transport holds too many unread responses.
 *
 * The transport checks its queues when a request arrives. But a burst is admitted before any of it is
 * answered, and the store is faster than the network.
 *
 * The unread responses may be those of other clients. So reads go on slowly, in turns, and a backlog that
 * stays is tolerated after a while, with some room on top for clients that do read. If the member has memory
 * to spare, the tolerance slowly follows a backlog that grows further.
 */
import { defaultLimits } from '@quorate/grpc-server';
import type { RangeResult, ReadThrottle } from '@quorate/mvcc';
import { WorkQueue } from '@quorate/runtime';
import type { RangeOperation } from '../../apply/operations.ts';
import type { Env } from '../../env.ts';
import type { ReadContext } from '../read-context.ts';

const PERIOD_MS = 10;
/** About 25 MB a second. */
const BYTES_PER_PERIOD = 256 * 1024;
const PERIODS_TO_TOLERATE = 10;
const HEADROOM_BYTES = 16 * 1024 * 1024;
/** A smaller value never waits. */
const LARGE_VALUE_BYTES = 64 * 1024;

type Clock = Pick<Env, 'setTimer' | 'monotonicMs' | 'afterPoll'>;

export class ResponseThrottle implements ReadThrottle {
  readonly #clock: Clock;
  readonly #excessBytes: () => number;
  /** The excess for which the member has memory. */
  readonly #spareBytes: number;
  readonly #wakeUps: WorkQueue;
  readonly #waiting: (() => void)[] = [];
  /** Those that had their turn in this period, and come last in the next. */
  readonly #served: (() => void)[] = [];
  #isServing = false;
  /** Negative after a large record. */
  #creditBytes = 0;
  #toleratedBytes = 0;
  /** The periods in which reads have waited since the excess began. */
  #periods = 0;
  /** When the last of them began. */
  #periodMs = 0;

  /**
   * @param excessBytes see `GrpcServer.excessResponseBytes`
   * @param maxCallBytes see `MemberLimits`. Half of it is the responses' share of the memory.
   */
  constructor(clock: Clock, excessBytes: () => number, maxCallBytes: number) {
    const { serverQueueBytes } = defaultLimits;
    this.#spareBytes = Math.min(Math.max(0, maxCallBytes / 2 - serverQueueBytes), serverQueueBytes);
    this.#clock = clock;
    this.#excessBytes = excessBytes;
    this.#wakeUps = new WorkQueue(clock, 'reads');
  }

  allowedBytes(): number {
    return this.#isCongested() ? this.#creditBytes : Number.POSITIVE_INFINITY;
  }

  spend(bytes: number): void {
    if (this.#isCongested()) this.#creditBytes -= bytes;
  }

  wait(retry: () => void): void {
    if (this.#waiting.length + this.#served.length === 0)
      this.#clock.setTimer(PERIOD_MS, () => this.#beginPeriod());
    (this.#isServing ? this.#served : this.#waiting).push(retry);
  }

  /** Also lowers the tolerance as the backlog drains. */
  #isCongested(): boolean {
    const excessBytes = this.#excessBytes();
    if (excessBytes === 0) this.#toleratedBytes = this.#periods = 0;
    else this.#toleratedBytes = Math.min(this.#toleratedBytes, excessBytes + HEADROOM_BYTES);
    return excessBytes > this.#toleratedBytes;
  }

  #raiseTolerance(): void {
    const nowMs = this.#clock.monotonicMs();
    // Only once, or a crowd that fills whatever room there is would raise it without end.
    if (++this.#periods === PERIODS_TO_TOLERATE) this.#toleratedBytes = this.#excessBytes() + HEADROOM_BYTES;
    else if (this.#periods > PERIODS_TO_TOLERATE && this.#toleratedBytes < this.#spareBytes) {
      const gainedBytes = (BYTES_PER_PERIOD * (nowMs - this.#periodMs)) / PERIOD_MS;
      this.#toleratedBytes = Math.min(this.#toleratedBytes + gainedBytes, this.#spareBytes);
    }
    this.#periodMs = nowMs;
  }

  #beginPeriod(): void {
    this.#creditBytes = Math.min(this.#creditBytes, 0) + BYTES_PER_PERIOD;
    this.#raiseTolerance();
    // All of them, so that those whose callers have gone end.
    for (const retry of [...this.#waiting.splice(0), ...this.#served.splice(0)]) {
      this.#wakeUps.admit(() => {
        this.#isServing = this.allowedBytes() > 0;
        retry();
        this.#isServing = false;
      });
    }
  }
}

/**
 * Paces the reads of one key; the store does so for all others. Only loading a value tells its size.
 * @returns false if the value has been dropped. `readAgain` is then called once there is room, or the caller
 *   or the member has gone.
 */
export function admitValue(
  { member, throttle, call }: ReadContext,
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
  const retry = (): void => {
    if (throttle.allowedBytes() > 0 || call.cancelled || member.ended) readAgain();
    else throttle.wait(retry);
  };
  throttle.wait(retry);
  return false;
}

/**
 * Spreads the starts of costly reads over turns of the event loop.
 *
 * A long read yields by itself. But a thousand short ones that are confirmed together, as when clients list
 * again after an election, would hold the heartbeats back and cause the next election.
 */

import { type ReadThrottle, Slicer, type TurnClock } from '@quorate/mvcc';
import { type Cancellable, DomainError } from '../errors.ts';
import type { ServedMember } from '../member/views.ts';

/** After this much time in reads, the sockets and timers get a turn. */
const BUDGET_MS = 8;
/** How long a large response is worked on before other requests get a turn. */
const SLICE_MS = 2;

export class ScanQueue {
  readonly #clock: TurnClock;
  readonly #waiting: (() => void)[] = [];
  /** Since the last yield. It adds up over short turns, which spares each of them a callback. */
  #spentMs = 0;
  /** When the running read began; null between reads. */
  #startedMs: number | null = null;

  constructor(clock: TurnClock) {
    this.#clock = clock;
  }

  /** Runs `read` now, or in order of arrival once there is time. A read may call this for its next part. */
  run(read: () => void): void {
    const startedMs = this.#startedMs;
    const runningMs = startedMs === null ? 0 : this.#clock.monotonicMs() - startedMs;
    if (this.#spentMs + runningMs >= BUDGET_MS) this.#waiting.push(read);
    else if (startedMs === null) this.#measure(read);
    else read();
  }

  #measure(read: () => void): void {
    const startedMs = this.#clock.monotonicMs();
    this.#startedMs = startedMs;
    try {
      read();
    } finally {
      this.#startedMs = null;
      this.#spentMs += this.#clock.monotonicMs() - startedMs;
      if (this.#spentMs >= BUDGET_MS) this.#clock.afterPoll(() => this.#resume());
    }
  }

  #resume(): void {
    this.#spentMs = 0;
    while (this.#waiting.length > 0 && this.#spentMs < BUDGET_MS) this.#measure(this.#waiting.shift()!);
  }
}

/** @param sharedBytes see `SlicerOptions` */
export function createSlicer(clock: TurnClock, sharedBytes = Number.POSITIVE_INFINITY): Slicer {
  return new Slicer({
    monotonicMs: () => clock.monotonicMs(),
    afterPoll: (callback) => clock.afterPoll(callback),
    background: clock.background,
    sliceMs: SLICE_MS,
    sharedBytes,
  });
}

export interface ReadContext {
  readonly member: Pick<ServedMember, 'store' | 'ended' | 'limits'>;
  readonly scans: ScanQueue;
  readonly throttle?: ReadThrottle;
  readonly call: Cancellable;
}

type Fail = (error: Error, result: null) => void;

/** Runs `read` when it is its turn, `unlessGone` by then. */
export function whenAdmitted(context: ReadContext, fail: Fail, read: () => void): void {
  context.scans.run(() => unlessGone(context, fail, read));
}

/** Runs `read`, unless the caller has gone or the member has ended. */
export function unlessGone({ member, call }: ReadContext, fail: Fail, read: () => void): void {
  if (call.cancelled) fail(new DomainError('REQUEST_CANCELED'), null);
  else if (member.ended) fail(new DomainError('SERVER_STOPPED'), null);
  else read();
}

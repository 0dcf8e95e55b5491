/** Tells whether a connection thread has so much to do that another one is worth its memory. */
import type { EventLoopUtilization } from 'node:perf_hooks';

/** Connections cannot move. So this many count as load even while they are quiet, as watchers mostly are. */
export const CROWD = 128;
const BUSY_SHARE = 0.5;
/** A shorter burst is over before a new thread has loaded. */
const MIN_PERIOD_MS = 1_000;

/** Milliseconds since the event loop started. */
export type LoopTimes = Pick<EventLoopUtilization, 'active' | 'idle'>;

export class ThreadLoad {
  #periodStart: LoopTimes = { active: 0, idle: 0 };
  #wasBusy = false;

  /** Busy time is averaged between calls that are at least a second apart, so that no timer is needed. */
  isHigh(connections: number, times: LoopTimes): boolean {
    const activeMs = times.active - this.#periodStart.active;
    const periodMs = activeMs + times.idle - this.#periodStart.idle;
    if (periodMs >= MIN_PERIOD_MS) {
      this.#wasBusy = activeMs >= BUSY_SHARE * periodMs;
      this.#periodStart = times;
    }
    return this.#wasBusy || connections >= CROWD;
  }
}

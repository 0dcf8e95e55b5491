/**
 * The one source of time for leases, sessions, locks and the recipes on them, so that a test can drive it.
 */

export interface Timer {
  cancel(): void;
}

export interface Clock {
  /** Epoch time, which may jump. Only schedules use it. */
  wallMs(): number;
  monotonicMs(): number;
  /** @param isBackground whether the program may end although the timer is set */
  setTimer(delayMs: number, callback: () => void, isBackground?: boolean): Timer;
}

/** A longer delay would overflow, and the timer would fire at once. */
const MAX_DELAY_MS = 2 ** 31 - 1;

export const systemClock: Clock = {
  wallMs: () => Date.now(),
  monotonicMs: () => performance.now(),
  setTimer(delayMs, callback, isBackground = false) {
    const timer = setTimeout(callback, Math.min(Math.max(delayMs, 0), MAX_DELAY_MS));
    // In a browser, a timer is a number.
    if (isBackground) timer.unref?.();
    return { cancel: () => clearTimeout(timer) };
  },
};

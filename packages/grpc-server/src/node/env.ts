/** Node's clock and timers for the transport. */
// The global of this name is a getter, which costs as much as reading the clock.
import { performance } from 'node:perf_hooks';
import type { TransportEnv } from '../options.ts';

export const nodeEnv: TransportEnv = {
  monotonicMs: () => performance.now(),
  setTimer(delayMs, callback) {
    const timer = setTimeout(callback, Math.ceil(delayMs));
    // Housekeeping timers must not keep the process alive.
    timer.unref();
    return { cancel: () => clearTimeout(timer) };
  },
  afterPoll: (callback) => {
    setImmediate(callback);
  },
};

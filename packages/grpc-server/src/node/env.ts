/** Node's clock and timers for the transport. */
// The global of this name is a getter, which costs as much as reading the clock.
import { performance } from 'node:perf_hooks';
import type { TransportEnv } from '../options.ts';
import { setLongTimer } from './timer.ts';

export const nodeEnv: TransportEnv = {
  monotonicMs: () => performance.now(),
  // Housekeeping timers must not keep the process alive.
  setTimer: (delayMs, callback) => setLongTimer(Math.ceil(delayMs), callback, false),
  afterPoll: (callback) => {
    setImmediate(callback);
  },
};

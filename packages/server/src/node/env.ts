/** The real `Env`: Node's clocks, timers and randomness. */
import { randomBytes } from 'node:crypto';
// The global of this name is a getter, which costs as much as reading the clock.
import { performance } from 'node:perf_hooks';
import { setLongTimer } from '@quorate/grpc-server';
import type { Env, Logger } from '../env.ts';

export function nodeEnv(log: Logger): Env {
  return {
    log,
    monotonicMs: () => performance.now(),
    wallMs: () => Date.now(),
    setTimer: (delayMs, callback) => setLongTimer(Math.max(0, delayMs), callback, true),
    // The check phase comes right after the poll phase, in which sockets are read.
    afterPoll: (callback) => void setImmediate(callback),
    randomInt: (bound) => Math.floor(Math.random() * bound),
    randomBytes: (length) => randomBytes(length),
  };
}

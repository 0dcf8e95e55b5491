import { randomInt } from 'node:crypto';
import type { Env } from '../env.ts';

export const nodeEnv: Env = {
  monotonicMs: () => performance.now(),
  repeat(intervalMs: number, callback: () => void): () => void {
    const timer = setInterval(callback, intervalMs);
    return () => clearInterval(timer);
  },
  defer: (callback: () => void) => void setImmediate(callback),
  random: (bound: number) => randomInt(bound),
};

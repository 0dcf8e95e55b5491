/** Time and randomness, which a simulation can replace. The real ones are in `node/env.ts`. */
export interface Env {
  monotonicMs(): number;
  /** Calls `callback` at this interval, until the returned function is called. */
  repeat(intervalMs: number, callback: () => void): () => void;
  /** Calls `callback` once, after pending I/O events. */
  defer(callback: () => void): void;
  /** A uniform integer in `[0, bound)`. */
  random(bound: number): number;
}

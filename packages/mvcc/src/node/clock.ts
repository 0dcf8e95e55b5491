/** The real clock, for a worker: `StoreOptions.monotonicMs` cannot be passed to another thread. */
export function monotonicMs(): number {
  return performance.now();
}

/**
 * Group prefetching (Chen et al., "Improving Hash Join Performance through Prefetching", 2004).
 *
 * Finding a head takes four cache misses, each of which needs the result of the one before. A short loop that
 * does one of those steps for many keys lets the processor wait for all of their misses at once. JavaScript
 * has no prefetch instruction, so the loops use ordinary loads.
 */

/** Enough to keep the processor's miss queue full, and few enough for its first-level cache. */
export const GROUP_SIZE = 32;

const sink = new Int32Array(1);

/** Keeps the compiler from removing the loads that went into `value`. */
export function consume(value: number): void {
  sink[0] = value;
}

const CACHE_LINE_BYTES = 64;

/**
 * Loads `bytes[start, end)` into the processor's cache, for slower work that would miss one line at a time.
 */
export function prefetchBytes(bytes: Uint8Array, start: number, end: number): void {
  let loaded = 0;
  for (let at = end - 1; at >= start; at -= CACHE_LINE_BYTES) loaded ^= bytes[at]!;
  consume(loaded);
}

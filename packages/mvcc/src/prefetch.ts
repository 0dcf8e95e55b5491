const CACHE_LINE_BYTES = 64;

/** A store into it keeps the compiler from removing the loads. */
const sink = new Int32Array(1);

/**
 * Loads `bytes[start, end)` into the processor's cache, for slower work that would miss one line at a time.
 * JavaScript has no prefetch instruction, but the processor waits for all misses of a short loop at once.
 */
export function prefetchBytes(bytes: Uint8Array, start: number, end: number): void {
  let loaded = 0;
  for (let at = end - 1; at >= start; at -= CACHE_LINE_BYTES) loaded ^= bytes[at]!;
  sink[0] = loaded;
}

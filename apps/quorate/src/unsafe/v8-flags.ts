/**
 * Changes V8's flags while the process runs, which Node allows without promising an effect. V8 reads each of
 * these flags afresh whenever it needs it (docs/decisions/0015-memory.md).
 *
 * Gain: Without `compactHeap`, an idle member holds 41 MiB instead of 34. Without `optimizeSooner`, a fresh
 * cluster writes a tenth less. The other functions are the only way in which `--memory-limit` bounds garbage.
 * They also spare full collections: puts and gets of 16 kB cause 8, but 13 without `setHeapGrowth` and 18
 * without `scavenge`.
 *
 * Fallback: V8 prints a warning for a flag that it does not know, and goes on with its own policy.
 *
 * Test: `test/v8-flags.slow.test.ts` fails if a flag has lost its effect, and
 * `test/young-buffers.slow.test.ts` does so for `scavenge`.
 */
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** V8 starts a collection when the memory outside its heap has grown by 64 MiB. */
const PRESSURE_BYTES = 65 * 1024 * 1024;

/** Withdraws the command line's size of semi-spaces, which would override the `resourceLimits` of workers. */
export function letWorkersSizeTheirHeaps(): void {
  setFlagsFromString('--max-semi-space-size=0');
}

/**
 * Has Maglev, V8's quick compiler, take functions after a quarter of the usual calls. A write passes through
 * more than a thousand of them, and those that run once for a batch would stay slow for minutes.
 */
export function optimizeSooner(): void {
  setFlagsFromString('--invocation-count-for-maglev=100');
  setFlagsFromString('--minimum-invocations-after-ic-update=100');
}

/** Sets how far a heap may grow beyond its live objects, from the next full collection on. */
export function setHeapGrowth(percent: number): void {
  setFlagsFromString(`--heap-growing-percent=${percent}`);
}

/** Starts an incremental collection that also shrinks the heap. `gc()` would block for 50 ms or more. */
export function compactHeap(): void {
  setFlagsFromString('--optimize-for-size');
  try {
    // A buffer that is never touched costs only address space.
    Buffer.allocUnsafeSlow(PRESSURE_BYTES).buffer.transfer(0);
  } catch {
    // Without address space to spare, the garbage waits for a regular collection.
  }
  setFlagsFromString('--no-optimize-for-size');
}

let gc: NodeJS.GCFunction | undefined;

/** Collects the young generation of this thread. */
export function scavenge(): void {
  if (gc === undefined) {
    // Only a new context gets the function. If another thread clears the flag first, the next call gets it.
    setFlagsFromString('--expose-gc');
    gc = runInNewContext('globalThis.gc');
    setFlagsFromString('--no-expose-gc');
  }
  gc?.({ type: 'minor' });
}

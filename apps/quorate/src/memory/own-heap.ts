/** The heap and the load of the calling thread. */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { YoungBuffers } from './young-buffers.ts';

const TICK_MS = 1_000;
const SLAB_BYTES = 16 * 1024;
/** V8 starts a collection when the memory outside its heap has grown by 64 MiB. */
const PRESSURE_BYTES = 65 * 1024 * 1024;

/** Calls `tick` once a second, with the share of that time in which the event loop worked. */
export function tickWithUtilization(tick: (utilization: number) => void): void {
  let last = performance.eventLoopUtilization();
  setInterval(() => {
    tick(performance.eventLoopUtilization(last).utilization);
    last = performance.eventLoopUtilization();
  }, TICK_MS).unref();
}

/** Size of the heap's pages and of the buffers outside it. */
export function heapFootprintBytes(): number {
  const statistics = getHeapStatistics();
  return statistics.total_physical_size + statistics.external_memory;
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

/**
 * Small buffers are cut from a slab. Node's slabs of 64 KiB last for 1,500 answers, so many outlive two
 * scavenges, after which only a full collection frees them.
 */
export function useSmallSlabs(): void {
  Buffer.poolSize = SLAB_BYTES;
}

/** Scavenges whenever there are about `limitBytes()` of new buffers. It does not keep the thread alive. */
export function limitYoungBuffers(limitBytes: () => number): void {
  const buffers = new YoungBuffers({ bufferBytes: () => getHeapStatistics().external_memory, scavenge });
  const check = (): void => void setTimeout(check, buffers.check(limitBytes())).unref();
  check();
}

let gc: NodeJS.GCFunction | undefined;

function scavenge(): void {
  if (gc === undefined) {
    // Only a new context gets the function. If another thread clears the flag first, the next call gets it.
    setFlagsFromString('--expose-gc');
    gc = runInNewContext('globalThis.gc');
    setFlagsFromString('--no-expose-gc');
  }
  gc?.({ type: 'minor' });
}

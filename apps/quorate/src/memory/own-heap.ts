/** The heap and the load of the calling thread. */
import { getHeapStatistics } from 'node:v8';
import { scavenge } from '../unsafe/v8-flags.ts';
import { YoungBuffers } from './young-buffers.ts';

const TICK_MS = 1_000;
const SLAB_BYTES = 16 * 1024;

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

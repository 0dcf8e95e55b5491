/** Connects the governor to V8 and malloc. Their settings are process-wide, so only the executable does. */

import { constants, type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
import type { Server } from '@quorate/server';
import { glibcAllocator } from './allocator.ts';
import { type Heap, MemoryGovernor } from './governor.ts';
import type { YoungGrowth } from './young-growth.ts';

const TICK_MS = 1_000;
/** V8 starts a collection when the memory outside its heap has grown by 64 MiB. */
const PRESSURE_BYTES = 65 * 1024 * 1024;

type GcEntry = PerformanceEntry & { readonly detail: { readonly kind: number } };

const v8Heap: Omit<Heap, 'setYoungGrowth'> = {
  usedBytes: () => getHeapStatistics().used_heap_size,
  footprintBytes() {
    const statistics = getHeapStatistics();
    return statistics.total_physical_size + statistics.external_memory;
  },
  setGrowth: (percent) => setFlagsFromString(`--heap-growing-percent=${percent}`),
  youngBytes: () =>
    getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')?.space_size ?? 0,
  compact() {
    // `gc()` would block for 50 ms or more. A buffer that is never touched costs only address space.
    setFlagsFromString('--optimize-for-size');
    try {
      Buffer.allocUnsafeSlow(PRESSURE_BYTES).buffer.transfer(0);
    } catch {
      // Without address space to spare, the garbage waits for a regular collection.
    }
    setFlagsFromString('--no-optimize-for-size');
  },
};

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** Runs until the process ends, without keeping it alive. */
export function governProcess(
  maxHeadroomBytes: number,
  youngGrowth: YoungGrowth,
  { store, activity }: Server['member'],
): void {
  const governor = new MemoryGovernor({
    heap: { ...v8Heap, setYoungGrowth: (isAllowed) => youngGrowth.set(isAllowed) },
    allocator: glibcAllocator(),
    maxHeadroomBytes,
    dropCaches: () => store.releaseMemory(),
    putBytes: () => activity.putBytes,
  });
  new PerformanceObserver((list) => {
    for (const { detail, startTime, duration } of list.getEntries() as GcEntry[]) {
      if (detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR) governor.collected(startTime, cpuMs());
      else if (detail.kind === constants.NODE_PERFORMANCE_GC_MINOR) governor.scavenged(duration);
    }
  }).observe({ type: 'gc' });

  let last = performance.eventLoopUtilization();
  setInterval(() => {
    governor.tick(performance.now(), performance.eventLoopUtilization(last).utilization);
    last = performance.eventLoopUtilization();
  }, TICK_MS).unref();
}

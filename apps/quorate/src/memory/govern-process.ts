/** Connects the governor to V8 and malloc. Their settings are process-wide, so only the executable does. */

import { constants, type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks';
import { getHeapStatistics } from 'node:v8';
import { mappedBytes, type Server } from '@quorate/server';
import { compactHeap, setHeapGrowth } from '../unsafe/v8-flags.ts';
import { glibcAllocator } from './allocator.ts';
import { type Heap, MemoryGovernor } from './governor.ts';
import { heapFootprintBytes, limitYoungBuffers, tickWithUtilization, useSmallSlabs } from './own-heap.ts';
import type { ThreadHeaps } from './thread-heaps.ts';

type GcEntry = PerformanceEntry & { readonly detail: { readonly kind: number } };

function v8Heap(threads: ThreadHeaps, server: Server): Heap {
  return {
    usedBytes: () => getHeapStatistics().used_heap_size,
    footprintBytes: () =>
      heapFootprintBytes() - mappedBytes() + threads.footprintBytes + server.sharedMemoryBytes,
    setGrowth: setHeapGrowth,
    setYoungBuffers: (bytes) => threads.setYoungBuffers(bytes),
    compact() {
      compactHeap();
      threads.compact();
    },
  };
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}

/** Runs until the process ends, without keeping it alive. */
export function governProcess(maxHeadroomBytes: number, threads: ThreadHeaps, server: Server): void {
  const governor = new MemoryGovernor({
    heap: v8Heap(threads, server),
    allocator: glibcAllocator(),
    maxHeadroomBytes,
    dropCaches: () => server.releaseMemory(),
    putBytes: () => server.member.activity.putBytes,
  });
  new PerformanceObserver((list) => {
    for (const { detail, startTime, duration } of list.getEntries() as GcEntry[]) {
      if (detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR)
        governor.collected(startTime, cpuMs(), duration);
    }
  }).observe({ type: 'gc' });

  useSmallSlabs();
  limitYoungBuffers(() => threads.youngBufferBytes);

  let threadBytes = 0;
  tickWithUtilization((utilization) => {
    if (threads.footprintBytes < threadBytes) governor.freed();
    threadBytes = threads.footprintBytes;
    governor.tick(performance.now(), utilization, threads.utilization);
  });
}

/** Connects the governor to V8 and malloc. Their settings are process-wide, so only the executable does. */

import { constants, type PerformanceEntry, PerformanceObserver } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from 'node:v8';
import { mappedBytes, type Server } from '@quorate/server';
import { glibcAllocator } from './allocator.ts';
import { type Heap, MemoryGovernor } from './governor.ts';
import {
  compactHeap,
  heapFootprintBytes,
  limitYoungBuffers,
  tickWithUtilization,
  useSmallSlabs,
} from './own-heap.ts';
import type { ThreadHeaps } from './thread-heaps.ts';
import type { YoungGrowth } from './young-growth.ts';

type GcEntry = PerformanceEntry & { readonly detail: { readonly kind: number } };

function v8Heap(youngGrowth: YoungGrowth, threads: ThreadHeaps, server: Server): Heap {
  return {
    usedBytes: () => getHeapStatistics().used_heap_size,
    footprintBytes: () =>
      heapFootprintBytes() - mappedBytes() + threads.footprintBytes + server.sharedMemoryBytes,
    setGrowth: (percent) => setFlagsFromString(`--heap-growing-percent=${percent}`),
    youngBytes: () =>
      getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')?.space_size ?? 0,
    setYoungGrowth: (isAllowed) => youngGrowth.set(isAllowed),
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
export function governProcess(
  maxHeadroomBytes: number,
  youngGrowth: YoungGrowth,
  threads: ThreadHeaps,
  server: Server,
): void {
  const governor = new MemoryGovernor({
    heap: v8Heap(youngGrowth, threads, server),
    allocator: glibcAllocator(),
    maxHeadroomBytes,
    dropCaches: () => server.releaseMemory(),
    putBytes: () => server.member.activity.putBytes,
  });
  new PerformanceObserver((list) => {
    for (const { detail, startTime, duration } of list.getEntries() as GcEntry[]) {
      if (detail.kind === constants.NODE_PERFORMANCE_GC_MAJOR) governor.collected(startTime, cpuMs());
      else if (detail.kind === constants.NODE_PERFORMANCE_GC_MINOR) governor.scavenged(duration);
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

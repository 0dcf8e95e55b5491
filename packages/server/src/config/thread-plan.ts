/** Decides how many connection threads a server gets. */
import { availableParallelism } from 'node:os';

export interface ThreadPlan {
  readonly count: number;
  /** Further ones start only once all others have a high load. */
  readonly baseCount: number;
  /** Threads start as connections arrive, and one connection stays on the main thread. */
  readonly isOnDemand: boolean;
}

export interface Machine {
  /** Usable by this process, within its affinity mask and its cgroup's quota. */
  readonly cores: number;
  /** Infinity if there is none. */
  readonly memoryLimitBytes: number;
}

/** One for the main thread; one for the disk threads and the garbage collector. */
const RESERVED_CORES = 2;
/** A single connection thread would only take the main thread's place as the limit. */
const MIN_AUTOMATIC_THREADS = 2;
/** Two threads can keep the main thread busy with writes. More serve only reads and TLS, and cost memory. */
const MAX_AUTOMATIC_THREADS = 4;
/** A busy thread takes about an eighth of this. */
const MEMORY_LIMIT_BYTES_PER_THREAD = 256_000_000;

/** @param setting of --transport-threads. @returns null for no threads */
export function planThreads(setting: number | 'auto', machine: Machine): ThreadPlan | null {
  const { cores, memoryLimitBytes } = machine;
  if (setting === 'auto') {
    const affordable = Math.floor(memoryLimitBytes / MEMORY_LIMIT_BYTES_PER_THREAD);
    const count = Math.min(cores - RESERVED_CORES, affordable, MAX_AUTOMATIC_THREADS);
    if (count < MIN_AUTOMATIC_THREADS) return null;
    return { count, baseCount: MIN_AUTOMATIC_THREADS, isOnDemand: true };
  }
  return setting > 0 ? { count: setting, baseCount: setting, isOnDemand: false } : null;
}

export function thisMachine(memoryLimitBytes: number): Machine {
  return { cores: availableParallelism(), memoryLimitBytes };
}

/**
 * Trades memory against CPU time as the load changes (docs/decisions/0015-memory.md).
 *
 * The *headroom* is how much garbage may pile up between two full collections. It follows the rate at which
 * garbage is made, so that collecting takes a small, constant share of CPU time. While the headroom is small,
 * freed memory goes back to the system every tick. Once the member is idle, caches and garbage go too.
 *
 * The young generation is collected when new buffers take half of the headroom, which is far cheaper than
 * using that up.
 */
import type { Allocator } from './allocator.ts';

const MIB = 1024 * 1024;
const MIN_HEADROOM_BYTES = 12 * MIB;
const MAX_HEADROOM_BYTES = 96 * MIB;
/**
 * With marking and sweeping, a full collection costs four to five of its pauses. This spacing makes it 3 %.
 */
const PAUSES_BETWEEN_COLLECTIONS = 150;
/** Above this rate of garbage, faulting returned pages back in would cost several percent of a core. */
const CHURN_BYTES_PER_MS = 64 * 1024;
/** A value is allocated for its log entry and for the memtable. */
const COPIES_PER_PUT = 2;
/** Large responses are relayed to connection threads in buffers that are freed and allocated in turn. */
const RETAINED_BYTES = { calm: 1 * MIB, relaying: 4 * MIB, churning: 32 * MIB };

/**
 * New buffers between two scavenges. With too few, those in flight survive into the old generation. Large
 * puts ran 3 % slower at 32 MiB, so they get V8's own limit unless memory is short.
 */
const YOUNG_BUFFER_BYTES = { min: 8 * MIB, max: 32 * MIB, maxForPuts: 64 * MIB };

/** A member is idle or busy by the share of the time that it has spent working. */
const IDLE_BELOW = 0.05;
const BUSY_ABOVE = 0.1;
const IDLE_TICKS = 3;
/** Another compaction is worth its time once the heaps have grown by this much. */
const MIN_GAIN_BYTES = 8 * MIB;

export interface Heap {
  /** Size of the objects on the heap. */
  usedBytes(): number;
  /** Size of the pages of all threads' heaps, and of the buffers outside them. */
  footprintBytes(): number;
  /** Sets the headroom, in percent of the live heap. It takes effect at the next full collection. */
  setGrowth(percent: number): void;
  /** Sets how many bytes of new buffers start a scavenge, in every thread. */
  setYoungBuffers(bytes: number): void;
  /** Starts incremental collections that also shrink those heaps. */
  compact(): void;
}

export interface GovernorOptions {
  readonly heap: Heap;
  readonly allocator: Allocator | null;
  readonly maxHeadroomBytes: number;
  readonly dropCaches: () => void;
  /** Total size of the keys and values that were put. */
  readonly putBytes: () => number;
}

export class MemoryGovernor {
  readonly #options: GovernorOptions;
  #headroomBytes = MIN_HEADROOM_BYTES;
  #nextHeadroomBytes = MIN_HEADROOM_BYTES;
  #collectedMs = Number.NEGATIVE_INFINITY;
  #collectedCpuMs = 0;
  #churnsUntilMs = 0;
  #putBytes: number;
  #putGarbageBytesPerMs = 0;
  #youngBufferBytes = 0;
  #tickedMs = 0;
  #mayHaveFreed = false;
  #idleTicks = 0;
  #wasBusy = true;
  /** The smallest footprint since the last compaction. */
  #restingBytes = 0;

  constructor(options: GovernorOptions) {
    this.#options = options;
    this.#putBytes = options.putBytes();
    options.allocator?.retain(RETAINED_BYTES.calm);
    // V8 keeps its generous initial limit until the first full collection.
    this.#compact();
  }

  /**
   * Reports a full collection.
   * @param cpuMs the CPU time of the process so far
   * @param pauseMs how long it stopped the thread, which depends on the live heap and on the machine
   */
  collected(nowMs: number, cpuMs: number, pauseMs: number): void {
    // V8 also collects because a process is idle, long before the headroom is used up.
    const workedMs = Math.max(1, cpuMs - this.#collectedCpuMs);
    const isBusy = workedMs > BUSY_ABOVE * (nowMs - this.#collectedMs) && this.#idleTicks !== IDLE_TICKS;
    const garbageBytes = isBusy ? this.#headroomBytes : 0;
    const bytesPerMs = garbageBytes / workedMs;
    this.#collectedMs = nowMs;
    this.#collectedCpuMs = cpuMs;
    this.#noteFootprint();
    this.#mayHaveFreed = true;
    this.#headroomBytes = this.#nextHeadroomBytes;
    this.#planHeadroom(
      Math.max(bytesPerMs, this.#putGarbageBytesPerMs) * pauseMs * PAUSES_BETWEEN_COLLECTIONS,
    );
    if (bytesPerMs >= CHURN_BYTES_PER_MS) this.#churn(nowMs);
  }

  /** Reports that another thread has freed memory. */
  freed(): void {
    this.#mayHaveFreed = true;
  }

  #churn(nowMs: number): void {
    this.#churnsUntilMs = nowMs + (2 * this.#nextHeadroomBytes) / CHURN_BYTES_PER_MS;
    this.#options.allocator?.retain(RETAINED_BYTES.churning);
  }

  /**
   * @param mainUtilization the share of the time since the last tick in which the event loop worked
   * @param threadUtilization the same of the busiest connection thread
   */
  tick(nowMs: number, mainUtilization: number, threadUtilization = 0): void {
    const utilization = Math.max(mainUtilization, threadUtilization);
    this.#notePuts(nowMs);
    this.#tickedMs = nowMs;
    this.#planYoungBuffers();
    if (this.#mayHaveFreed) this.#noteFootprint();
    this.#idleTicks = utilization < IDLE_BELOW ? this.#idleTicks + 1 : 0;
    if (utilization > BUSY_ABOVE) this.#wasBusy = true;
    if (this.#wasBusy && this.#idleTicks === IDLE_TICKS) this.#rest();
    if (this.#idleTicks <= IDLE_TICKS) this.#mayHaveFreed = true;
    if (nowMs < this.#churnsUntilMs) {
      // Each thread's arena stays at its own peak, and a small memory limit has no room for their sum.
      if (this.#options.maxHeadroomBytes < MAX_HEADROOM_BYTES) this.#options.allocator?.trim();
      return;
    }
    if (!this.#mayHaveFreed) return;
    this.#mayHaveFreed = false;
    this.#options.allocator?.retain(RETAINED_BYTES[threadUtilization > BUSY_ABOVE ? 'relaying' : 'calm']);
    this.#options.allocator?.trim();
  }

  /** Large values die young, so full collections do not tell of them. They need room until a scavenge. */
  #notePuts(nowMs: number): void {
    const putBytes = this.#options.putBytes();
    const bytesPerMs = (COPIES_PER_PUT * (putBytes - this.#putBytes)) / (nowMs - this.#tickedMs);
    this.#putBytes = putBytes;
    this.#putGarbageBytesPerMs = bytesPerMs >= CHURN_BYTES_PER_MS ? bytesPerMs : 0;
    if (this.#putGarbageBytesPerMs > 0) this.#churn(nowMs);
  }

  #planYoungBuffers(): void {
    const { heap, maxHeadroomBytes } = this.#options;
    // The buffers of large puts wait for the disk, so an early scavenge would free few of them.
    const wanted =
      this.#putGarbageBytesPerMs > 0
        ? Math.min(maxHeadroomBytes / 2, YOUNG_BUFFER_BYTES.maxForPuts)
        : Math.min(this.#headroomBytes / 2, YOUNG_BUFFER_BYTES.max);
    const bytes = Math.max(YOUNG_BUFFER_BYTES.min, wanted);
    if (bytes !== this.#youngBufferBytes) heap.setYoungBuffers(bytes);
    this.#youngBufferBytes = bytes;
  }

  #planHeadroom(wantedBytes: number): void {
    const { heap, maxHeadroomBytes } = this.#options;
    const liveBytes = heap.usedBytes();
    this.#nextHeadroomBytes = Math.max(
      MIN_HEADROOM_BYTES,
      liveBytes / 4,
      Math.min(wantedBytes, MAX_HEADROOM_BYTES, maxHeadroomBytes),
    );
    heap.setGrowth(Math.round((100 * this.#nextHeadroomBytes) / liveBytes));
    this.#planYoungBuffers();
  }

  #rest(): void {
    const { heap, dropCaches } = this.#options;
    this.#wasBusy = false;
    if (heap.footprintBytes() < this.#restingBytes + MIN_GAIN_BYTES) return;
    dropCaches();
    this.#compact();
  }

  #compact(): void {
    this.#planHeadroom(0);
    this.#restingBytes = this.#options.heap.footprintBytes();
    this.#options.heap.compact();
  }

  #noteFootprint(): void {
    this.#restingBytes = Math.min(this.#restingBytes, this.#options.heap.footprintBytes());
  }
}

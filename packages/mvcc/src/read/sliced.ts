/**
 * Runs long work in slices of about `sliceMs`, yielding to the event loop in between. No read transaction is
 * kept across slices: each one reads the newest data, at the revision that the work started with.
 */
import { allowedMs, type TurnClock, WorkQueue } from '@quorate/runtime';
import type { ReadThrottle } from '../types.ts';
import { MemoryShares } from './memory-shares.ts';

export interface SlicedWork<T> {
  /**
   * Works until the clock passes `deadlineMs`, or `heldBytes` reaches `roomBytes`. Returns null if there is
   * more to do.
   */
  step(clockMs: () => number, deadlineMs: number, roomBytes?: number): T | null;
  /** The memory that it keeps between steps, if that grows. */
  readonly heldBytes?: number;
  /** A guess at what that will be in the end. */
  expectedBytes?(): number;
  /** Frees that memory after a failure. */
  discard?(): void;
}

export interface SlicerOptions extends TurnClock {
  readonly sliceMs: number;
  /** See `StoreLimits.concurrentReadBytes`. Default: no limit. */
  readonly sharedBytes?: number;
}

/** A job that holds less never waits for memory. */
export const SMALL_BYTES = 64 << 10;
/** Jobs that will stay below this size have memory of their own, and do not wait behind large ones. */
const MEDIUM_BYTES = 1 << 20;
const MEDIUM_SHARED_BYTES = 32 << 20;

/** Runs jobs round-robin. */
export class Slicer {
  readonly #options: SlicerOptions;
  readonly #waiting: WorkQueue;
  readonly #medium = new MemoryShares(MEDIUM_SHARED_BYTES);
  readonly #large: MemoryShares;

  constructor(options: SlicerOptions) {
    this.#options = options;
    this.#waiting = new WorkQueue(options, 'scans');
    this.#large = new MemoryShares(options.sharedBytes ?? Number.POSITIVE_INFINITY);
  }

  /**
   * @param check called before each slice; throws to cancel the work, as when the store was closed
   * @param done called exactly once, synchronously if one slice is enough
   * @param throttle paces the growth of `heldBytes`
   */
  run<T>(
    begin: () => SlicedWork<T>,
    check: () => void,
    done: (error: Error | null, result: T | null) => void,
    throttle?: ReadThrottle,
  ): void {
    const { sliceMs } = this.#options;
    let work: SlicedWork<T> | null = null;
    /** Null before its first slice. */
    let memory: MemoryShares | null = null;
    const slice = (lengthMs = sliceMs): void => {
      let result: T | null = null;
      try {
        check();
        work ??= begin();
        result = this.#step(work, lengthMs, this.#shareOf(work, memory), throttle);
        if (result === null) memory = this.#account(work, memory);
      } catch (error) {
        if (work !== null) memory?.set(work, 0);
        work?.discard?.();
        done(error as Error, null);
        return;
      }
      if (result === null) this.#resumeLater(work, slice, throttle);
      else {
        memory?.set(work, 0);
        done(null, result);
      }
    };
    slice(this.#waiting.firstSlice * sliceMs);
  }

  #shareOf(work: SlicedWork<unknown>, memory: MemoryShares | null): number {
    const largeBytes = this.#large.shareOf(work);
    if (memory === this.#large) return largeBytes;
    // It may yet turn out large. So while those have no room, it is judged again after each small gain.
    return Math.min(this.#medium.shareOf(work), Math.max(largeBytes, (work.heldBytes ?? 0) + SMALL_BYTES));
  }

  /** Does nothing if the job has no room to grow. */
  #step<T>(work: SlicedWork<T>, lengthMs: number, shareBytes: number, throttle?: ReadThrottle): T | null {
    const { monotonicMs } = this.#options;
    const { heldBytes = 0 } = work;
    const pacedBytes = heldBytes + (throttle?.allowedBytes() ?? Number.POSITIVE_INFINITY);
    const roomBytes = Math.max(SMALL_BYTES, Math.min(pacedBytes, shareBytes));
    if (heldBytes >= roomBytes) return null;
    const result = work.step(monotonicMs, monotonicMs() + allowedMs(this.#options, lengthMs), roomBytes);
    const grownBytes = (work.heldBytes ?? 0) - Math.max(heldBytes, SMALL_BYTES);
    // Overshooting the free part makes no debt, or a steady stream of small reads would starve the others.
    if (grownBytes > 0 && roomBytes > SMALL_BYTES) throttle?.spend(grownBytes);
    return result;
  }

  /** Counts an unfinished job's memory, and returns where. One that has seemed large stays so. */
  #account(work: SlicedWork<unknown>, former: MemoryShares | null): MemoryShares {
    const { heldBytes = 0 } = work;
    const expectedBytes = heldBytes < SMALL_BYTES ? 0 : Math.max(heldBytes, work.expectedBytes?.() ?? 0);
    const memory = former === this.#large || expectedBytes >= MEDIUM_BYTES ? this.#large : this.#medium;
    if (memory !== former) former?.set(work, 0);
    memory.set(work, heldBytes);
    return memory;
  }

  #resumeLater({ heldBytes = 0 }: SlicedWork<unknown>, slice: () => void, throttle?: ReadThrottle): void {
    if (throttle !== undefined && heldBytes >= SMALL_BYTES && throttle.allowedBytes() <= 0)
      throttle.wait(slice);
    else this.#waiting.add(slice);
  }
}

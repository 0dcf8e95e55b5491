/**
 * Runs long work in slices of about `sliceMs`, yielding to the event loop in between. No read transaction is
 * kept across slices: each one reads the newest data, at the revision that the work started with.
 */
import type { ReadThrottle } from '../types.ts';
import { MemoryShares } from './memory-shares.ts';
import { RoundRobin } from './round-robin.ts';

export interface SlicedWork<T> {
  /**
   * Works until the clock passes `deadlineMs`, or `heldBytes` reaches `roomBytes`. Returns null if there is
   * more to do.
   */
  step(clockMs: () => number, deadlineMs: number, roomBytes?: number): T | null;
  /** The memory that it keeps between steps, if that grows. */
  readonly heldBytes?: number;
  /** Paces that growth. */
  readonly throttle?: ReadThrottle | undefined;
  /** Frees that memory after a failure. */
  discard?(): void;
}

export interface SlicerOptions {
  readonly monotonicMs: () => number;
  readonly afterPoll: (callback: () => void) => void;
  readonly sliceMs: number;
  /** See `StoreLimits.concurrentReadBytes`. Default: no limit. */
  readonly sharedBytes?: number;
}

/** However many jobs there are, heartbeats and small requests get their turn after this many full slices. */
const SLICES_PER_TURN = 4;
/** While jobs have to wait, a new one starts with this share of a slice: enough for a small read. */
const CROWDED_SHARE = 0.05;
/** A job that holds less never waits for memory. */
const SMALL_BYTES = 64 << 10;

/** Runs jobs round-robin. */
export class Slicer {
  readonly #options: SlicerOptions;
  readonly #waiting: RoundRobin;
  readonly #memory: MemoryShares;

  constructor(options: SlicerOptions) {
    this.#options = options;
    this.#waiting = new RoundRobin(options, SLICES_PER_TURN * options.sliceMs);
    this.#memory = new MemoryShares(options.sharedBytes ?? Number.POSITIVE_INFINITY);
  }

  /**
   * @param check called before each slice; throws to cancel the work, as when the store was closed
   * @param done called exactly once, synchronously if one slice is enough
   */
  run<T>(
    begin: () => SlicedWork<T>,
    check: () => void,
    done: (error: Error | null, result: T | null) => void,
  ): void {
    const { sliceMs } = this.#options;
    let work: SlicedWork<T> | null = null;
    const slice = (lengthMs = sliceMs): void => {
      let result: T | null = null;
      try {
        check();
        work ??= begin();
        result = this.#step(work, lengthMs);
      } catch (error) {
        if (work !== null) this.#memory.set(work, 0);
        work?.discard?.();
        done(error as Error, null);
        return;
      }
      this.#memory.set(work, result === null ? (work.heldBytes ?? 0) : 0);
      if (result !== null) done(null, result);
      else this.#resumeLater(work, slice);
    };
    slice(this.#waiting.size < SLICES_PER_TURN ? sliceMs : CROWDED_SHARE * sliceMs);
  }

  /** Does nothing if the job has no room to grow. */
  #step<T>(work: SlicedWork<T>, lengthMs: number): T | null {
    const { monotonicMs } = this.#options;
    const { heldBytes = 0, throttle } = work;
    const pacedBytes = heldBytes + (throttle?.allowedBytes() ?? Number.POSITIVE_INFINITY);
    const roomBytes = Math.max(SMALL_BYTES, Math.min(pacedBytes, this.#memory.shareOf(work)));
    if (heldBytes >= roomBytes) return null;
    const result = work.step(monotonicMs, monotonicMs() + lengthMs, roomBytes);
    const grownBytes = (work.heldBytes ?? 0) - Math.max(heldBytes, SMALL_BYTES);
    // Overshooting the free part makes no debt, or a steady stream of small reads would starve the others.
    if (grownBytes > 0 && roomBytes > SMALL_BYTES) throttle?.spend(grownBytes);
    return result;
  }

  #resumeLater({ heldBytes = 0, throttle }: SlicedWork<unknown>, slice: () => void): void {
    // As a new task, so that a lone job gets one slice in a turn.
    const enqueue = (): void =>
      this.#waiting.add(() => {
        slice();
        return false;
      });
    if (throttle !== undefined && heldBytes >= SMALL_BYTES && throttle.allowedBytes() <= 0)
      throttle.wait(enqueue);
    else enqueue();
  }
}

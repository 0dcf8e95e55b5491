/**
 * Runs long work in slices of about `sliceMs`, yielding to the event loop in between. No read transaction is
 * kept across slices: each one reads the newest data, at the revision that the work started with.
 */
import { MemoryShares } from './memory-shares.ts';
import { RoundRobin } from './round-robin.ts';

export interface SlicedWork<T> {
  /** Works until the clock passes `deadlineMs`. Returns null if there is more to do. */
  step(clockMs: () => number, deadlineMs: number): T | null;
  /** The memory that it keeps between steps, if that grows. */
  readonly heldBytes?: number;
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
    const { monotonicMs, sliceMs } = this.#options;
    let work: SlicedWork<T> | null = null;
    const slice = (lengthMs = sliceMs): void => {
      let result: T | null = null;
      try {
        check();
        work ??= begin();
        if (this.#memory.mayGrow(work)) result = work.step(monotonicMs, monotonicMs() + lengthMs);
      } catch (error) {
        if (work !== null) this.#memory.set(work, 0);
        work?.discard?.();
        done(error as Error, null);
        return;
      }
      this.#memory.set(work, result === null ? (work.heldBytes ?? 0) : 0);
      if (result !== null) done(null, result);
      else {
        // As a new task, so that a lone job gets one slice in a turn.
        this.#waiting.add(() => {
          slice();
          return false;
        });
      }
    };
    slice(this.#waiting.size < SLICES_PER_TURN ? sliceMs : CROWDED_SHARE * sliceMs);
  }
}

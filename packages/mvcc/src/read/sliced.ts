/**
 * Runs long work in slices of about `sliceMs`, yielding to the event loop in between. No read transaction is
 * kept across slices: each one reads the newest data, at the revision that the work started with.
 */
import { allowedMs, type TurnClock, WorkQueue } from '@quorate/runtime';

export interface SlicedWork<T> {
  /** Works until the clock passes `deadlineMs`. Returns null if there is more to do. */
  step(clockMs: () => number, deadlineMs: number): T | null;
  /** Frees its memory after a failure. */
  discard?(): void;
}

export interface SlicerOptions extends TurnClock {
  readonly sliceMs: number;
}

/** Runs jobs round-robin. */
export class Slicer {
  readonly #options: SlicerOptions;
  readonly #waiting: WorkQueue;

  constructor(options: SlicerOptions) {
    this.#options = options;
    this.#waiting = new WorkQueue(options, 'scans');
  }

  /**
   * @param check called before each slice; throws to cancel the work, as when the store was closed
   * @param done called exactly once, synchronously if one slice is enough
   * @param owner see `WorkQueue.add`
   */
  run<T>(
    begin: () => SlicedWork<T>,
    check: () => void,
    done: (error: Error | null, result: T | null) => void,
    owner?: unknown,
  ): void {
    const { sliceMs, monotonicMs } = this.#options;
    let work: SlicedWork<T> | null = null;
    const slice = (lengthMs = sliceMs): void => {
      let result: T | null = null;
      try {
        check();
        work ??= begin();
        result = work.step(monotonicMs, monotonicMs() + allowedMs(this.#options, lengthMs));
      } catch (error) {
        work?.discard?.();
        done(error as Error, null);
        return;
      }
      if (result === null) this.#waiting.add(slice, owner);
      else done(null, result);
    };
    slice(this.#waiting.firstSlice * sliceMs);
  }
}

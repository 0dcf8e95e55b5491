/**
 * Switches the growth of V8's young generations. The switch is shared by all threads, so it stays on while a
 * worker runs that has asked for a large young generation.
 */
import type { ResourceLimits } from 'node:worker_threads';

/** V8 takes a third of it for a semi-space, and those of workers start at 2 MiB (`launcher.ts`). */
const SMALL_YOUNG_MB = 6;

export class YoungGrowth {
  readonly #setFlag: (flag: string) => void;
  #isWanted = true;
  #largeWorkers = 0;
  #isOn = true;

  constructor(setFlag: (flag: string) => void) {
    this.#setFlag = setFlag;
  }

  /** Whether the main thread's may grow. */
  set(isWanted: boolean): void {
    this.#isWanted = isWanted;
    this.#update();
  }

  noteWorker(worker: {
    readonly resourceLimits?: ResourceLimits | undefined;
    once(event: 'exit', listener: () => void): unknown;
  }): void {
    if ((worker.resourceLimits?.maxYoungGenerationSizeMb ?? 0) <= SMALL_YOUNG_MB) return;
    this.#largeWorkers++;
    this.#update();
    worker.once('exit', () => {
      this.#largeWorkers--;
      this.#update();
    });
  }

  #update(): void {
    const isOn = this.#isWanted || this.#largeWorkers > 0;
    if (isOn !== this.#isOn) this.#setFlag(`--semi-space-growth-factor=${isOn ? 2 : 1}`);
    this.#isOn = isOn;
  }
}

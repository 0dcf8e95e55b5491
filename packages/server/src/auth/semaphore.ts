/** Runs so many tasks at once, the others in order of arrival. */
export class Semaphore {
  /** Tasks that run or wait. */
  size = 0;
  readonly #permits: number;
  readonly #waiting: (() => void)[] = [];

  constructor(permits: number) {
    this.#permits = permits;
  }

  async run<T>(task: () => Promise<T>): Promise<T> {
    if (++this.size > this.#permits) await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return await task();
    } finally {
      this.size--;
      this.#waiting.shift()?.();
    }
  }
}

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

/** A semaphore for each key, which exists only while it has tasks. */
export class KeyedSemaphore {
  readonly #permits: number;
  readonly #semaphores = new Map<string, Semaphore>();

  constructor(permits: number) {
    this.#permits = permits;
  }

  async run<T>(key: string, task: () => Promise<T>): Promise<T> {
    const semaphore = this.#semaphores.get(key) ?? new Semaphore(this.#permits);
    this.#semaphores.set(key, semaphore);
    try {
      return await semaphore.run(task);
    } finally {
      if (semaphore.size === 0 && this.#semaphores.get(key) === semaphore) this.#semaphores.delete(key);
    }
  }
}

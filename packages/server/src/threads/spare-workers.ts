/**
 * Starts the workers of connection threads ahead of need.
 *
 * Loading a worker takes nearly as long as recovering a member, and clients come back as soon as it listens.
 * So the two run side by side. A worker learns what to serve only from its first message.
 */
import type { Worker } from 'node:worker_threads';
import { startWorker } from '@quorate/mvcc';

export class SpareWorkers {
  readonly #spares = new Set<Worker>();
  readonly #ending: Promise<unknown>[] = [];

  /** Never throws: `take` tries again, and its caller reports the failure. */
  constructor(count: number) {
    try {
      while (this.#spares.size < count) this.#keep(startConnectionWorker());
    } catch {
      // Fewer will do.
    }
  }

  #keep(worker: Worker): void {
    const forget = (): void => void this.#spares.delete(worker);
    this.#spares.add(worker.on('error', forget).on('exit', forget));
  }

  /** A spare one, or else a new one. It may still be loading. @throws Error if no thread can be created */
  take(): Worker {
    const [worker = startConnectionWorker()] = this.#spares;
    this.#spares.delete(worker);
    return worker;
  }

  /** Ends those that were not taken. */
  async release(): Promise<void> {
    for (const worker of this.#spares) this.#ending.push(worker.terminate());
    this.#spares.clear();
    await Promise.all(this.#ending);
  }
}

function startConnectionWorker(): Worker {
  // In a build, the worker is a separate entry point next to this module's chunk.
  const file = import.meta.url.endsWith('.ts') ? './connection-worker.ts' : './connection-worker.js';
  return startWorker(new URL(file, import.meta.url), {
    name: 'quorate-clients',
    resourceLimits: { maxYoungGenerationSizeMb: 6 },
  });
}

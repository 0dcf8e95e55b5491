/**
 * Syncs the transactions of a bulk load one behind, so that the disk writes one while the next is prepared.
 * Left to itself, the kernel would write gigabytes at once, and keep the disk from the WAL for seconds.
 */
import { closeSync, fdatasync, fdatasyncSync, openSync } from 'node:fs';

export class WriteBehind {
  /** The kernel reports a failed write once to each descriptor, so the background has its own. */
  readonly #checked: number;
  readonly #background: number;
  #running = 0;
  #isClosed = false;

  constructor(path: string) {
    this.#checked = openSync(path, 'r+');
    try {
      this.#background = openSync(path, 'r+');
    } catch (error) {
      closeSync(this.#checked);
      throw error;
    }
  }

  /** Starts to sync what has been written, in the thread pool. */
  start(): void {
    this.#running++;
    fdatasync(this.#background, () => {
      if (--this.#running === 0 && this.#isClosed) closeSync(this.#background);
    });
  }

  /** Returns when all is durable. @throws the system's error, also for a write that `start` caused */
  wait(): void {
    fdatasyncSync(this.#checked);
  }

  /** Must be called once. */
  close(): void {
    this.#isClosed = true;
    closeSync(this.#checked);
    if (this.#running === 0) closeSync(this.#background);
  }
}

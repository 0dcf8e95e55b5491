/**
 * Frees large batches once the responses in them have been written to their sockets.
 *
 * Left to the garbage collector, they cause so many full collections that ranges take twice the CPU time.
 * Freeing one too early would send freed memory, so in any doubt a batch is left to the collector.
 */

export interface BatchUser {
  /** Whether every payload that it has received so far is out of use. */
  readonly hasSentAll: boolean;
}

/** Smaller batches are cheaper to leave to the garbage collector. */
const MIN_BYTES = 16 * 1024;
/** So is one that is still in use after this many further batches. */
const MAX_CHECKS = 32;

export class BatchReclaimer {
  #waiting: { readonly batch: Buffer; readonly users: readonly BatchUser[]; checks: number }[] = [];
  #users: BatchUser[] = [];

  /** Notes that `user` got `payload`, which may be a view of the current batch. */
  lend(batch: Buffer, payload: Buffer, user: BatchUser): void {
    if (batch.length >= MIN_BYTES && payload.buffer === batch.buffer) this.#users.push(user);
  }

  /** Takes the current batch after its last record. */
  add(batch: Buffer): void {
    if (batch.length < MIN_BYTES) return;
    this.#waiting.push({ batch, users: this.#users, checks: 0 });
    this.#users = [];
  }

  /** Frees the batches that are out of use. Call it before a batch gives the connections more to send. */
  sweep(): void {
    if (this.#waiting.length === 0) return;
    this.#waiting = this.#waiting.filter((entry) => {
      if (!entry.users.every((user) => user.hasSentAll)) return ++entry.checks < MAX_CHECKS;
      (entry.batch.buffer as ArrayBuffer).transfer(0);
      return false;
    });
  }
}

/**
 * Frees large batches once the responses in them have been written to their sockets.
 *
 * Left to the garbage collector, they cause so many full collections that ranges take twice the CPU time.
 * Freeing one too early would send freed memory, so in any doubt a batch is left to the collector.
 */

export interface BatchUser {
  /** Whether every payload that it has received so far is out of use. */
  readonly hasSentAll: boolean;
  /** Collects its batches, if it will `tryFree` them itself, however late it is done. */
  readonly loans?: Loan[] | null;
}

/** Smaller batches are cheaper to leave to the garbage collector. */
const MIN_BYTES = 16 * 1024;
/** So is one that is still in use after this many further batches. */
const MAX_CHECKS = 32;

/** A batch, and those who have views of it. */
export class Loan {
  /** Null while its records are being handed out, and once it is freed. */
  batch: Buffer | null = null;
  readonly users: BatchUser[] = [];
  checks = 0;

  tryFree(): void {
    if (this.batch === null || !this.users.every((user) => user.hasSentAll)) return;
    (this.batch.buffer as ArrayBuffer).transfer(0);
    this.batch = null;
  }
}

export class BatchReclaimer {
  #waiting: Loan[] = [];
  /** Null once the current batch has a user that is unknown. */
  #current: Loan | null = new Loan();

  /**
   * Notes that `user` got `payload`, which may be a view of the current batch.
   * @param user null if it cannot tell when it is done. Waiting would only keep the batch from the collector.
   */
  lend(batch: Buffer, payload: Buffer, user: BatchUser | null): void {
    if (batch.length < MIN_BYTES || payload.buffer !== batch.buffer) return;
    if (user === null) this.#current = null;
    else if (this.#current !== null) {
      this.#current.users.push(user);
      user.loans?.push(this.#current);
    }
  }

  /** Takes the current batch after its last record. */
  add(batch: Buffer): void {
    if (batch.length < MIN_BYTES) return;
    if (this.#current !== null) {
      this.#current.batch = batch;
      this.#waiting.push(this.#current);
    }
    this.#current = new Loan();
  }

  /** Frees the batches that are out of use. Call it before a batch gives the connections more to send. */
  sweep(): void {
    if (this.#waiting.length === 0) return;
    this.#waiting = this.#waiting.filter((loan) => {
      loan.tryFree();
      return loan.batch !== null && ++loan.checks < MAX_CHECKS;
    });
  }
}

/**
 * Shares memory among unfinished reads. Taking equal turns, a hundred large lists would all be in memory at
 * once.
 *
 * The oldest may always grow, so that one ends. Any other may hold no more than is still free, which keeps
 * room for small ones (the dynamic thresholds of Choudhury and Hahne, for the buffers of packet switches).
 */

export class MemoryShares {
  readonly #sharedBytes: number;
  /** Oldest first. */
  readonly #held = new Map<object, number>();
  #totalBytes = 0;

  /** @param sharedBytes for all but the oldest */
  constructor(sharedBytes: number) {
    this.#sharedBytes = sharedBytes;
  }

  /** How much the job may hold now. */
  shareOf(job: object): number {
    if (this.#totalBytes === 0) return Number.POSITIVE_INFINITY;
    const [oldest, oldestBytes] = this.#held.entries().next().value!;
    if (job === oldest) return Number.POSITIVE_INFINITY;
    return this.#sharedBytes - (this.#totalBytes - oldestBytes);
  }

  /** @param bytes 0 once the job has ended */
  set(job: object, bytes: number): void {
    const before = this.#heldBy(job);
    this.#totalBytes += bytes - before;
    if (bytes > 0) this.#held.set(job, bytes);
    else if (before > 0) this.#held.delete(job);
  }

  /** Most reads end in their first slice, and need no look-up. */
  #heldBy(job: object): number {
    return this.#totalBytes === 0 ? 0 : (this.#held.get(job) ?? 0);
  }
}

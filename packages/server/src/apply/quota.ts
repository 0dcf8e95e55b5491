/** The space quota of the whole database (sem-174 to sem-176). Each definition names its operation's cost. */

/** The size is cached because every write needs it. etcd's is equally stale, by one backend batch. */
const SIZE_MAX_AGE_MS = 100;

export class SpaceQuota {
  readonly #limits: { readonly quotaBytes: number };
  readonly #sizeBytes: () => number;
  #lastSize = 0;
  #measuredMs = Number.NEGATIVE_INFINITY;

  /**
   * @param limits whose quota may change; 0 or less means none
   * @param sizeBytes returns the size of the database, including unflushed writes
   */
  constructor(limits: { readonly quotaBytes: number }, sizeBytes: () => number) {
    this.#limits = limits;
    this.#sizeBytes = sizeBytes;
  }

  /** Whether `cost` more bytes fit. A cost of 0 always does. @param nowMs monotonic; it may lag */
  fits(cost: number, nowMs: number): boolean {
    if (cost === 0 || this.#limits.quotaBytes <= 0) return true;
    // A refusal raises an alarm, so it must not rest on the size from before a defragmentation.
    if (nowMs - this.#measuredMs > SIZE_MAX_AGE_MS || this.#lastSize + cost >= this.#limits.quotaBytes) {
      this.#measuredMs = nowMs;
      this.#lastSize = this.#sizeBytes();
    }
    return this.#lastSize + cost < this.#limits.quotaBytes;
  }

  /** Whether the database is full after a write of `cost`, which a new measurement already includes. */
  isFullAfter(cost: number, nowMs: number): boolean {
    return !this.fits(cost, nowMs) && this.#lastSize >= this.#limits.quotaBytes;
  }
}

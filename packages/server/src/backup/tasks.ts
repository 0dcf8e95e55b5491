/** Sleeping and retrying for the backup's background loops, all cancelled together. */

import { sleep } from '../env.ts';
import { ThrottledLog } from '../logging/throttled-log.ts';
import type { LoggedMember } from '../member/views.ts';

const FIRST_RETRY_MS = 100;
const MAX_RETRY_MS = 5_000;
const LOG_INTERVAL_MS = 60_000;

export class Tasks {
  /** Failed attempts since start-up. */
  failures = 0;
  /** The steps that are being retried, because their last attempt failed. */
  readonly failing = new Set<string>();
  readonly #member: LoggedMember;
  readonly #signal: AbortSignal;
  readonly #log: ThrottledLog;

  constructor(member: LoggedMember, signal: AbortSignal) {
    this.#member = member;
    this.#signal = signal;
    this.#log = new ThrottledLog(member.env, LOG_INTERVAL_MS);
  }

  get isCancelled(): boolean {
    return this.#signal.aborted || this.#member.ended;
  }

  checkCancelled(): void {
    if (this.isCancelled) throw new Error('the backup has stopped');
  }

  /**
   * Rejects on cancellation.
   * @param onSleep receives a function that ends the sleep early
   */
  async sleep(ms: number, onSleep?: (wake: () => void) => void): Promise<void> {
    this.checkCancelled();
    await sleep(this.#member.env, ms, this.#signal, onSleep);
    this.checkCancelled();
  }

  /** Repeats `attempt` until it succeeds. Rejects only on cancellation. */
  async retry<T>(step: string, attempt: () => Promise<T>, maxDelayMs = MAX_RETRY_MS): Promise<T> {
    for (let delayMs = FIRST_RETRY_MS; ; delayMs = Math.min(2 * delayMs, maxDelayMs)) {
      this.checkCancelled();
      try {
        const result = await attempt();
        this.failing.delete(step);
        return result;
      } catch (error) {
        this.checkCancelled();
        this.failing.add(step);
        this.report(step, error);
      }
      await this.sleep(delayMs);
    }
  }

  report(step: string, error: unknown): void {
    this.failures++;
    this.#log.log(step, 'error', 'a step of the backup failed', { step, error });
  }
}

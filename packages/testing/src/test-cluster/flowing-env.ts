/** The simulator's clock, which here also follows real time. */
// Not the globals, which a test's fake timers replace.
import { performance } from 'node:perf_hooks';
import { clearTimeout, setImmediate, setTimeout } from 'node:timers';
import { SimEnv } from '../sim/env.ts';

/** Of simulated time. What takes longer is stuck. */
const MAX_SKIP_MS = 120_000;

export class FlowingEnv extends SimEnv {
  /** The real time that the clock has reached. */
  #realMs = performance.now();
  readonly #arrived: (() => void)[] = [];
  #isScheduled = false;
  #timer: NodeJS.Timeout | undefined;
  #isStopped = false;

  /** What the clock would show if it ran now. `monotonicMs` stands still between turns. */
  flowingMs(): number {
    return this.monotonicMs() + performance.now() - this.#realMs;
  }

  /** Runs work that comes from outside, once the clock has caught up. */
  enter(work: () => void): void {
    this.#arrived.push(work);
    this.#schedule();
  }

  override setTimer(delayMs: number, callback: () => void): { cancel(): void } {
    this.#schedule();
    return super.setTimer(delayMs, callback);
  }

  override afterPoll(callback: () => void): void {
    this.#schedule();
    super.afterPoll(callback);
  }

  /** Lets time pass at once, from timer to timer. Promises and clients run in between. */
  async skip(durationMs: number, isDone = (): boolean => false): Promise<void> {
    const endMs = this.flowingMs() + durationMs;
    for (;;) {
      this.#run();
      await new Promise((resolve) => setImmediate(resolve));
      if (this.#isStopped || isDone() || this.monotonicMs() >= endMs) return;
      this.advance(Math.max(0, Math.min(this.nextDueMs ?? endMs, endMs) - this.monotonicMs()));
    }
  }

  /** @param what completes "waited in vain until" */
  async skipUntil(what: string, isDone: () => boolean): Promise<void> {
    await this.skip(MAX_SKIP_MS, isDone);
    if (!isDone()) throw new Error(`the test cluster waited in vain until ${what}`);
  }

  stop(): void {
    this.#isStopped = true;
    clearTimeout(this.#timer);
  }

  #schedule(): void {
    if (this.#isScheduled || this.#isStopped) return;
    this.#isScheduled = true;
    setImmediate(() => this.#run());
  }

  #run(): void {
    if (this.#isStopped) return;
    // What is scheduled meanwhile is done before this returns.
    this.#isScheduled = true;
    const realMs = performance.now();
    this.advance(realMs - this.#realMs);
    this.#realMs = realMs;
    for (const work of this.#arrived) work();
    this.#arrived.length = 0;
    this.advance(0);
    this.#isScheduled = false;
    clearTimeout(this.#timer);
    const { nextDueMs } = this;
    if (this.#arrived.length > 0) this.#schedule();
    else if (nextDueMs !== null) this.#timer = setTimeout(() => this.#run(), nextDueMs - this.monotonicMs());
  }
}

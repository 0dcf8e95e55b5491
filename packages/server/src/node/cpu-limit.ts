/**
 * Warns when the CPU limit of a Linux control group keeps stopping this process.
 *
 * The stops fall into whatever a request waits for, so the steps of slow requests point at disks and links,
 * here and on the other members.
 */

import { type Periods, readPeriods } from '../config/control-groups.ts';
import type { Env, Timer } from '../env.ts';

const CHECK_INTERVAL_MS = 10_000;
const WARNING_INTERVAL_MS = 60_000;
/** Of the scheduler's periods. Less is usual after a start or a large read. */
const MIN_THROTTLED_SHARE = 0.5;

export class CpuLimitMonitor {
  readonly #env: Pick<Env, 'monotonicMs' | 'setTimer' | 'log'>;
  readonly #read: () => Periods | null;
  #last: Periods | null;
  #warnedMs = Number.NEGATIVE_INFINITY;
  #timer: Timer;

  constructor(env: Pick<Env, 'monotonicMs' | 'setTimer' | 'log'>, read: () => Periods | null = readPeriods) {
    this.#env = env;
    this.#read = read;
    this.#last = read();
    this.#timer = env.setTimer(CHECK_INTERVAL_MS, () => this.#check());
  }

  stop(): void {
    this.#timer.cancel();
  }

  #check(): void {
    const env = this.#env;
    this.#timer = env.setTimer(CHECK_INTERVAL_MS, () => this.#check());
    const before = this.#last;
    const now = this.#read();
    this.#last = now;
    if (before === null || now === null || now.total <= before.total) return;
    const share = (now.throttled - before.throttled) / (now.total - before.total);
    if (share < MIN_THROTTLED_SHARE || env.monotonicMs() - this.#warnedMs < WARNING_INTERVAL_MS) return;
    this.#warnedMs = env.monotonicMs();
    env.log.log('warn', 'the CPU limit throttles this member', {
      'throttled-percent': Math.round(100 * share),
      hint: 'raise or remove the limit: its stops look like slow disks and links, also to the other members',
    });
  }
}

/**
 * Warns when the CPU limit of a Linux control group keeps stopping this process.
 *
 * The stops fall into whatever a request waits for, so the steps of slow requests point at disks and links,
 * here and on the other members.
 */
import { readFileSync } from 'node:fs';
import type { Env, Timer } from '../env.ts';

const CHECK_INTERVAL_MS = 10_000;
const WARNING_INTERVAL_MS = 60_000;
/** Of the scheduler's periods. Less is usual after a start or a large read. */
const MIN_THROTTLED_SHARE = 0.5;
const MOUNT = '/sys/fs/cgroup';

/** The kernel's totals: periods in which the group ran, and those in which it used up its quota. */
export interface Periods {
  readonly total: number;
  readonly throttled: number;
}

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

/** Null without control groups. It looks for the group each time, since a process can be moved. */
export function readPeriods(read: (path: string) => string = readOrEmpty): Periods | null {
  const groups = read('/proc/self/cgroup');
  const v1 = /^\d+:(?:\w+,)*cpu(?:,\w+)*:(.*)$/m.exec(groups)?.[1];
  const v2 = /^0::(.*)$/m.exec(groups)?.[1];
  const group = v1 ?? v2;
  if (group === undefined) return null;
  const root = v1 === undefined ? MOUNT : `${MOUNT}/cpu`;
  // A container may be told its group's path on the host, and yet have that group mounted as the root.
  const stat = read(`${root}${group}/cpu.stat`) || read(`${root}/cpu.stat`);
  const total = /^nr_periods (\d+)$/m.exec(stat)?.[1];
  const throttled = /^nr_throttled (\d+)$/m.exec(stat)?.[1];
  return total && throttled ? { total: Number(total), throttled: Number(throttled) } : null;
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

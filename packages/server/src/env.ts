/**
 * Clocks, timers, randomness and logging.
 *
 * This package gets them only through an `Env` (a repository test enforces it), so that a simulation replays
 * exactly. The real one is `node/env.ts`; `@quorate/testing` has one with virtual time. Both pass
 * `env.contract.ts`.
 */
import type { Scheduler } from '@quorate/runtime';

export interface Env {
  /** Fractional milliseconds, unaffected by wall-clock jumps. All durations and deadlines use it. */
  monotonicMs(): number;
  /** Wall clock, milliseconds since 1970: for logs and certificates only. */
  wallMs(): number;
  /** Runs `callback` once, not before `delayMs` from now. */
  setTimer(delayMs: number, callback: () => void): Timer;
  /** Runs `callback` after the event loop has polled the sockets, like `setImmediate`. */
  afterPoll(callback: () => void): void;
  /** Divides each turn among the queues of work. Without it, each takes its full share of every turn. */
  readonly scheduler?: Scheduler | undefined;
  /** Uniform integer in `[0, bound)`, `bound <= 2^32`. Not for secrets. */
  randomInt(bound: number): number;
  /** Cryptographically secure bytes, for ids and tokens. */
  randomBytes(length: number): Uint8Array;
  readonly log: Logger;
}

export interface Timer {
  cancel(): void;
}

export type LogLevel = 'debug' | 'info' | 'warn' | 'error' | 'panic' | 'fatal';

/** Structured log: a constant message and fields. Never give it secrets, keys' values or tokens. */
export interface Logger {
  log(level: LogLevel, message: string, fields?: Record<string, unknown>): void;
}

/**
 * Resolves after `delayMs` on the clock of `env`, or as soon as `signal` is aborted.
 * @param onSleep receives a function that ends the sleep early
 */
export function sleep(
  env: Pick<Env, 'setTimer'>,
  delayMs: number,
  signal?: AbortSignal,
  onSleep?: (wake: () => void) => void,
): Promise<void> {
  if (signal?.aborted) return Promise.resolve();
  return new Promise((resolve) => {
    const wake = (): void => {
      timer.cancel();
      signal?.removeEventListener('abort', wake);
      resolve();
    };
    const timer = env.setTimer(delayMs, wake);
    signal?.addEventListener('abort', wake);
    onSleep?.(wake);
  });
}

/** Resolves after pending I/O and timers have run. */
export function yieldToEventLoop(env: Pick<Env, 'afterPoll'>): Promise<void> {
  return new Promise((resolve) => env.afterPoll(resolve));
}

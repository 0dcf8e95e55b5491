/** Logs each cause at most once per interval, and counts the suppressed lines. */
import type { Env, LogLevel } from '../env.ts';

/** Causes derive from untrusted input, so the table is cleared when it reaches this size. */
const MAX_CAUSES = 256;

type Fields = Record<string, unknown>;

export class ThrottledLog {
  readonly #env: Env;
  readonly #intervalMs: number;
  readonly #causes = new Map<string, { readonly sinceMs: number; suppressed: number }>();

  constructor(env: Env, intervalMs: number) {
    this.#env = env;
    this.#intervalMs = intervalMs;
  }

  /** @param given a function is called only if the line is logged */
  log(cause: string, level: LogLevel, message: string, given: Fields | (() => Fields)): void {
    const nowMs = this.#env.monotonicMs();
    const known = this.#causes.get(cause);
    if (known !== undefined && nowMs - known.sinceMs < this.#intervalMs) {
      known.suppressed++;
      return;
    }
    if (known === undefined && this.#causes.size >= MAX_CAUSES) this.#causes.clear();
    this.#causes.set(cause, { sinceMs: nowMs, suppressed: 0 });
    const fields = typeof given === 'function' ? given() : given;
    const repeats = known?.suppressed ?? 0;
    this.#env.log.log(level, message, repeats === 0 ? fields : { ...fields, 'held-back': repeats });
  }

  /** Lets the next occurrence of `cause` be logged at once. */
  forget(cause: string): void {
    this.#causes.delete(cause);
  }
}

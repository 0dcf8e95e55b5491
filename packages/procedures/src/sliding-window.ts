/**
 * What a rate limiter stores for one key, and how it decides. Members and clients both run this.
 *
 * A sliding window lists the recent admissions in buckets, each with the time at which its
 * newest stops counting. Nothing stops counting early, so no span of `perMs` ever has more than `limit`.
 *
 * It is part of the log's format: once released, what it decides must not change.
 */
import type { Admission } from '@quorate/proto';

export interface Rate {
  /** The most calls that are admitted within any `perMs`. */
  readonly limit: number;
  readonly perMs: number;
  /**
   * Whether the window stands still. It then begins with a key's first call, lasts for the `perMs` of that
   * call, and all its admissions end with it. Default: false.
   */
  readonly fixed?: boolean | undefined;
}

/** The present lies between these two. */
export interface Now {
  readonly earliestMs: number;
  readonly latestMs: number;
}

export type Bucket = readonly [untilMs: number, count: number];

/** What a window's times refer to: the time of day of the members, or the end of the key's lease. */
export type WindowClock = 'members' | 'lease';

/** An admission counts for at most this fraction of `perMs` too long. */
const BUCKETS_PER_WINDOW = 20;
/** A bucket that is further ahead than any difference between clocks explains was written before a jump. */
const MAX_AHEAD_MS = 5_000;
const MAX_LIMIT = 2 ** 32 - 1;
const MAX_PER_MS = 366 * 24 * 3_600_000;

export function isValidRate(limit: number, perMs: number): boolean {
  const isWithin = (value: number, max: number): boolean =>
    Number.isInteger(value) && value >= 1 && value <= max;
  return isWithin(limit, MAX_LIMIT) && isWithin(perMs, MAX_PER_MS);
}

export function formatWindow(clock: WindowClock, buckets: readonly Bucket[]): string {
  let text: string = clock;
  for (const [untilMs, count] of buckets) text += ` ${untilMs}:${count}`;
  return text;
}

/** The buckets that still count, oldest first. Text that is no window has none. */
export function parseWindow(text: string, clock: WindowClock, { perMs, fixed }: Rate, now: Now): Bucket[] {
  const lastMs = now.latestMs + (fixed ? MAX_PER_MS : perMs) + MAX_AHEAD_MS;
  const isOwnClock = text.startsWith(clock) && text[clock.length] === ' ';
  const buckets: Bucket[] = [];
  let at = text.indexOf(' ');
  /** Reads the digits after `at`, and moves behind them. It gives NaN for none, or for too many. */
  const nextNumber = (maxDigits: number): number => {
    const start = ++at;
    let value = 0;
    for (; at < text.length; at++) {
      const digit = text.charCodeAt(at) - 0x30;
      if (digit < 0 || digit > 9) break;
      value = 10 * value + digit;
    }
    return at > start && at - start <= maxDigits ? value : Number.NaN;
  };
  for (let words = 1; at !== -1 && at < text.length && words < 4 * BUCKETS_PER_WINDOW; words++) {
    const isNegative = text[at + 1] === '-';
    if (isNegative) at++;
    const until = isNegative ? -nextNumber(15) : nextNumber(15);
    const count = text[at] === ':' ? nextNumber(10) : Number.NaN;
    if (Number.isNaN(until + count) || (at < text.length && text[at] !== ' ')) return [];
    // The times of the other clock say nothing, so its admissions count as if they had been made just now.
    const untilMs = isOwnClock ? until : now.latestMs + perMs;
    if (untilMs <= now.earliestMs) continue;
    add(buckets, Math.min(untilMs, lastMs), count, perMs);
  }
  return buckets;
}

/**
 * Admits as many of `count` calls as there is room for. A negative count takes back the newest admissions.
 * @param cost how much of the limit each call uses. The answer is in these units, and not in calls.
 * @returns the new buckets, or null if they stay as they are
 */
export function admit(
  live: readonly Bucket[],
  { limit, perMs, fixed }: Rate,
  count: number,
  now: Now,
  cost = 1,
): { readonly admission: Admission; readonly buckets: Bucket[] | null } {
  const buckets = [...live];
  const used = buckets.reduce((sum, [, each]) => sum + each, 0);
  const change = Math.max(-used, cost * Math.min(count, Math.floor(Math.max(0, limit - used) / cost)));
  const [windowEndMs = now.latestMs + perMs] = (fixed && buckets[0]) || [];
  if (change > 0) add(buckets, windowEndMs, change, perMs);
  for (let owed = -change; owed > 0;) {
    const [untilMs, each] = buckets.pop()!;
    if (each > owed || (fixed && buckets.length === 0)) buckets.push([untilMs, each - owed]);
    owed -= each;
  }
  const remaining = Math.max(0, limit - used - change);
  // For a high cost, or after the limit was lowered, several buckets must end before another call has room.
  let excess = used + change - limit + (remaining - (remaining % cost)) + (cost - 1);
  const freeing = buckets.find(([, each]) => {
    excess -= each;
    return excess < 0;
  });
  const admission = {
    admitted: Math.max(0, change),
    remaining,
    resetAfterMs: BigInt(freeing === undefined ? 0 : freeing[0] - now.earliestMs),
  };
  return { admission, buckets: change === 0 ? null : buckets };
}

/** Entries can reach the log in another order than that of their times, so a bucket never ends earlier. */
function add(buckets: Bucket[], untilMs: number, count: number, perMs: number): void {
  const newest = buckets.at(-1);
  const sliceOf = (timeMs: number): number => Math.floor(timeMs / Math.ceil(perMs / BUCKETS_PER_WINDOW));
  const hasRoom = buckets.length < 2 * BUCKETS_PER_WINDOW;
  if (newest === undefined || (hasRoom && sliceOf(untilMs) > sliceOf(newest[0])))
    buckets.push([untilMs, count]);
  else buckets[buckets.length - 1] = [Math.max(untilMs, newest[0]), newest[1] + count];
}

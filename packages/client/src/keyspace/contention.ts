/**
 * Repeats a compare-and-swap until it wins. Only one attempt wins each round, so if all losers tried again at
 * once, n callers would write n²/2 entries to the log. The callers of one client therefore take turns, and
 * random pauses keep those of different clients apart.
 */
import { type Clock, systemClock } from '../base/clock.ts';
import { inTurn, linesOf } from '../base/local-lines.ts';
import { sleep } from '../base/waiting.ts';

const MAX_PAUSE_MS = 1_000;
/** Or as long as this many attempts: under overload, a fixed limit would let the retries keep it up. */
const MAX_PAUSE_ATTEMPTS = 10;
/** The most attempts that a caller makes without a pause. */
const MAX_STREAK = 16;

/** @param attempt returns null if another caller was faster */
export async function contend<T>(
  client: { readonly kv: object; readonly group?: object; readonly clock?: Clock },
  key: string,
  signal: AbortSignal | undefined,
  attempt: () => Promise<T | null>,
): Promise<T> {
  const lines = linesOf(client.group ?? client);
  return untilWon(client.clock ?? systemClock, signal, attempt, (timed) => {
    const place = lines.enter(key);
    return inTurn([place], signal, timed).finally(() => place.leave());
  });
}

/**
 * The random pauses alone, for callers that do not know their keys beforehand.
 *
 * The pauses grow quickly, which leaves few callers to collide. The last winner does not pause, though. So
 * once the pauses are at their limit, a caller makes more attempts in a row after each, until it has its
 * turn.
 * @param schedule decides when each attempt starts
 */
export async function untilWon<T>(
  clock: Clock,
  signal: AbortSignal | undefined,
  attempt: () => Promise<T | null>,
  schedule: (timed: typeof attempt) => Promise<T | null> = (timed) => timed(),
): Promise<T> {
  let formerMs = 0;
  for (let losses = 1, streak = 1, untilPause = 1; ; losses++) {
    let beganMs = 0;
    const result = await schedule(() => {
      beganMs = clock.monotonicMs();
      return attempt();
    });
    if (result !== null) return result;
    const attemptMs = clock.monotonicMs() - beganMs;
    // One slow attempt may only have met an election.
    const typicalMs = Math.min(attemptMs, formerMs);
    formerMs = attemptMs;
    if (--untilPause > 0) continue;
    const limitMs = Math.max(MAX_PAUSE_MS, MAX_PAUSE_ATTEMPTS * typicalMs);
    const pauseMs = typicalMs === 0 ? 0 : Math.min((typicalMs * 4 ** losses) / 8, limitMs);
    if (pauseMs === limitMs) streak = Math.min(2 * streak, MAX_STREAK);
    untilPause = streak;
    await sleep(Math.random() * pauseMs, signal, clock);
  }
}

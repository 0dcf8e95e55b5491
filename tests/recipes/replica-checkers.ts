/** Checks what the programs of `replica.ts` have recorded. Each function returns the violations it finds. */
import type { Hold, Span } from './checkers.ts';

/**
 * For permits, and with a limit of 1 for a lock or a shard. A holder must not write while `limit` that came
 * before it still can, which proves both the bound and the order.
 */
export function checkHolders(holds: readonly Hold[], limit: number): string[] {
  const violations: string[] = [];
  if (new Set(holds.map(({ token }) => token)).size < holds.length)
    violations.push('two holders share a token');
  let earlierEnds: number[] = [];
  for (const { token, writes } of holds.toSorted((a, b) => a.token - b.token)) {
    if (writes.length === 0) continue;
    if (earlierEnds.filter((end) => end > Math.min(...writes)).length >= limit)
      violations.push(`${token} held before its turn`);
    earlierEnds = [...earlierEnds, Math.max(...writes)].sort((a, b) => b - a).slice(0, limit);
  }
  return violations;
}

/** A call was admitted at some time within its span, so only spans that lie wholly in a window count. */
export function checkRate(admitted: readonly Span[], limit: number, perMs: number): string[] {
  return admitted.flatMap(({ startMs: fromMs }) => {
    const { length } = admitted.filter(({ startMs, endMs }) => startMs >= fromMs && endMs < fromMs + perMs);
    return length > limit ? [`${length} were admitted from ${fromMs} on`] : [];
  });
}

/** A run whose guarded write has succeeded, at `revision`. */
export interface TickRun {
  readonly tick: number;
  readonly token: number;
  readonly attempt: number;
  readonly revision: number;
}

/** @param ticks all that have passed, in order @param missed the ranges that were reported */
export function checkSchedule(
  ticks: readonly number[],
  runs: readonly TickRun[],
  missed: readonly { readonly first: number; readonly last: number }[],
): string[] {
  const ran = new Set(runs.map(({ tick }) => tick));
  const violations = ticks
    .filter((tick) => !ran.has(tick) && !missed.some(({ first, last }) => first <= tick && tick <= last))
    .map((tick) => `skipped silently: ${tick}`);
  const ordered = runs.toSorted((a, b) => a.revision - b.revision);
  for (const [at, later] of ordered.slice(1).entries()) {
    const earlier = ordered[at]!;
    if (later.token < earlier.token) violations.push(`two runners at once: ${later.tick}`);
    if (later.tick < earlier.tick) violations.push(`out of order: ${later.tick}`);
    const isTakenOver = later.token > earlier.token && later.attempt > earlier.attempt;
    if (later.tick === earlier.tick && !isTakenOver) violations.push(`run twice: ${later.tick}`);
  }
  return violations;
}

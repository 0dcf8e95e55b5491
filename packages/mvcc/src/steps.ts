/** These helpers run and sort in `Steps`, the shape of all long work. */
import type { Steps } from '@quorate/runtime';

export type { Steps };

export function runToEnd<Result>(steps: Steps<Result>): Result {
  let step = steps.next();
  while (step.done !== true) step = steps.next();
  return step.value;
}

/** Items per step. Sorting this many takes about a quarter of a millisecond. */
const BATCH = 1024;

/** Stable merge sort that yields between batches. */
export function* sortInSteps<T>(items: readonly T[], compare: (a: T, b: T) => number): Steps<T[]> {
  let from = yield* inBatches(items, (batch) => batch.sort(compare));
  for (let width = BATCH; width < from.length; width *= 2) {
    const merged: T[] = [];
    for (let start = 0; start < from.length; start += 2 * width) {
      const middle = Math.min(start + width, from.length);
      const end = Math.min(start + 2 * width, from.length);
      let left = start;
      let right = middle;
      while (left < middle || right < end) {
        const takeLeft = right >= end || (left < middle && compare(from[left]!, from[right]!) <= 0);
        merged.push(from[takeLeft ? left++ : right++]!);
        if (merged.length % BATCH === 0) yield;
      }
    }
    from = merged;
  }
  return from;
}

/** Applies `transform` to one batch of items per step and concatenates the results. */
export function* inBatches<T, Result>(
  items: readonly T[],
  transform: (batch: T[]) => Result[],
): Steps<Result[]> {
  const results: Result[] = [];
  for (let start = 0; start < items.length; start += BATCH) {
    results.push(...transform(items.slice(start, start + BATCH)));
    yield;
  }
  return results;
}

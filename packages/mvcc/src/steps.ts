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

/**
 * The positions in `ranks` from the lowest rank to the highest, with ties in their order. Several times as
 * fast as `sortInSteps`, since it follows no pointers.
 */
export function* orderInSteps(ranks: readonly number[]): Steps<Uint32Array> {
  const { length } = ranks;
  let from: Ranked = { ranks: new Float64Array(ranks), positions: new Uint32Array(length) };
  let to: Ranked = { ranks: new Float64Array(length), positions: new Uint32Array(length) };
  for (let at = 0; at < length; at++) from.positions[at] = at;
  for (let width = 1; width < length; width *= 2) {
    const merge = { width, left: 0, right: 0, middle: 0, end: 0 };
    for (let at = 0; at < length; at += MERGED_PER_STEP) {
      if (length > BATCH) yield;
      mergeRuns(from, to, merge, at, Math.min(length, at + MERGED_PER_STEP));
    }
    [from, to] = [to, from];
  }
  return from.positions;
}

const MERGED_PER_STEP = 32 * BATCH;

interface Ranked {
  readonly ranks: Float64Array;
  readonly positions: Uint32Array;
}

/** Where a pass over runs of `width` is: it takes from `[left, middle)` and `[right, end)`. */
type Merge = Record<'width' | 'left' | 'middle' | 'right' | 'end', number>;

/** Fills `to[first, last)`. */
function mergeRuns(
  { ranks, positions }: Ranked,
  to: Ranked,
  merge: Merge,
  first: number,
  last: number,
): void {
  let { left, middle, right, end } = merge;
  for (let at = first; at < last; at++) {
    if (at === end) {
      left = at;
      right = middle = Math.min(at + merge.width, ranks.length);
      end = Math.min(middle + merge.width, ranks.length);
    }
    const taken = right === end || (left < middle && ranks[left]! <= ranks[right]!) ? left++ : right++;
    to.ranks[at] = ranks[taken]!;
    to.positions[at] = positions[taken]!;
  }
  Object.assign(merge, { left, middle, right, end });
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

/** A log-structured merge tree: a list of runs, in which a newer entry hides older ones of the same key. */
import type { RunInfo } from '../format/state.ts';
import { Entry } from './block.ts';
import { filterHash } from './bloom-filter.ts';
import type { RowReader } from './rows.ts';
import { Run } from './run.ts';

export class LsmTree {
  /** Newest first. */
  runs: readonly Run[] = [];

  /** Switches to these runs, keeping what is loaded of those that stay. */
  adopt(reader: RowReader, infos: readonly RunInfo[]): void {
    this.runs = infos.map(
      (info) => this.runs.find((run) => run.info.id === info.id) ?? new Run(reader, info),
    );
  }

  /** Caches the blocks of the newest runs that fit into `bytes`. */
  cache(bytes: number): void {
    let left = bytes;
    for (const run of this.runs) {
      left -= run.info.bytes;
      run.setCached(left >= 0);
    }
  }

  /** The value of `key`, valid until the next read. */
  get(reader: RowReader, key: Uint8Array): Entry | null {
    if (this.runs.length === 0) return null;
    const hash = filterHash(key, key.length);
    for (const run of this.runs) {
      const entry = run.find(reader, key, hash);
      if (entry !== null) return entry.present ? entry : null;
    }
    return null;
  }

  /** Number of keys in `[low, high)`, from two blocks of each run. */
  count(reader: RowReader, low: Uint8Array, high: Uint8Array | null): number {
    let count = 0;
    for (const run of this.runs)
      count += (high === null ? run.info.delta : run.deltaBelow(reader, high)) - run.deltaBelow(reader, low);
    return count;
  }
}

/** Scans never overlap, so they share their upper bound. */
const bound = new Entry();

/**
 * Visits the newest entry of each key in `[low, high)`, deletion markers too, until `visit` returns false.
 * Its `delta` is the sum over the key's entries, as if the runs were one.
 * @param runs adjacent runs, newest first
 */
export function scanRuns(
  reader: RowReader,
  runs: readonly Run[],
  low: Uint8Array,
  high: Uint8Array | null,
  visit: (entry: Entry) => boolean,
): void {
  if (high !== null) bound.setKey(high);
  /**
   * Indexes of the unfinished runs by descending key, so that the next one is last. No two have the same key.
   */
  const queue: number[] = [];
  const advance = (index: number): void => {
    let moving = index;
    while (moving !== -1 && runs[moving]!.next(reader)) moving = enqueue(runs, queue, moving);
  };
  for (const [index, run] of runs.entries()) {
    run.seek(reader, low);
    advance(index);
  }
  while (queue.length > 0) {
    const index = queue.pop()!;
    const { cursor } = runs[index]!;
    if ((high !== null && cursor.compare(bound) >= 0) || !visit(cursor)) return;
    advance(index);
  }
}

/**
 * Puts a run into the queue. If another stands on the same key, returns the older of the two, otherwise -1.
 */
function enqueue(runs: readonly Run[], queue: number[], index: number): number {
  const { cursor } = runs[index]!;
  let low = 0;
  let high = queue.length;
  // The largest run often has the next key as well, so the search begins at the end.
  for (let middle = high - 1; low < high; middle = (low + high) >>> 1) {
    const other = queue[middle]!;
    const order = cursor.compare(runs[other]!.cursor);
    if (order === 0) {
      const older = Math.max(index, other);
      queue[middle] = Math.min(index, other);
      runs[queue[middle]!]!.cursor.delta += runs[older]!.cursor.delta;
      return older;
    }
    if (order < 0) low = middle + 1;
    else high = middle;
  }
  for (let at = queue.length; at > low; at--) queue[at] = queue[at - 1]!;
  queue[low] = index;
  return -1;
}

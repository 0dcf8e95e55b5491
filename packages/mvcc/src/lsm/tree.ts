/** A log-structured merge tree: a list of runs, in which a newer entry hides older ones of the same key. */
import type { RunInfo } from '../rows/state.ts';
import type { Entry } from './block.ts';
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

/** The messages between the main thread and the writer. Jobs run in order. */

import type { PackedMeta } from '../memtable/meta-log.ts';
import type { AppliedState, Manifest } from '../rows/state.ts';

/** One step of merging runs of the index. */
export interface MergeStep {
  readonly maxKeys: number;
  /** Tombstones below it are dropped. Default: none are. */
  readonly compactRevision?: number;
}

export type WriterJob =
  /** Records, meta changes and the applied state, all in one transaction. */
  | { kind: 'log'; records: Uint8Array; meta: PackedMeta; state: AppliedState }
  /** The heads up to revision `watermark`, as blocks in key order. */
  | { kind: 'heads'; parts: readonly Uint8Array[]; watermark: number }
  | ({ kind: 'merge' } & MergeStep)
  /** Physical removal up to the compact revision `target`: one slice, or up to `slices` if they are quick. */
  | {
      kind: 'remove';
      target: number;
      slices: number;
      /** A slice may end early if it is slow, but not before so many records. Default: 0. */
      minRecords?: number;
      maxRecords: number;
      passRecords: number;
      repackBytes: number;
    }
  /** Rewrites the file without free pages. */
  | { kind: 'defragment' }
  /** Gives up a running defragmentation, ahead of the jobs that wait for it. */
  | { kind: 'cancel-copy' }
  /** Replaces the store with the sealed staging database `name`. */
  | { kind: 'install'; name: string }
  /** Closes the file until `resume`, so that the main thread can open it with other settings. */
  | { kind: 'release' }
  /** The main thread has opened the new file, so the paused writer may continue. */
  | { kind: 'resume' }
  | { kind: 'close' };

export type WriterResult =
  | { kind: 'done' }
  /** The index after a `heads` or `merge` job. */
  | { kind: 'index'; manifest: Manifest }
  | { kind: 'removed'; finished: boolean; records: number }
  /** The writer has switched to a new generation of the file. */
  | { kind: 'moved' };

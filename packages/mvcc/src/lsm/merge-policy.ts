/**
 * Decides which runs to merge. A flush makes a run of level 0, and `FANOUT` runs of a level become one of the
 * next. All runs become one when that halves the tree, or when the oldest holds only half of it. So an entry
 * is written about log8(keys / keys per flush) + 1 times, and the tree has at most two entries per key.
 */
import { type Manifest, type RunInfo, TREE_NAMES, type TreeName } from '../rows/state.ts';

const FANOUT = 8;

export interface MergePlan {
  readonly tree: TreeName;
  /** Adjacent runs, newest first. */
  readonly inputs: readonly RunInfo[];
  readonly level: number;
}

export function hasMergeWork(manifest: Manifest, compactRevision: number): boolean {
  return (
    manifest.merge !== null || manifest.obsolete.length > 0 || planMerge(manifest, compactRevision) !== null
  );
}

export function planMerge({ trees }: Manifest, compactRevision: number): MergePlan | null {
  for (const tree of TREE_NAMES.toSorted((a, b) => trees[b].length - trees[a].length)) {
    const inputs = crowded(trees[tree]);
    if (inputs !== undefined) return { tree, inputs, level: inputs[0]!.level + 1 };
  }
  // A run of tombstones is rewritten once compaction has passed the middle of their revisions.
  const stale = trees.deleted.find((run) => run.minRevision! + run.maxRevision! < 2 * compactRevision);
  return stale === undefined ? null : { tree: 'deleted', inputs: [stale], level: stale.level };
}

function crowded(runs: readonly RunInfo[]): readonly RunInfo[] | undefined {
  if (runs.length < 2) return undefined;
  const entries = runs.reduce((sum, run) => sum + run.entries, 0);
  const keys = runs.reduce((sum, run) => sum + run.delta, 0);
  if (entries >= 2 * Math.min(keys, runs.at(-1)!.entries)) return runs;
  const newer = runs.slice(0, -1);
  for (let first = 0, end = 0; first < newer.length; first = end) {
    while (newer[end]?.level === newer[first]!.level) end++;
    if (end - first >= FANOUT) return newer.slice(first, end);
  }
  return undefined;
}

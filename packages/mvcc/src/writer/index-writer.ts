/**
 * Writes the three trees of the index (`format/tables.ts`). Each step depends only on its job and the
 * file, so a merge resumes after a crash, and replaying the steps on a copy of the file gives the same runs.
 */
import type { BackendTransaction } from '../backend/backend.ts';
import { readHeadEntry } from '../format/head-entry.ts';
import { leasePrefix } from '../format/tables.ts';
import { BlockCursor, Entry } from '../lsm/block.ts';
import { mergeTrees } from '../lsm/merge.ts';
import { type MergePlan, planMerge } from '../lsm/merge-policy.ts';
import { removeRows } from '../lsm/rows.ts';
import { emptyRun, SegmentWriter } from '../lsm/segment-writer.ts';
import { LsmTree } from '../lsm/tree.ts';
import { retainCopy } from '../records/retain.ts';
import {
  type Manifest,
  type Merge,
  type RunInfo,
  readManifest,
  TREE_NAMES,
  type TreeName,
  writeManifest,
} from '../rows/state.ts';
import type { MergeStep } from './jobs.ts';

/** Bounds the dirty pages of a merge step when keys are long. */
const MERGE_SLICE_BYTES = 1 << 20;
const REMOVE_SLICE_ROWS = 2_000;

const headOf = (entry: Entry) => readHeadEntry(entry.bytes, entry.valueStart);

export class IndexWriter {
  readonly #blockKeys: number;
  readonly #trees = { live: new LsmTree(), deleted: new LsmTree(), leased: new LsmTree() };

  constructor(blockKeys: number) {
    this.#blockKeys = blockKeys;
  }

  /** Adds a run to each tree that the heads change. @param parts the blocks from `encodeHeads` */
  flush(transaction: BackendTransaction, parts: readonly Uint8Array[], watermark: number): Manifest {
    const manifest = this.#load(transaction);
    const begin = (tree: TreeName): SegmentWriter =>
      new SegmentWriter(
        transaction,
        newRun(manifest, tree, 0, manifest.trees[tree].length === 0),
        this.#blockKeys,
      );
    const writers = { live: begin('live'), deleted: begin('deleted'), leased: begin('leased') };
    const leases = new LeaseChanges();
    const entry = new BlockCursor();
    for (const part of parts) {
      for (entry.open(part); entry.next();) {
        const { lease, main } = headOf(entry);
        leases.note(entry, this.#storedLease(transaction, entry), lease);
        if (entry.present) writers.live.add(entry);
        else {
          if (entry.delta !== 0) writers.live.add(entry);
          // Tombstones are never counted, so each can pass for a new key of its tree.
          entry.present = true;
          entry.delta = 1;
          writers.deleted.add(entry);
          noteRevision(writers.deleted.run, main);
        }
      }
    }
    leases.write(writers.leased);
    for (const tree of TREE_NAMES) {
      writers[tree].finish();
      if (writers[tree].run.entries > 0) manifest.trees[tree].unshift(writers[tree].run);
    }
    manifest.watermark = watermark;
    writeManifest(transaction, manifest);
    return manifest;
  }

  /**
   * Does one step of merging, over at most `maxKeys` keys. It may delete the runs that the previous step
   * replaced, so readers must have adopted that step's manifest.
   */
  merge(transaction: BackendTransaction, { maxKeys, compactRevision = -1 }: MergeStep): Manifest {
    const manifest = this.#load(transaction);
    for (let rows = REMOVE_SLICE_ROWS; rows > 0 && manifest.obsolete.length > 0;) {
      rows -= removeRows(transaction, manifest.obsolete[0]!, rows);
      if (rows > 0) manifest.obsolete.shift();
    }
    manifest.merge ??= beginMerge(manifest, planMerge(manifest, compactRevision));
    const { merge } = manifest;
    if (merge !== null && this.#mergeSlice(transaction, merge, compactRevision, maxKeys)) {
      const { tree, inputs, output } = merge;
      const first = manifest.trees[tree].findIndex(({ id }) => id === inputs[0]);
      manifest.trees[tree].splice(first, inputs.length, ...(output.entries > 0 ? [output] : []));
      manifest.obsolete.push(...inputs);
      manifest.merge = null;
    }
    writeManifest(transaction, manifest);
    return manifest;
  }

  /** Writes the next segment of the output. Returns whether it was the last. */
  #mergeSlice(
    transaction: BackendTransaction,
    merge: Merge,
    compactRevision: number,
    maxKeys: number,
  ): boolean {
    const { tree, inputs, output } = merge;
    const runs = this.#trees[tree].runs.filter(({ info }) => inputs.includes(info.id));
    const writer = new SegmentWriter(transaction, output, this.#blockKeys);
    const maxBytes = output.bytes + MERGE_SLICE_BYTES;
    let keys = 0;
    let ended = true;
    mergeTrees(transaction, [runs], new Uint8Array(Buffer.from(merge.from, 'hex')), null, (entry) => {
      if (++keys > maxKeys || output.bytes >= maxBytes) {
        merge.from = Buffer.from(entry.borrowKey()).toString('hex');
        ended = false;
        return false;
      }
      if (tree === 'deleted') {
        const { main } = headOf(entry);
        // This may uncover an older tombstone, which reads treat the same as none.
        if (main < compactRevision) return true;
        entry.delta = 1;
        noteRevision(output, main);
      }
      // A deletion marker is needed only while an older run has the key.
      if (entry.present || entry.delta !== 0) writer.add(entry);
      return true;
    });
    writer.finish();
    return ended;
  }

  #load(transaction: BackendTransaction): Manifest {
    const manifest = readManifest(transaction);
    for (const tree of TREE_NAMES) this.#trees[tree].adopt(transaction, manifest.trees[tree]);
    return manifest;
  }

  /** The lease that the entry's key had before this flush, or 0. */
  #storedLease(transaction: BackendTransaction, entry: Entry): bigint {
    const isNew = entry.delta === Number(entry.present);
    if (isNew || this.#trees.leased.runs.length === 0) return 0n;
    return headOf(this.#trees.live.get(transaction, entry.borrowKey())!).lease;
  }
}

function beginMerge(manifest: Manifest, plan: MergePlan | null): Merge | null {
  if (plan === null) return null;
  const { tree, inputs, level } = plan;
  const output = newRun(manifest, tree, level, inputs.at(-1) === manifest.trees[tree].at(-1));
  return { tree, inputs: inputs.map(({ id }) => id), output, from: '' };
}

/** Filters would not pay in `leased`, which is only scanned, or in the run that has most live keys. */
function newRun(manifest: Manifest, tree: TreeName, level: number, isOldest: boolean): RunInfo {
  return emptyRun(manifest.nextRun++, level, tree === 'deleted' || (tree === 'live' && !isOldest));
}

function noteRevision(run: RunInfo, main: number): void {
  run.minRevision = Math.min(run.minRevision ?? main, main);
  run.maxRevision = Math.max(run.maxRevision ?? main, main);
}

/** Collects the keys that join or leave leases. They arrive in key order, and are written by lease. */
class LeaseChanges {
  readonly #changes: { lease: bigint; key: Uint8Array; joins: boolean }[] = [];

  note(entry: Entry, before: bigint, after: bigint): void {
    if (before === after) return;
    const key = retainCopy(entry.borrowKey());
    if (before !== 0n) this.#changes.push({ lease: BigInt.asUintN(64, before), key, joins: false });
    if (after !== 0n) this.#changes.push({ lease: BigInt.asUintN(64, after), key, joins: true });
  }

  write(writer: SegmentWriter): void {
    const entry = new Entry();
    this.#changes.sort((a, b) => Number(a.lease > b.lease) - Number(a.lease < b.lease));
    for (const { lease, key, joins } of this.#changes) {
      entry.setKey(leasePrefix(lease));
      entry.setKey(key, 0, key.length, entry.keyLength);
      entry.present = joins;
      entry.delta = joins ? 1 : -1;
      writer.add(entry);
    }
  }
}

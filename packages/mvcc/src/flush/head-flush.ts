/** Flushes the layer of heads as new runs of the index, and has the writer merge runs, a step at a time. */

import { EMPTY } from '../bytes.ts';
import { hasMergeWork } from '../lsm/merge-policy.ts';
import type { HeadLayer } from '../memtable/head-layer.ts';
import { type Manifest, readManifest } from '../rows/state.ts';
import { encodeHeads } from '../writer/batches.ts';
import type { WriterJob } from '../writer/jobs.ts';
import type { FlushContext } from './context.ts';

/** Every run slows reads down, so with this many in a tree, flushes wait for the merges. */
const MAX_RUNS = 48;
/**
 * A flush walks the whole layer. So one that also serves as a cache waits until this share of it is dirty.
 */
const MIN_DIRTY_SHARE = 1 / 3;

interface FrozenHeads {
  readonly layer: HeadLayer;
  /** Its frozen heads cover records up to this revision. They must be durable first. */
  readonly watermark: number;
  readonly parts: Uint8Array[];
  /** The key at which the next part starts; null when all are encoded. */
  next: Uint8Array | null;
  busy: boolean;
}

export class HeadFlush {
  readonly #options: FlushContext;
  #manifest: Manifest;
  #frozen: FrozenHeads | null = null;
  /** What was written since the last flush began, and so what a restart would replay. */
  #lagRecords: number;
  #lagBytes = 0;
  #merging = false;
  /** Memory is to be released after the next flush. */
  #releasing = false;
  /** The compact revision at which the current manifest was found to need no merge. */
  #settledAt: number | null = null;

  /** @param replayed records that startup found beyond the watermark */
  constructor(options: FlushContext, replayed: number) {
    this.#options = options;
    this.#manifest = readManifest(options.view.reader);
    this.#lagRecords = replayed;
  }

  /** Main revision up to which heads are on disk. */
  get watermark(): number {
    return this.#manifest.watermark;
  }

  /** Whether all heads are on disk. */
  get isComplete(): boolean {
    return this.#frozen === null && this.#lagRecords === 0;
  }

  /** Whether the active layer is full while a flush is still running. */
  get isFull(): boolean {
    return this.#frozen !== null && this.#options.view.heads.active.dirtyCount >= 2 * this.#dueCount();
  }

  /** The number of dirty heads that triggers a flush. */
  #dueCount(): number {
    const { view, limits } = this.#options;
    const { count } = view.heads.active;
    const cached = count <= limits.headCacheEntries ? count : 0;
    return Math.max(limits.headEntries, MIN_DIRTY_SHARE * cached);
  }

  /** Whether enough has been written for the next flush. */
  get isDue(): boolean {
    const { view, limits } = this.#options;
    return (
      view.heads.active.dirtyCount >= this.#dueCount() ||
      this.#lagRecords >= limits.headLagRecords ||
      this.#lagBytes >= limits.headLagBytes ||
      (this.#lagRecords > 0 && this.#releasing)
    );
  }

  /** Whether a flush waits until the records that its heads point to are durable. */
  get awaitsRecords(): boolean {
    return this.#frozen !== null && this.#frozen.watermark > this.#options.view.records.flushedMain;
  }

  release(): void {
    if (this.isComplete) this.#options.view.heads.releaseMemory();
    else this.#releasing = true;
  }

  addLag(records: number, bytes: number): void {
    this.#lagRecords += records;
    this.#lagBytes += bytes;
  }

  /**
   * @param wanted flush even if the size thresholds have not been reached
   * @param compactRevision a durable one, below which no read needs history
   */
  advance(wanted: boolean, compactRevision: number): void {
    if (!this.#merging && this.#settledAt !== compactRevision) this.#merge(compactRevision);
    const { view, limits } = this.#options;
    if (this.#frozen === null) {
      if (!this.isDue && !(wanted && this.#lagRecords > 0)) return;
      const layer = view.heads.beginFlush(limits.headCacheEntries);
      this.#frozen = { layer, watermark: view.revision, parts: [], next: EMPTY, busy: false };
      this.#lagRecords = this.#lagBytes = 0;
    }
    const frozen = this.#frozen;
    if (frozen.busy) return;
    if (frozen.next !== null) this.#encodePart(frozen, frozen.next);
    else if (!this.awaitsRecords && !this.#awaitsMerge) this.#flush(frozen);
  }

  get #awaitsMerge(): boolean {
    return this.#merging && Object.values(this.#manifest.trees).some((runs) => runs.length >= MAX_RUNS);
  }

  #encodePart(frozen: FrozenHeads, from: Uint8Array): void {
    const { limits, afterPoll } = this.#options;
    frozen.busy = true;
    afterPoll(() => {
      const { block, next } = encodeHeads(frozen.layer, from, limits.headPartEntries);
      frozen.parts.push(block);
      frozen.next = next;
      frozen.busy = false;
      this.#options.advance();
    });
  }

  #flush(frozen: FrozenHeads): void {
    frozen.busy = true;
    this.#submit({ kind: 'heads', parts: frozen.parts, watermark: frozen.watermark }, () => {
      this.#options.view.heads.endFlush();
      this.#frozen = null;
      if (this.#releasing) this.#options.view.heads.releaseMemory();
      this.#releasing = false;
    });
  }

  /** One step at a time, because a step deletes the runs that the one before it replaced. */
  #merge(compactRevision: number): void {
    this.#merging = hasMergeWork(this.#manifest, compactRevision);
    const maxKeys = this.#options.limits.mergeSliceKeys;
    if (!this.#merging) this.#settledAt = compactRevision;
    else
      this.#submit({ kind: 'merge', maxKeys, compactRevision }, () => {
        this.#merging = false;
      });
  }

  /** The manifest comes with the reply. The one on disk may already include heads that are still frozen. */
  #submit(job: WriterJob, done: () => void): void {
    this.#options.submit(job, (result) => {
      if (result.kind === 'index') this.#manifest = result.manifest;
      this.#options.view.heads.adopt(this.#manifest);
      this.#settledAt = null;
      done();
      this.#options.advance();
    });
  }
}

/**
 * Writes a snapshot of the store as a bbolt file in etcd's schema.
 *
 *     snapshot ──visitRecords, 2 ms──> rows, packed ──thread──> pages ──> file
 *
 * Records are read in slices and only a few slices are queued, so memory use and pauses do not depend on the
 * size of the store. While clients are writing, each slice is followed by a pause to keep their latency low.
 */
import type { Worker } from 'node:worker_threads';
import { type StoreSnapshot, startWorker } from '@quorate/mvcc';
import type { Env } from '../../env.ts';
import { RowPacker } from './packed-rows.ts';
import { emptyRow, rowOfRecord } from './records.ts';
import { Bucket, type Row } from './schema.ts';
import { smallBuckets } from './small-buckets.ts';
import type { FromWorker, ToWorker } from './snapshot-worker.ts';

const SLICE_BYTES = 256 * 1024;
/** Slices that may wait for the thread. */
const MAX_QUEUED_SLICES = 4;
/** Twice the duration of a slice. See "Snapshots beside puts" in docs/performance/reads.md. */
const PAUSE_MS = 4;
/** A smaller file is usually deleted before the kernel has written any of it. */
const LARGE_BYTES = 512 * 1024 * 1024;

export type SchedulerEnv = Pick<Env, 'afterPoll' | 'setTimer'>;

export interface SnapshotFileOptions {
  /** Closed by its owner, not here. */
  readonly snapshot: StoreSnapshot;
  /** Must not exist yet. */
  readonly path: string;
  /** Roughly how large the file will be. */
  readonly expectedBytes: number;
  /** The live store's applied index. When it moves, clients are writing. */
  readonly appliedIndex: () => number;
  readonly env: SchedulerEnv;
}

export class SnapshotFileWriter {
  readonly #options: SnapshotFileOptions;
  readonly #worker: Worker;
  readonly #done: (error: Error | null, sizeBytes: number) => void;
  readonly #packer = new RowPacker();
  #queuedSlices = 0;
  #ended = false;
  /** Set while reading is paused because the worker's queue is full. */
  #resume: (() => void) | null = null;

  /** @param done exactly once, unless cancelled before; an error leaves a file that the caller removes */
  constructor(options: SnapshotFileOptions, done: (error: Error | null, sizeBytes: number) => void) {
    this.#options = options;
    this.#done = done;
    // In a build, the worker is a separate entry point next to this module's chunk.
    const worker = import.meta.url.endsWith('.ts') ? './snapshot-worker.ts' : './snapshot-worker.js';
    this.#worker = startWorker(new URL(worker, import.meta.url), {
      workerData: { path: options.path, isLarge: options.expectedBytes >= LARGE_BYTES },
      resourceLimits: { maxYoungGenerationSizeMb: 24 },
    });
    this.#worker.on('message', (message: FromWorker) => this.#onMessage(message));
    this.#worker.on('error', (error) => this.#end(error as Error, 0));
    this.#worker.on('exit', () => this.#end(new Error('the thread that writes the snapshot has ended'), 0));
    this.#start();
  }

  /** Suppresses `done`. Resolves once the worker has stopped writing. */
  async cancel(): Promise<void> {
    this.#ended = true;
    await this.#worker.terminate();
  }

  #start(): void {
    const { snapshot } = this.#options;
    try {
      const buckets = smallBuckets(snapshot);
      const before = buckets.filter(({ name }) => name < Bucket.key);
      const after = buckets.filter(({ name }) => name > Bucket.key);
      for (const { name, rows } of before) this.#writeBucket(name, rows);
      this.#send({ kind: 'bucket', name: Bucket.key });
      this.#writeRecords(() => {
        for (const { name, rows } of after) this.#writeBucket(name, rows);
        this.#send({ kind: 'finish' });
      });
    } catch (error) {
      this.#end(error as Error, 0);
    }
  }

  #writeRecords(end: () => void): void {
    const { snapshot, appliedIndex, env } = this.#options;
    let seenIndex = appliedIndex();
    // A new store is at revision 1 without any record.
    let writtenRevision = 1;
    const next = (): void => {
      const index = appliedIndex();
      if (index === seenIndex) env.afterPoll(slice);
      else env.setTimer(PAUSE_MS, slice);
      seenIndex = index;
    };
    const slice = (): void => {
      if (this.#ended) return;
      try {
        const hasEnded = snapshot.visitRecords(SLICE_BYTES, (record) => {
          this.#packer.add(rowOfRecord(record));
          writtenRevision = record.main;
        });
        if (!this.#packer.isEmpty) this.#sendPacked();
        else if (hasEnded) {
          if (writtenRevision < snapshot.revision) this.#writeRows([emptyRow(snapshot.revision)]);
          end();
          return;
        }
      } catch (error) {
        this.#end(error as Error, 0);
        return;
      }
      if (this.#queuedSlices < MAX_QUEUED_SLICES) next();
      else this.#resume = next;
    };
    env.afterPoll(slice);
  }

  #writeBucket(name: string, rows: readonly Row[]): void {
    this.#send({ kind: 'bucket', name });
    if (rows.length > 0) this.#writeRows(rows);
  }

  #writeRows(rows: readonly Row[]): void {
    for (const row of rows) this.#packer.add(row);
    this.#sendPacked();
  }

  #sendPacked(): void {
    const packed = this.#packer.take();
    this.#queuedSlices++;
    this.#worker.postMessage({ kind: 'rows', packed } satisfies ToWorker, [packed.buffer]);
  }

  #send(message: ToWorker): void {
    this.#worker.postMessage(message);
  }

  #onMessage(message: FromWorker): void {
    if (message.kind === 'failed') this.#end(new Error(message.message), 0);
    else if (message.kind === 'finished') this.#end(null, message.sizeBytes);
    else {
      this.#queuedSlices--;
      const resume = this.#resume;
      this.#resume = null;
      resume?.();
    }
  }

  #end(error: Error | null, sizeBytes: number): void {
    if (this.#ended) return;
    this.#ended = true;
    void this.#worker.terminate();
    this.#done(error, sizeBytes);
  }
}

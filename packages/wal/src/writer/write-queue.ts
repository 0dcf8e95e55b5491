/**
 * The queue between the log and its writer, implemented by `pool-queue.ts` and `inline-queue.ts`. It
 * preserves order, never calls back inside `submit`, and reports nothing after `failed`.
 */
import type { Batch } from './group-commit.ts';
import type { WrittenFrame } from './segment-writer.ts';

export interface WriteQueueEvents {
  /** These frames are durable. Each completes the next `batchCount` batches. */
  written(frames: readonly WrittenFrame[]): void;
  /** The writer is gone; what was submitted and not reported may or may not be on disk. */
  failed(cause: unknown): void;
}

export interface WriteQueue {
  /**
   * Queues a batch.
   * @param mayBlock it may also be made durable at once, on the caller's thread
   */
  submit(batch: Batch, mayBlock: boolean): void;
  /** Releases the segments below this number. */
  release(belowSegment: number): void;
  /** Starts queued work now. */
  pump(): void;
  /** Finishes queued work, then closes the files. */
  close(): Promise<void>;
}

/**
 * Runs the writer deterministically on the caller's thread. Appends between two flushes form a group, as in
 * production, and the simulator controls when flushes happen through `schedule`.
 */
import type { Disk } from '../disk.ts';
import { runBlocking } from '../disk-task.ts';
import type { Batch } from './group-commit.ts';
import { SegmentWriter, type WriterOptions, type WriterState, type WrittenFrame } from './segment-writer.ts';
import type { WriteQueue, WriteQueueEvents } from './write-queue.ts';

export class InlineQueue implements WriteQueue {
  readonly #disk: Disk;
  readonly #writer: SegmentWriter;
  readonly #events: WriteQueueEvents;
  readonly #schedule: (flush: () => void) => void;
  #waiting: Batch[] = [];
  #releaseBelow = 0;
  #scheduled = false;
  #running = false;
  #ended = false;

  constructor(
    options: WriterOptions,
    state: WriterState,
    events: WriteQueueEvents,
    schedule: (flush: () => void) => void,
  ) {
    this.#disk = options.disk;
    this.#writer = new SegmentWriter(options, state);
    this.#events = events;
    this.#schedule = schedule;
  }

  submit(batch: Batch): void {
    this.#waiting.push(batch);
    this.#wake();
  }

  release(belowSegment: number): void {
    this.#releaseBelow = belowSegment;
    this.#wake();
  }

  pump(): void {
    while (this.#canFlush) this.#flush();
  }

  get #canFlush(): boolean {
    const hasWork = this.#waiting.length > 0 || this.#writer.canRelease(this.#releaseBelow);
    return hasWork && !this.#ended && !this.#running;
  }

  #flush(): void {
    this.#running = true;
    try {
      this.#writeGroup();
    } finally {
      this.#running = false;
    }
  }

  async close(): Promise<void> {
    this.pump();
    this.#ended = true;
    try {
      this.#writer.close();
    } catch (cause) {
      this.#events.failed(cause);
    }
  }

  /** Reports outside the `try`, so that an exception from a callback is not mistaken for a failed write. */
  #writeGroup(): void {
    const group = this.#waiting;
    this.#waiting = [];
    const frames: WrittenFrame[] = [];
    let failure: { readonly cause: unknown } | null = null;
    try {
      const task = this.#writer.flush(group, this.#releaseBelow, (frame) => frames.push(frame));
      runBlocking(this.#disk, task);
    } catch (cause) {
      failure = { cause };
      this.#ended = true;
    }
    if (frames.length > 0) this.#events.written(frames);
    if (failure !== null) this.#events.failed(failure.cause);
  }

  #wake(): void {
    if (this.#scheduled || this.#ended) return;
    this.#scheduled = true;
    this.#schedule(() => {
      this.#scheduled = false;
      // One group only, or what its callbacks append would take no time in a simulation.
      if (this.#canFlush) this.#flush();
      if (this.#canFlush) this.#wake();
    });
  }
}

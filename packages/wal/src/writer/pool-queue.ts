/**
 * The write queue of a real log. Frames are encoded on the caller's thread, and the disk is waited for in a
 * thread pool, one call at a time. ADR 0002 has the measurements.
 *
 * A trip through the pool costs two wake-ups, which is more than a small write to the page cache. So while
 * the disk is fast, a small frame is written on the caller's thread. It is also synced there if the caller
 * has nothing else to do (`mayBlock`). One slow frame sends the syncs to the pool again, a very slow one the
 * writes too.
 */
import type { Disk } from '../disk.ts';
import { callBlocking, type DiskCall, type DiskTask, resume } from '../disk-task.ts';
import type { Batch } from './group-commit.ts';
import { SegmentWriter, type WriterOptions, type WriterState } from './segment-writer.ts';
import type { WriteQueue, WriteQueueEvents } from './write-queue.ts';

/** Threads and time. The real ones are in `../node/pool.ts`. */
export interface IoPool {
  /** Makes the call on another thread. `done` runs later, on this one. */
  start(call: DiskCall, done: (error: Error | null) => void): void;
  nowMs(): number;
  /** The timer does not keep the process alive. */
  setTimer(delayMs: number, callback: () => void): void;
}

/** 128 KiB plus stamps and padding. At this size, writing takes a fifth of the time of a sync. */
const MAX_DIRECT_BYTES = 133 * 1024;
/** Ten times a typical write and sync, but still too short for clients to notice. */
const FAST_FRAME_MS = 3;
/**
 * Enough for direct writes. A pooled frame's time includes the wait for a busy caller, and a pooled write
 * makes that worse: its sync cannot start until the caller is free.
 */
const STEADY_FRAME_MS = 30;
const MIN_FAST_FRAMES = 32;
/** Time without an append before buffers are freed and the next segment is prepared ahead of schedule. */
const QUIET_MS = 100;

export class PoolQueue implements WriteQueue {
  readonly #disk: Disk;
  readonly #writer: SegmentWriter;
  readonly #events: WriteQueueEvents;
  readonly #pool: IoPool;
  #waiting: Batch[] = [];
  #releaseBelow = 0;
  /** A task is running. Stays set after a failure or `close`, so that no other one starts. */
  #isBusy = false;
  #frameStartedMs = 0;
  /** Consecutive frames within each of the two limits. */
  #fastFrames = 0;
  #steadyFrames = 0;
  #submitCount = 0;
  #hasTimer = false;
  #isClosing = false;
  readonly #closed = Promise.withResolvers<void>();

  constructor(options: WriterOptions, state: WriterState, events: WriteQueueEvents, pool: IoPool) {
    this.#disk = options.disk;
    this.#writer = new SegmentWriter(options, state);
    this.#events = events;
    this.#pool = pool;
  }

  submit(batch: Batch, mayBlock: boolean): void {
    this.#waiting.push(batch);
    this.#submitCount++;
    if (!this.#isBusy) this.#run(this.#flush(), null, mayBlock);
  }

  release(belowSegment: number): void {
    this.#releaseBelow = belowSegment;
    this.pump();
  }

  pump(): void {
    if (this.#isBusy) return;
    if (this.#hasWork) this.#run(this.#flush(), null, false);
    else if (this.#isClosing) this.#end();
    else this.#awaitQuiet();
  }

  close(): Promise<void> {
    this.#isClosing = true;
    this.pump();
    return this.#closed.promise;
  }

  get #hasWork(): boolean {
    return this.#waiting.length > 0 || this.#writer.canRelease(this.#releaseBelow);
  }

  #flush(): DiskTask {
    const task = this.#writer.flush(this.#waiting, this.#releaseBelow, (frame) => {
      const tookMs = this.#pool.nowMs() - this.#frameStartedMs;
      this.#fastFrames = tookMs <= FAST_FRAME_MS ? this.#fastFrames + 1 : 0;
      this.#steadyFrames = tookMs <= STEADY_FRAME_MS ? this.#steadyFrames + 1 : 0;
      // Outside the task, so that an exception from a callback is not mistaken for a failed write.
      queueMicrotask(() => this.#events.written([frame]));
    });
    this.#waiting = [];
    return task;
  }

  /** Advances the task until it ends or has to wait for the pool. `error` is the result of its last call. */
  #run(task: DiskTask, error: Error | null, mayBlock: boolean): void {
    this.#isBusy = true;
    try {
      for (let step = resume(task, error); step.done !== true;) {
        const call = step.value;
        if (call.kind === 'write') this.#frameStartedMs = this.#pool.nowMs();
        if (!this.#isDirect(call, mayBlock)) {
          this.#pool.start(call, (result) => this.#run(task, result, false));
          return;
        }
        step = resume(task, callBlocking(this.#disk, call));
      }
    } catch (cause) {
      this.#reportFailure(cause);
      this.#end();
      return;
    }
    this.#isBusy = false;
    this.pump();
  }

  #isDirect(call: DiskCall, mayBlock: boolean): boolean {
    if (this.#steadyFrames < MIN_FAST_FRAMES || !('isFrame' in call)) return false;
    if (call.kind === 'write') return call.data.length <= MAX_DIRECT_BYTES;
    return mayBlock && this.#fastFrames >= MIN_FAST_FRAMES;
  }

  #awaitQuiet(): void {
    if (this.#hasTimer || !this.#writer.hasIdleWork) return;
    this.#hasTimer = true;
    const submitCount = this.#submitCount;
    this.#pool.setTimer(QUIET_MS, () => {
      this.#hasTimer = false;
      if (this.#isBusy || submitCount !== this.#submitCount) this.pump();
      else this.#run(this.#idleWork(), null, false);
    });
  }

  *#idleWork(): DiskTask {
    this.#writer.freeBuffer();
    while (!this.#hasWork && !this.#isClosing && (yield* this.#writer.prepareStep(true)));
  }

  #end(): void {
    this.#isBusy = true;
    try {
      this.#writer.close();
    } catch (cause) {
      this.#reportFailure(cause);
    }
    this.#closed.resolve();
  }

  /** Queued behind the frames that became durable before it. */
  #reportFailure(cause: unknown): void {
    queueMicrotask(() => this.#events.failed(cause));
  }
}

/** The main thread's connection to the writer, which runs in a worker or, for tests, inline. */

import { existsSync } from 'node:fs';
import { BackendError } from '../backend/backend.ts';
import { createExitLock, type ExitLock, removeExitLock, terminateWhenIdle } from '../backend/exit-lock.ts';
import type { LmdbOptions } from '../backend/lmdb/backend.ts';
import { freeBuffer } from '../bytes.ts';
import type { Callback } from '../callbacks.ts';
import type { MvccFailpoint } from '../failpoints.ts';
import { startWorker } from '../start-worker.ts';
import type { WriterJob, WriterResult } from './jobs.ts';
import { StoreWriter, type StoreWriterOptions } from './store-writer.ts';

export interface WriterPort {
  /** Starts the writer without waiting for the first job. */
  prepare(): void;
  /** Returns a buffer of at least this size for the next job, reusing one if possible. */
  buffer(bytes: number): ArrayBuffer;
  /** Frees the buffer that is kept for reuse. */
  releaseMemory(): void;
  /** Jobs that write are run and answered in the order of submission. */
  submit(job: WriterJob, done: Callback<WriterResult>): void;
  /** Stops the thread without running queued jobs. */
  terminate(): Promise<void>;
}

export function inlineWriter(
  options: StoreWriterOptions,
  afterPoll: (callback: () => void) => void,
): WriterPort {
  const writer = new StoreWriter(options);
  const queue: (() => void)[] = [];
  const replies: (() => void)[] = [];
  // A thread's replies arrive in order, even if `afterPoll` callbacks do not. Otherwise an old manifest could
  // replace a newer one.
  const reply = (deliver: () => void): void => {
    replies.push(deliver);
    afterPoll(() => replies.shift()!());
  };
  let scheduled = false;
  let isClosed = false;
  const schedule = (): void => {
    if (scheduled || queue.length === 0) return;
    scheduled = true;
    afterPoll(runOne);
  };
  const runOne = (): void => {
    scheduled = false;
    queue.shift()?.();
    schedule();
  };
  return {
    prepare: () => {},
    buffer: (bytes) => new ArrayBuffer(bytes),
    releaseMemory: () => {},
    submit: (job, done) => {
      const answer: Callback<WriterResult> = (error, result) => {
        isClosed ||= job.kind === 'close';
        // A turn later, as a thread would, so that a commit can be visible before it is reported.
        reply(() => done(error, result));
      };
      queue.push(() => writer.run(job, answer));
      schedule();
    },
    terminate: async () => {
      if (isClosed) return;
      // The store has failed. A thread's end would release the file.
      queue.length = 0;
      writer.abandon();
    },
  };
}

/** What the worker is started with. */
export interface WriterData extends LmdbOptions {
  readonly blockKeys: number;
  readonly exitLock: ExitLock;
  /** Set if a failpoint hook is installed. The worker blocks on `answer` at each failpoint. */
  readonly failpoints: { readonly answer: Int32Array } | null;
}

/** `recordBytes` repeats the length of a log job's records: `postMessage` cuts that of a view to 32 bits. */
export type ToWorker = { readonly id: number; readonly job: WriterJob; readonly recordBytes: number };
export type FromWorker =
  /** `spent` returns the job's buffer for reuse. */
  | { readonly id: number; readonly result: WriterResult; readonly spent: ArrayBuffer | null }
  | { readonly id: number; readonly error: Pick<BackendError, 'code' | 'message' | 'path'> }
  | { readonly failpoint: MvccFailpoint };

/** Values of the answer to a failpoint. */
export const ANSWER_NONE = 0;
export const ANSWER_CONTINUE = 1;
export const ANSWER_THROW = 2;

/** In the build, the worker's entry point is next to this module. */
function writerScript(): URL {
  const file = import.meta.url.endsWith('.ts') ? './writer-worker.ts' : './writer-worker.js';
  return new URL(file, import.meta.url);
}

/** @throws Error if `threadedWriter` would fail because a bundler has moved this module */
export function checkWriterScript(): void {
  const script = writerScript();
  if (!existsSync(script))
    throw new Error(`the store's thread needs ${script}: keep Quorate's packages out of your bundle`);
}

export function threadedWriter(
  data: Omit<WriterData, 'failpoints' | 'exitLock'>,
  failpoint: ((name: MvccFailpoint) => void) | undefined,
  onFatal: (error: Error) => void,
): WriterPort {
  const answer = failpoint === undefined ? null : new Int32Array(new SharedArrayBuffer(4));
  const exitLock = createExitLock();
  const workerData: WriterData = { ...data, exitLock, failpoints: answer === null ? null : { answer } };
  // The writer allocates little on the heap, so a small young generation saves memory at no cost.
  const resourceLimits = { maxYoungGenerationSizeMb: 3 };
  const name = 'quorate-mvcc';
  const worker = startWorker(writerScript(), { name, workerData, resourceLimits });
  const waiting = new Map<number, Callback<WriterResult>>();
  const spare = new SpareBuffer();
  let lastId = 0;
  let ended = false;
  const fail = (error: Error): void => {
    if (ended) return;
    ended = true;
    const callbacks = [...waiting.values()];
    waiting.clear();
    onFatal(error);
    for (const done of callbacks) done(error, null);
  };
  worker.on('message', (message: FromWorker) => {
    if ('failpoint' in message) {
      let value = ANSWER_CONTINUE;
      try {
        failpoint!(message.failpoint);
      } catch {
        value = ANSWER_THROW;
      }
      Atomics.store(answer!, 0, value);
      Atomics.notify(answer!, 0);
      return;
    }
    const done = waiting.get(message.id);
    // Node may report a thread's error before its last replies, whose jobs have then failed already.
    if (done === undefined) return;
    waiting.delete(message.id);
    if ('error' in message) {
      const { code, path } = message.error;
      done(new BackendError(code, message.error.message, { path }), null);
    } else {
      if (message.spent !== null) spare.give(message.spent);
      done(null, message.result);
    }
  });
  worker.on('error', (error) => fail(error as Error));
  worker.on('exit', (code) => {
    removeExitLock(exitLock);
    fail(new Error(`the writer thread ended with code ${code}`));
  });
  return {
    prepare: () => {},
    buffer: (bytes) => spare.take(bytes),
    releaseMemory: () => spare.free(),
    submit: (job, done) => {
      const id = ++lastId;
      if (ended) {
        done(new Error('the writer thread has ended'), null);
        return;
      }
      // The thread exits after `close`, which must not be mistaken for a crash.
      waiting.set(id, (error, result) => {
        if (job.kind === 'close') ended = true;
        done(error, result);
      });
      const recordBytes = job.kind === 'log' ? job.records.length : 0;
      const buffers = bytesOf(job).map(({ buffer }) => buffer as ArrayBuffer);
      worker.postMessage({ id, job, recordBytes } satisfies ToWorker, buffers);
    },
    terminate: async () => {
      ended = true;
      await terminateWhenIdle(worker, exitLock);
    },
  };
}

/** Flushes only exceed this while the disk is behind, so larger buffers are not kept. */
const MAX_SPARE_BYTES = 8 << 20;
const SPARE_STEP_BYTES = 1 << 20;

/** Reuses the flush buffer. Otherwise each flush leaves 4 MiB of off-heap garbage that is collected late. */
class SpareBuffer {
  #bytes: ArrayBuffer | null = null;

  take(bytes: number): ArrayBuffer {
    const kept = this.#bytes;
    this.#bytes = null;
    if (kept !== null && kept.byteLength >= bytes) return kept;
    return new ArrayBuffer(Math.ceil(bytes / SPARE_STEP_BYTES) * SPARE_STEP_BYTES);
  }

  free(): void {
    if (this.#bytes !== null) freeBuffer(this.#bytes);
    this.#bytes = null;
  }

  give(buffer: ArrayBuffer): void {
    if (buffer.byteLength <= MAX_SPARE_BYTES) this.#bytes = buffer;
    else freeBuffer(buffer);
  }
}

/** The bytes that a job owns, and that move to the thread. */
function bytesOf(job: WriterJob): readonly Uint8Array[] {
  if (job.kind === 'log') return [job.records, ...job.meta.map(([, changes]) => changes)];
  return job.kind === 'heads' ? job.parts : [];
}

/**
 * Receives a snapshot and holds the result until it is installed. Building a large store takes seconds, so it
 * runs in a worker thread; tests and the simulator run it inline.
 */

import type { Worker } from 'node:worker_threads';
import { type Backend, BackendError } from '../backend/backend.ts';
import { createExitLock, type ExitLock, removeExitLock, terminateWhenIdle } from '../backend/exit-lock.ts';
import { removeStaging } from '../backend/lmdb/backend.ts';
import type { Callback, Done } from '../callbacks.ts';
import type { SnapshotInfo, SnapshotSink } from '../snapshot-types.ts';
import { startWorker } from '../start-worker.ts';
import type { LoadOptions } from '../writer/index-loader.ts';
import { BulkLoader, InvalidRecordError } from './bulk-loader.ts';
import { CorruptSnapshotError } from './chunks.ts';
import { ChunkReceiver } from './receiver.ts';

/** The connection to a `ChunkReceiver`. It handles one request at a time. */
export interface ReceiverPort {
  /** A null chunk marks the end, and is answered with the snapshot's info. */
  send(chunk: Uint8Array | null, done: Callback<SnapshotInfo>): void;
  /** Removes the files. A pending request is never answered. */
  abort(): void;
}

export class StoreSink implements SnapshotSink {
  /** Name of the staging database. */
  readonly name: string;
  readonly #port: ReceiverPort;
  readonly #failpoint: () => void;
  #state: 'open' | 'busy' | 'finished' | 'over' = 'open';
  #info: SnapshotInfo | null = null;

  /** @param failpoint called when the snapshot is complete and durable */
  constructor(name: string, port: ReceiverPort, failpoint: () => void) {
    this.name = name;
    this.#port = port;
    this.#failpoint = failpoint;
  }

  /** Set while the snapshot is complete and durable but not yet installed. */
  get received(): SnapshotInfo | null {
    return this.#state === 'finished' ? this.#info : null;
  }

  write(chunk: Uint8Array, done: Done): void {
    this.#request(chunk, (error) => done(error));
  }

  finish(done: Callback<SnapshotInfo>): void {
    this.#request(null, done);
  }

  #request(chunk: Uint8Array | null, done: Callback<SnapshotInfo>): void {
    if (this.#state !== 'open') {
      const reason = this.#state === 'busy' ? 'the sink takes one chunk at a time' : 'the sink has ended';
      done(new Error(reason), null);
      return;
    }
    this.#state = 'busy';
    this.#port.send(chunk, (error, info) => {
      if (this.#state !== 'busy') return;
      if (error !== null) this.abort();
      else if (chunk !== null) this.#state = 'open';
      else {
        this.#state = 'finished';
        this.#info = info;
        this.#failpoint();
      }
      done(error, info);
    });
  }

  /** Gives up ownership of the files, so that `abort` no longer removes them. */
  installed(): void {
    this.#state = 'over';
  }

  abort(): void {
    if (this.#state === 'over') return;
    this.#state = 'over';
    this.#port.abort();
  }
}

/** Runs the receiver on this thread, but still answers asynchronously. */
export function inlineReceiver(
  backend: Backend,
  name: string,
  blockKeys: number,
  afterPoll: (callback: () => void) => void,
): ReceiverPort {
  let receiver: ChunkReceiver | null = null;
  return {
    send(chunk, done) {
      const answer: Callback<SnapshotInfo> = (error, info) => afterPoll(() => done(error, info));
      try {
        receiver ??= new ChunkReceiver(new BulkLoader(backend.createStaging(name), { blockKeys }));
        receiver.receive(chunk, answer);
      } catch (error) {
        answer(error as Error, null);
      }
    },
    abort: () => receiver?.abort(),
  };
}

export interface ReceiverData extends LoadOptions {
  readonly directory: string;
  readonly mapSizeBytes: number;
  readonly name: string;
  readonly exitLock: ExitLock;
}

/** A null chunk marks the end. */
export type ToReceiver = { readonly chunk: Uint8Array | null };
export type FromReceiver =
  | { readonly info: SnapshotInfo | null }
  | { readonly error: { readonly name: string; readonly code: string; readonly message: string } };

export function threadedReceiver(data: Omit<ReceiverData, 'exitLock'>): ReceiverPort {
  // In the build, the worker's entry point is next to this module.
  const file = import.meta.url.endsWith('.ts') ? './receiver-worker.ts' : './receiver-worker.js';
  const exitLock = createExitLock();
  const workerData: ReceiverData = { ...data, exitLock };
  let worker: Worker;
  try {
    worker = startWorker(new URL(file, import.meta.url), {
      workerData,
      resourceLimits: { maxYoungGenerationSizeMb: 24 },
    });
  } catch (error) {
    // The process may be at its limit of threads. That fails this transfer only.
    removeExitLock(exitLock);
    return { send: (_chunk, done) => done(error as Error, null), abort() {} };
  }
  let waiting: Callback<SnapshotInfo> | null = null;
  let ended = false;
  const answer = (error: Error | null, info: SnapshotInfo | null): void => {
    const done = waiting;
    waiting = null;
    done?.(error, info);
  };
  const fail = (error: Error): void => {
    ended = true;
    answer(error, null);
  };
  worker.on('message', (message: FromReceiver) => {
    if ('error' in message) answer(errorOf(message.error), null);
    else answer(null, message.info);
  });
  worker.on('error', (error) => fail(error as Error));
  worker.on('exit', (code) => {
    removeExitLock(exitLock);
    fail(new Error(`the thread that builds a store ended with code ${code}`));
  });
  const request = (chunk: Uint8Array | null, done: Callback<SnapshotInfo>): void => {
    if (ended) {
      done(new Error('the thread that builds a store has ended'), null);
      return;
    }
    waiting = done;
    // Copy explicitly: `Buffer.slice` shares memory, and pooled buffers cannot be transferred.
    const own = chunk === null ? null : new Uint8Array(chunk);
    worker.postMessage({ chunk: own } satisfies ToReceiver, own === null ? [] : [own.buffer]);
  };
  return {
    send: (chunk, done) =>
      request(chunk, (error, info) => {
        if (error !== null || chunk !== null) done(error, info);
        else void terminateWhenIdle(worker, exitLock).then(() => done(null, info));
      }),
    abort: () => {
      waiting = null;
      void terminateWhenIdle(worker, exitLock).then(() => removeStaging(data.directory, data.name));
    },
  };
}

function errorOf({ name, code, message }: { name: string; code: string; message: string }): Error {
  if (code === 'CORRUPT_SNAPSHOT') return new CorruptSnapshotError(message);
  if (code === 'INVALID_RECORD') return new InvalidRecordError(message);
  return name === 'BackendError' ? new BackendError(code, message) : new Error(message);
}

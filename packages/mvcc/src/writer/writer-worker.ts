/** The writer thread's entry: LMDB's only writer, fed by `port.ts`. */
import { parentPort, workerData } from 'node:worker_threads';
import { BackendError } from '../backend/backend.ts';
import { deferWithExitLock, useExitLock, withExitLock } from '../backend/exit-lock.ts';
import { reopenLmdbBackend } from '../backend/lmdb/backend.ts';
import { backendError } from '../backend/lmdb/errors.ts';
import { freeBuffer } from '../bytes.ts';
import type { MvccFailpoint } from '../failpoints.ts';
import { monotonicMs } from '../node/clock.ts';
import { ANSWER_NONE, ANSWER_THROW, type FromWorker, type ToWorker, type WriterData } from './port.ts';
import { StoreWriter } from './store-writer.ts';

const { blockKeys, exitLock, failpoints, ...lmdb } = workerData as WriterData;
useExitLock(exitLock);
const port = parentPort!;

/** Runs the failpoint hook on the main thread and blocks until it returns. */
function visit(name: MvccFailpoint): void {
  if (failpoints === null) return;
  const { answer } = failpoints;
  Atomics.store(answer, 0, ANSWER_NONE);
  port.postMessage({ failpoint: name } satisfies FromWorker);
  Atomics.wait(answer, 0, ANSWER_NONE);
  if (Atomics.load(answer, 0) === ANSWER_THROW) throw new BackendError('FAILPOINT', `failpoint ${name}`);
}

const backend = reopenLmdbBackend(lmdb);
const writer = withExitLock(() => new StoreWriter({ backend, blockKeys, monotonicMs, failpoint: visit }));

// A port delivers messages for as long as new ones arrive, which would starve the slices of a
// defragmentation.
port.on('message', (message: ToWorker) => deferWithExitLock(() => run(message)));

function run({ id, job, recordBytes }: ToWorker): void {
  if (job.kind === 'log') job.records = new Uint8Array(job.records.buffer, 0, recordBytes);
  writer.run(job, (error, result) => {
    if (error !== null) {
      const { code, path } = backendError(error);
      port.postMessage({ id, error: { code, path, message: error.message } } satisfies FromWorker);
    } else {
      const spent = job.kind === 'log' && !writer.keeps(job) ? (job.records.buffer as ArrayBuffer) : null;
      port.postMessage({ id, result: result!, spent } satisfies FromWorker, spent === null ? [] : [spent]);
    }
    if (job.kind === 'log' && !writer.keeps(job))
      for (const [, changes] of job.meta) freeBuffer(changes.buffer);
    if (job.kind === 'heads' && !writer.keeps(job)) for (const part of job.parts) freeBuffer(part.buffer);
    if (job.kind === 'close') port.close();
  });
}

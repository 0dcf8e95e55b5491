/** Entry point of the worker that builds a store from a snapshot. `sink.ts` sends it the chunks. */
import { parentPort, workerData } from 'node:worker_threads';
import { useExitLock, withExitLock } from '../backend/exit-lock.ts';
import { reopenLmdbBackend } from '../backend/lmdb/backend.ts';
import { freeBuffer } from '../bytes.ts';
import { BulkLoader } from './bulk-loader.ts';
import { ChunkReceiver } from './receiver.ts';
import type { FromReceiver, ReceiverData, ToReceiver } from './sink.ts';

const { directory, mapSizeBytes, blockKeys, memoryBytes, name, exitLock } = workerData as ReceiverData;
useExitLock(exitLock);
const port = parentPort!;
const receiver = withExitLock(() => {
  const database = reopenLmdbBackend({ directory, mapSizeBytes }).createStaging(name);
  return new ChunkReceiver(new BulkLoader(database, { blockKeys, memoryBytes }));
});

const say = (message: FromReceiver): void => port.postMessage(message);
const sayError = (error: unknown): void => {
  const { name, code, message } = error as Error & { code?: string };
  say({ error: { name, code: code ?? 'UNKNOWN', message } });
};

port.on('message', (message: ToReceiver) => withExitLock(() => receive(message)));

function receive({ chunk }: ToReceiver): void {
  try {
    receiver.receive(chunk, (error, info) => (error === null ? say({ info }) : sayError(error)));
  } catch (error) {
    sayError(error);
  }
  // The loader keeps only copies.
  if (chunk !== null) freeBuffer(chunk.buffer);
}

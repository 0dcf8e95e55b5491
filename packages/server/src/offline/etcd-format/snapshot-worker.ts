/**
 * The worker thread that lays out a snapshot file's pages and writes them.
 *
 * Each batch of rows is acknowledged, which gives the sender back-pressure. The file is temporary, so it is
 * synced only for the sake of others.
 */
import { parentPort, workerData } from 'node:worker_threads';
import { BoltWriter, createFile } from '@quorate/bbolt';
import { unpackRows } from './packed-rows.ts';

export type ToWorker =
  | { readonly kind: 'bucket'; readonly name: string }
  | { readonly kind: 'rows'; readonly packed: Uint8Array<ArrayBuffer> }
  | { readonly kind: 'finish' };

export type FromWorker =
  | { readonly kind: 'taken' }
  | { readonly kind: 'finished'; readonly sizeBytes: number }
  | { readonly kind: 'failed'; readonly message: string };

/** Left to itself, the kernel writes gigabytes at once, and the WAL's syncs wait behind them. */
const SYNC_BYTES = 4 * 1024 * 1024;
const PAGE_BYTES = 4096;

const { path, isLarge } = workerData as { readonly path: string; readonly isLarge: boolean };
const port = parentPort!;
const answer = (message: FromWorker): void => port.postMessage(message);

const file = createFile(path);
const writer = new BoltWriter(file, { pageBytes: PAGE_BYTES });
let inBucket = false;
let unsyncedBytes = 0;
/** The last batch, whose end is still in the writer's open page. */
let lent: ArrayBuffer | null = null;

function putRows(packed: Uint8Array<ArrayBuffer>): void {
  unpackRows(packed, (key, value) => writer.put(key, value));
  // Large values make few objects, so 60 MiB of batches would pile up between garbage collections.
  if (packed.length >= PAGE_BYTES) lent?.transfer(0);
  lent = packed.buffer;
}

function take(message: ToWorker): void {
  switch (message.kind) {
    case 'bucket':
      if (inBucket) writer.endBucket();
      inBucket = true;
      writer.beginBucket(Buffer.from(message.name));
      return;
    case 'rows':
      putRows(message.packed);
      answer({ kind: 'taken' });
      unsyncedBytes += message.packed.length;
      if (isLarge && unsyncedBytes >= SYNC_BYTES) {
        file.sync();
        unsyncedBytes = 0;
      }
      return;
    case 'finish': {
      if (inBucket) writer.endBucket();
      const sizeBytes = writer.finish();
      file.close();
      answer({ kind: 'finished', sizeBytes });
      port.close();
    }
  }
}

port.on('message', (message: ToWorker) => {
  try {
    take(message);
  } catch (error) {
    answer({ kind: 'failed', message: (error as Error).message });
    port.close();
  }
});

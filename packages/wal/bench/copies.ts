/**
 * What it would save never to copy a large value: the CPU time of a bare Node thread that moves 64 KiB from
 * a socket to a file. Nothing is parsed, checksummed or synced.
 *
 *     node packages/wal/bench/copies.ts
 */
import { once } from 'node:events';
import { closeSync, mkdtempSync, openSync, rmSync, writevSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { isMainThread, parentPort, Worker } from 'node:worker_threads';
import { PAYLOAD_BYTES, STAMP_BYTES } from '../src/format/blocks.ts';

const VALUES = 10_000;
const VALUE_BYTES = 64 * 1024;
const SEGMENT_BYTES = 8 * 1024 * 1024;
const HTTP2_FRAME_BYTES = 16 * 1024;

const fresh = (): Buffer => Buffer.allocUnsafeSlow(VALUE_BYTES);
const [read, message, frame] = [fresh(), fresh(), fresh()];
const stamp = Buffer.alloc(STAMP_BYTES);

/** Without a copy, each read needs a buffer of its own, because the log entry keeps it. */
const WAYS: Record<string, { buffer: () => Buffer; pieces: (bytes: Uint8Array) => Uint8Array[] }> = {
  'copied to message, entry and frame': {
    buffer: () => read,
    pieces: (bytes) => [copy(copy(copy(bytes, message), fresh()), frame)],
  },
  'not copied': { buffer: fresh, pieces: (bytes) => split(bytes, PAYLOAD_BYTES, stamp) },
  'not copied, in a log without stamps': {
    buffer: fresh,
    pieces: (bytes) => split(bytes, HTTP2_FRAME_BYTES),
  },
};

function copy(source: Uint8Array, target: Buffer): Buffer {
  target.set(source);
  return target.subarray(0, source.length);
}

function split(bytes: Uint8Array, pieceBytes: number, separator?: Buffer): Uint8Array[] {
  const pieces: Uint8Array[] = [];
  for (let at = 0; at < bytes.length; at += pieceBytes) {
    if (separator !== undefined) pieces.push(separator);
    pieces.push(bytes.subarray(at, at + pieceBytes));
  }
  return pieces;
}

if (isMainThread) {
  const sender = new Worker(new URL(import.meta.url));
  const [port] = await once(sender, 'message');
  const folder = mkdtempSync(join(tmpdir(), 'copies-'));
  const file = openSync(join(folder, 'log'), 'w');
  for (let round = 0; round < 4; round++) {
    for (const [name, { buffer, pieces }] of Object.entries(WAYS)) {
      let offset = 0;
      const callback = (length: number, bytes: Uint8Array): boolean => {
        offset += writevSync(file, pieces(bytes.subarray(0, length)), offset % SEGMENT_BYTES);
        return true;
      };
      const before = process.threadCpuUsage();
      await once(connect({ host: '127.0.0.1', port, onread: { buffer, callback } }), 'close');
      const { user, system } = process.threadCpuUsage(before);
      if (round > 0) console.log(`${((user + system) / VALUES).toFixed(1)} us: ${name}`);
    }
  }
  closeSync(file);
  rmSync(folder, { recursive: true });
  await sender.terminate();
} else {
  const values = Array(VALUES).fill(Buffer.alloc(VALUE_BYTES));
  const server = createServer((socket) => Readable.from(values).pipe(socket));
  server.listen(0, '127.0.0.1', () => parentPort!.postMessage((server.address() as AddressInfo).port));
}

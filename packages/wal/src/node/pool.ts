/** Makes the calls of `disk.ts` in libuv's thread pool. */
import { closeSync, fdatasync, fsync, openSync, rename, unlink, write, writeFile, writev } from 'node:fs';
import { performance } from 'node:perf_hooks';
import { assert } from '../assert.ts';
import { DiskError, type DiskFile } from '../disk.ts';
import type { DiskCall } from '../disk-task.ts';
import type { IoPool } from '../writer/pool-queue.ts';
import { diskError, NodeFile, ZEROS } from './disk.ts';

type Done = (error: Error | null) => void;

export const nodePool: IoPool = {
  start(call, done) {
    const path = 'file' in call ? call.file.path : call.path;
    const end = (cause: unknown): void => done(cause ? diskError(call.kind, path, cause) : null);
    try {
      start(call, end);
    } catch (error) {
      // The task must see the error too, or it would not close its files.
      setImmediate(end, error);
    }
  },
  nowMs: () => performance.now(),
  setTimer: (delayMs, callback) => void setTimeout(callback, delayMs).unref(),
};

function start(call: DiskCall, done: Done): void {
  if (call.kind === 'write') writeAll(call.file, call.data, call.offset, done);
  else if (call.kind === 'sync') fdatasync(descriptorOf(call.file), done);
  else if (call.kind === 'preallocate') writeZeros(call.file, call.file.size(), call.length, done);
  else if (call.kind === 'rename') rename(call.path, call.to, done);
  else if (call.kind === 'create') writeFile(call.path, '', { flag: 'wx', mode: 0o600 }, done);
  else if (call.kind === 'remove') unlink(call.path, done);
  else syncFolder(call.path, done);
}

function descriptorOf(file: DiskFile): number {
  assert(file instanceof NodeFile, 'the pool works on real files');
  return file.descriptor;
}

/** Retries short writes, since only the next attempt reports the cause, such as ENOSPC. */
function writeAll(file: DiskFile, data: Uint8Array, offset: number, done: Done): void {
  write(descriptorOf(file), data, 0, data.length, offset, (error, count) => {
    if (error !== null || count === data.length) done(error);
    else if (count === 0) done(shortWrite(file));
    else writeAll(file, data.subarray(count), offset + count, done);
  });
}

function writeZeros(file: DiskFile, from: number, to: number, done: Done): void {
  const parts = [ZEROS.subarray(0, Math.max(0, to - from))];
  for (let at = from + ZEROS.length; at < to; at += ZEROS.length) parts.push(ZEROS.subarray(0, to - at));
  writev(descriptorOf(file), parts, from, (error, count) => {
    if (error !== null || from + count >= to) done(error);
    else if (count === 0) done(shortWrite(file));
    else writeZeros(file, from + count, to, done);
  });
}

function shortWrite({ path }: DiskFile): DiskError {
  return new DiskError({ code: 'SHORT_WRITE', operation: 'write', path });
}

function syncFolder(path: string, done: Done): void {
  // Windows cannot open a folder for syncing, and orders its metadata by itself.
  if (process.platform === 'win32') {
    setImmediate(done, null);
    return;
  }
  // Each trip through the pool waits for the busy main thread, so only the sync makes the task wait for one.
  const descriptor = openSync(path, 'r');
  fsync(descriptor, (error) => {
    try {
      // Not in the pool: the log may end with this call, and its host then unmount the disk.
      closeSync(descriptor);
    } catch {
      // Nothing was written through it, so nothing is lost.
    }
    done(error);
  });
}

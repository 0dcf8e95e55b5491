/** What reading a file back does not show: that syncs reach the system, and what follows a short write. */
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import type { DiskFile } from '../disk.ts';
import { callBlocking, type DiskCall } from '../disk-task.ts';
import { nodeDisk } from './disk.ts';
import { nodePool } from './pool.ts';

// Every sync fails, every write ends after one byte, and the pool is late to close.
vi.mock('node:fs', async (importOriginal) => {
  const real = await importOriginal<typeof fs>();
  const failure = Object.assign(new Error('i/o error'), { code: 'EIO' });
  const fail = (_fd: number, done: (error: Error) => void) => setImmediate(done, failure);
  const failSync = () => {
    throw failure;
  };
  return {
    ...real,
    close: (fd: number, done: () => void) => setImmediate(real.close, fd, done),
    fsync: vi.fn(fail),
    fdatasync: fail,
    fsyncSync: vi.fn(failSync),
    fdatasyncSync: failSync,
    write: (fd: number, data: Buffer, from: number, _length: number, at: number, done: () => void) =>
      real.write(fd, data, from, 1, at, done),
    writeSync: (fd: number, data: Buffer, from: number, _length: number, at: number) =>
      real.writeSync(fd, data, from, 1, at),
  };
});

let directory: string;
let file: DiskFile;
beforeEach(() => {
  directory = fs.mkdtempSync(join(tmpdir(), 'quorate-disk-'));
  file = nodeDisk.open(join(directory, 'f'), 'create');
});
afterEach(() => {
  file.close();
  fs.rmSync(directory, { recursive: true, force: true });
});

describe.each([
  ['the thread pool', (call: DiskCall) => new Promise((done) => nodePool.start(call, done))],
  ["the caller's thread", async (call: DiskCall) => callBlocking(nodeDisk, call)],
])('on %s', (_, make) => {
  it('case-16 a failed sync of a file or folder is reported', async () => {
    expect(await make({ kind: 'sync', file })).toMatchObject({ code: 'EIO' });
    expect(await make({ kind: 'sync directory', path: directory })).toMatchObject({ code: 'EIO' });
  });

  it('a size that cannot be read is reported like the call that needs it', async () => {
    vi.spyOn(file, 'size').mockImplementation(() => {
      throw Object.assign(new Error('i/o error'), { code: 'EIO' });
    });
    expect(await make({ kind: 'preallocate', file, length: 10 })).toMatchObject({ code: 'EIO' });
  });

  it('a short write goes on where it ended', async () => {
    expect(await make({ kind: 'write', file, data: Buffer.from('abc'), offset: 1 })).toBeNull();
    expect(fs.readFileSync(file.path, 'utf8')).toBe('\0abc');
  });
});

it('a folder is closed when the pool reports its sync, so that a host can unmount the disk', async () => {
  await new Promise((done) => nodePool.start({ kind: 'sync directory', path: directory }, done));
  expect(() => fs.fstatSync(vi.mocked(fs.fsync).mock.lastCall![0])).toThrow('EBADF');
});

it('the parent of each new folder is synced, also that of one which a failed attempt left', () => {
  const path = join(directory, 'a/b');
  expect(() => nodeDisk.makeDirectory(path)).toThrow('EIO');
  const synced: number[] = [];
  const noteSync = (fd: number) => void synced.push(fs.fstatSync(fd).ino);
  vi.mocked(fs.fsyncSync).withImplementation(noteSync, () => nodeDisk.makeDirectory(path));
  expect(synced).toEqual([directory, join(directory, 'a')].map((parent) => fs.statSync(parent).ino));
});

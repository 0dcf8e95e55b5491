import {
  closeSync,
  existsSync,
  fdatasyncSync,
  fsyncSync,
  mkdtempSync,
  readlinkSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  symlinkSync,
  unlinkSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test, vi } from 'vitest';
import { lmdbBackend } from './backend.ts';
import { openError } from './errors.ts';

vi.mock('node:fs', async (original) => {
  const fs = await original<typeof import('node:fs')>();
  return {
    ...fs,
    closeSync: vi.fn(fs.closeSync),
    existsSync: vi.fn(fs.existsSync),
    fdatasyncSync: vi.fn(fs.fdatasyncSync),
    fsyncSync: vi.fn(fs.fsyncSync),
    readSync: vi.fn(fs.readSync),
    statSync: vi.fn(fs.statSync),
    unlinkSync: vi.fn(fs.unlinkSync),
    writeSync: vi.fn(fs.writeSync),
  };
});

function failWithEio(): never {
  throw Object.assign(new Error('EIO: i/o error'), { code: 'EIO' });
}

function filledStore() {
  const directory = mkdtempSync(join(tmpdir(), 'mvcc-failed-'));
  onTestFinished(() => {
    vi.resetAllMocks();
    rmSync(directory, { recursive: true });
  });
  const open = () => lmdbBackend({ directory, mapSizeBytes: 2 ** 24, memoryBytes: 2 ** 24 });
  const writer = open().openWriter();
  writer.write((transaction) => transaction.put('runs', Buffer.from('key'), Buffer.from('value')));
  writer.close();
  return { directory, open, file: join(directory, 'store-000001.mdb') };
}

test('a file whose lookup fails is not replaced by an empty one', () => {
  const { open, file } = filledStore();
  const backend = open();
  const { ino } = statSync(file);
  // What each of the two makes of the error.
  vi.mocked(existsSync).mockReturnValueOnce(false);
  vi.mocked(statSync).mockImplementationOnce((path) => (path === file ? failWithEio() : undefined));
  expect(() => backend.openWriter()).toThrow(expect.objectContaining({ code: 'EIO' }));
  expect(statSync(file).ino).toBe(ino);
});

test('a link to a file on a disk that is not mounted is not replaced by an empty store', () => {
  const { directory, open, file } = filledStore();
  const [unmounted, target] = [join(directory, 'unmounted'), join(directory, 'target')];
  renameSync(file, unmounted);
  symlinkSync(target, file);
  expect(() => open().openWriter().close()).toThrow(`${file} is a link to nothing`);
  renameSync(unmounted, target);
  open().openWriter().close();
  expect(readlinkSync(file)).toBe(target);
});

const naming = (path: string) =>
  expect.objectContaining({ code: 'EIO', message: expect.stringContaining(path) });

test('a failed sync at the start names the folder', () => {
  const { directory, open } = filledStore();
  vi.mocked(fdatasyncSync).mockImplementationOnce(failWithEio);
  expect(open).toThrow(naming(directory));
});

test('a failed removal of a leftover keeps its code', () => {
  const { directory, open } = filledStore();
  writeFileSync(join(directory, 'fresh-left.tmp'), '');
  vi.mocked(unlinkSync).mockImplementationOnce(failWithEio);
  expect(open).toThrow(naming(directory));
});

test('a failed read of the meta pages names the file', () => {
  const { open, file } = filledStore();
  const reader = open().openReader();
  onTestFinished(() => reader.close());
  vi.mocked(readSync).mockImplementationOnce(failWithEio);
  expect(() => reader.get('runs', Buffer.from('key'))).toThrow(naming(file));
});

test('a reader closes even if a descriptor that only read reports an error', () => {
  const reader = filledStore().open().openReader();
  vi.mocked(closeSync).mockImplementationOnce((fd) => {
    closeSync(fd);
    failWithEio();
  });
  expect(() => reader.close()).not.toThrow();
});

test('a failed sync of a new generation names the folder', async () => {
  const { directory, open } = filledStore();
  const backend = open();
  const [sealed, failed] = [backend.createStaging('sealed'), backend.createStaging('failed')];
  await promisify(sealed.seal)();
  vi.mocked(fsyncSync).mockImplementation(failWithEio);
  await expect(promisify(failed.seal)()).rejects.toEqual(naming(directory));
  expect(() => backend.adoptStaging('sealed', () => {})).toThrow(naming(directory));
});

test("LMDB's note about a failed write gets its line end also when a file is created", () => {
  vi.mocked(writeSync).mockClear().mockReturnValueOnce(1);
  openError(new Error('No space left on device: Attempting to write page at position 12288'), 'file', 1);
  expect(writeSync).toHaveBeenCalledExactlyOnceWith(2, '\n');
});

test.each(['EMFILE', 'EDQUOT', 'EACCES'] as const)("LMDB's number for %s becomes that code", (code) => {
  const error = Object.assign(new Error('as the C library words it'), { code: constants.errno[code] });
  expect(openError(error, 'file', 1).code).toBe(code);
});

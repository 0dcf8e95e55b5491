import { existsSync, mkdtempSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { lmdbBackend } from './backend.ts';

vi.mock('node:fs', async (original) => {
  const fs = await original<typeof import('node:fs')>();
  return { ...fs, existsSync: vi.fn(fs.existsSync), statSync: vi.fn(fs.statSync) };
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
  const open = () => lmdbBackend({ directory, mapSizeBytes: 2 ** 24 });
  const writer = open().openWriter();
  writer.write((transaction) => transaction.put('runs', Buffer.from('key'), Buffer.from('value')));
  writer.close();
  return { open, file: join(directory, 'store-000001.mdb') };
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

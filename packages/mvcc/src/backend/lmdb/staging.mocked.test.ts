import { closeSync, fdatasync, fdatasyncSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test, vi } from 'vitest';
import { META } from '../../format/tables.ts';
import { createStaging } from './staging.ts';

vi.mock('node:fs', async (original) => {
  const fs = await original<typeof import('node:fs')>();
  return {
    ...fs,
    closeSync: vi.fn(fs.closeSync),
    fdatasync: vi.fn(fs.fdatasync),
    fdatasyncSync: vi.fn(fs.fdatasyncSync),
  };
});

function open() {
  vi.clearAllMocks();
  const folder = mkdtempSync(join(tmpdir(), 'staging-'));
  const staging = createStaging(join(folder, 'file.tmp'), { mapSizeBytes: 2 ** 24 });
  onTestFinished(() => {
    staging.discard();
    rmSync(folder, { recursive: true });
  });
  return {
    write: async () =>
      staging.writer.write((transaction) => transaction.put(META, Buffer.from('a'), Buffer.from('1'))),
    seal: promisify(staging.seal),
  };
}

test('a sync in the background cannot take the report of a failure from the one that is checked', async () => {
  await open().write();
  expect(vi.mocked(fdatasync).mock.calls[0]![0]).not.toBe(vi.mocked(fdatasyncSync).mock.calls[0]![0]);
});

test.each(['write', 'seal'] as const)(
  'a transaction that did not reach the disk fails the next %s',
  async (next) => {
    const staging = open();
    await staging.write();
    vi.mocked(fdatasyncSync).mockImplementationOnce(() => {
      throw Object.assign(new Error('i/o error'), { code: 'EIO' });
    });
    await expect(staging[next]()).rejects.toMatchObject({ name: 'BackendError', code: 'EIO' });
  },
);

test('sealing closes both descriptors', async () => {
  const staging = open();
  await staging.write();
  const descriptors = [fdatasync, fdatasyncSync].map((sync) => [vi.mocked(sync).mock.calls[0]![0]]);
  vi.mocked(closeSync).mockClear();
  await staging.seal();
  await expect.poll(() => vi.mocked(closeSync).mock.calls).toEqual(expect.arrayContaining(descriptors));
});

import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { DirectoryStorage } from './directory-storage.ts';

function newRoot(): string {
  const root = mkdtempSync(join(tmpdir(), 'quorate-storage-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  return root;
}

const naming = (code: string, path: string) => ({ code, path, message: expect.stringContaining(path) });

test('a failed read of an open file names it', async () => {
  const root = newRoot();
  mkdirSync(join(root, 'file'));
  await expect(new DirectoryStorage(root).get('file')).rejects.toMatchObject(
    naming('EISDIR', `${root}/file`),
  );
});

test.runIf(process.platform === 'linux')('so does a failed write', async () => {
  const root = newRoot();
  symlinkSync('/dev/full', join(root, 'file.tmp'));
  const put = new DirectoryStorage(root).put('file', Buffer.of(1));
  await expect(put).rejects.toMatchObject(naming('ENOSPC', `${root}/file.tmp`));
});

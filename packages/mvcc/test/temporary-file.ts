import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { type FileOptions, openFile } from '../src/backend/lmdb/open.ts';
import { lmdbWriter } from '../src/backend/lmdb/writer.ts';

/** An empty LMDB file and its writer, which last until the test ends. */
export function temporaryFile(options: Partial<FileOptions> = {}) {
  const directory = mkdtempSync(join(tmpdir(), 'mvcc-file-'));
  const file = openFile(join(directory, 'store'), { mapSizeBytes: 2 ** 30, ...options }, true);
  const writer = lmdbWriter(file, directory);
  onTestFinished(() => {
    writer.close();
    rmSync(directory, { recursive: true });
  });
  return { file, writer };
}

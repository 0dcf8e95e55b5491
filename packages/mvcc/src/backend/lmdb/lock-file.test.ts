import { mkdtempSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { reserveLockFile } from './lock-file.ts';

test.each([
  ['an empty lock file is filled', 0, 12_288],
  ['a lock file that was cut short is filled', 100, 12_288],
  ['a lock file that LMDB may be using is left alone', 8_272, 8_272],
])('%s', (_name, bytesBefore, bytesAfter) => {
  const directory = mkdtempSync(join(tmpdir(), 'mvcc-lock-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const path = join(directory, 'store-lock');
  writeFileSync(path, new Uint8Array(bytesBefore));
  reserveLockFile(path);
  expect(statSync(path).size).toBe(bytesAfter);
});

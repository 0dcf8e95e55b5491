import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { LogRotation } from '../config/log.ts';
import { LogFile } from './log-file.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'quorate-log-file-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

const KEEP_ALL = { maxBytes: 4, maxAgeMs: Infinity, maxBackups: Infinity, localTime: false, compress: false };
const paths = () =>
  readdirSync(folder)
    .sort()
    .map((name) => join(folder, name));
const modes = () => paths().map((path) => statSync(path).mode & 0o777);
const contents = () =>
  paths().map((path) => String(path.endsWith('.gz') ? gunzipSync(readFileSync(path)) : readFileSync(path)));

async function write(lines: string, rotation: Partial<LogRotation> = {}): Promise<LogFile> {
  const file = new LogFile(join(folder, 'm.log'), { ...KEEP_ALL, ...rotation });
  for (const line of lines) file.write(`${line}\n`);
  await file.cleanedUp;
  return file;
}

test('rotation loses no line, and counts what an earlier run wrote', async () => {
  await write('a');
  await write('bcdefg');
  expect(contents()).toEqual(['a\nb\n', 'c\nd\n', 'e\nf\n', 'g\n']);
  expect(paths()[0]).toMatch(/\/m-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}\.log$/);
});

test('the newest backups are kept, compressed and private', async () => {
  await write('abcdefg', { maxBackups: 2, compress: true });
  expect(contents()).toEqual(['c\nd\n', 'e\nf\n', 'g\n']);
  expect(paths().map((path) => path.endsWith('.gz'))).toEqual([true, true, false]);
  expect(modes()).toEqual([0o600, 0o600, 0o600]);
});

test('old backups are deleted, but not the files of others', async () => {
  for (const name of ['m', 'm-x', 'n'])
    writeFileSync(join(folder, `${name}-2001-01-01T00-00-00.000.log`), name);
  await write('abc', { maxAgeMs: 86_400_000 });
  expect(contents()).toEqual(['a\nb\n', 'm-x', 'c\n', 'n']);
});

test('a file that was deleted comes back with the next rotation', async () => {
  const file = await write('ab');
  rmSync(paths()[0]!);
  file.write('c\n');
  expect(contents()).toEqual(['c\n']);
});

test('rotation creates a missing folder', async () => {
  const path = join(folder, 'a/b/m.log');
  const file = new LogFile(path, KEEP_ALL);
  file.write('a\n');
  await file.cleanedUp;
  expect(readFileSync(path, 'utf8')).toBe('a\n');
});

test('rotation and compression keep the mode of the file', async () => {
  writeFileSync(join(folder, 'm.log'), '', { mode: 0o640 });
  const [mode] = modes();
  await write('abcde', { compress: true });
  expect(modes()).toEqual([mode, mode, mode]);
});

test('without rotation, others may read a new file if the umask allows it', () => {
  writeFileSync(join(folder, 'readable'), '', { mode: 0o644 });
  const [mode] = modes();
  new LogFile(join(folder, 'm.log'), null).write('a\n');
  expect(modes()).toEqual([mode, mode]);
});

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { createFile, openFile } from '../src/index.ts';

test('a closed handle does not touch the file that gets its descriptor', () => {
  const folder = mkdtempSync(join(tmpdir(), 'bbolt-file-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = join(folder, 'file');
  const sink = createFile(path);
  sink.write(Buffer.from('text'), 0);
  sink.close();
  const closed = openFile(path);
  closed.close();
  const open = openFile(path);
  expect(() => closed.read(0, 4)).toThrow('the file is closed');
  expect(() => sink.truncate(0)).toThrow('the file is closed');
  closed.close();
  expect(Buffer.from(open.read(0, 4)).toString()).toBe('text');
  open.close();
});

import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { nodeDisk } from './disk.ts';

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'quorate-lookup-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return folder;
}

it.each(['exists', 'list'] as const)('%s does not take a lookup that fails for an absent file', (method) => {
  // Unlike EIO, this error needs no broken disk, and unlike EACCES, root meets it too.
  const path = join(newFolder(), 'loop');
  symlinkSync(path, path);
  expect(() => nodeDisk[method](path)).toThrow(
    expect.objectContaining({ name: 'DiskError', code: 'ELOOP', path }),
  );
});

it('nothing exists below a file', () => {
  const file = join(newFolder(), 'file');
  writeFileSync(file, '');
  expect(nodeDisk.exists(join(file, 'below'))).toBe(false);
  expect(nodeDisk.list(join(file, 'below'))).toEqual([]);
});

import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { nodeDisk } from './disk.ts';

// What a folder of mode 0300 does, though not to root.
vi.mock('node:fs', async (original) => {
  const real = await original<typeof fs>();
  const denying =
    (call: (path: string, ...rest: never[]) => unknown) =>
    (path: string, ...rest: never[]) => {
      if (/unreadable-\w+$/.test(path)) throw Object.assign(new Error('denied'), { code: 'EACCES' });
      return call(path, ...rest);
    };
  return {
    ...real,
    openSync: denying(real.openSync),
    readdirSync: denying(real.readdirSync),
    fsyncSync: vi.fn(),
  };
});

it('a folder is made in a parent that cannot be read, and is synced in its place', () => {
  const parent = fs.mkdtempSync(join(tmpdir(), 'quorate-unreadable-'));
  onTestFinished(() => fs.rmSync(parent, { recursive: true }));
  const synced: number[] = [];
  vi.mocked(fs.fsyncSync).mockImplementation((fd) => void synced.push(fs.fstatSync(fd).ino));
  nodeDisk.makeDirectory(join(parent, 'data'));
  expect(synced).toEqual([fs.statSync(join(parent, 'data')).ino]);
});

import type { MakeDirectoryOptions } from 'node:fs';
import { expect, it, vi } from 'vitest';
import { nodeDisk } from './disk.ts';

// What Node answers on a read-only file system, such as systemd's ProtectSystem makes.
vi.mock('node:fs', async (original) => ({
  ...(await original<object>()),
  mkdirSync(_path: string, options: MakeDirectoryOptions) {
    throw Object.assign(new Error('mkdir'), { code: options.recursive ? 'ENOENT' : 'EROFS' });
  },
  rmSync() {
    throw Object.assign(new Error('Unknown error: Read-only file system'), { code: '' });
  },
  unlinkSync() {
    throw Object.assign(new Error('unlink'), { code: 'EROFS' });
  },
}));

it('a folder on a read-only file system fails with EROFS', () => {
  expect(() => nodeDisk.makeDirectory(`${import.meta.dirname}/none`)).toThrow(/: EROFS$/);
});

it('so does the removal of a file', () => {
  expect(() => nodeDisk.remove(`${import.meta.dirname}/none`)).toThrow(/: EROFS$/);
});
